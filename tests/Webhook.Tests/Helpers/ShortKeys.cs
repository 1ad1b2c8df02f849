using Webhook.Cli;

namespace Webhook.Tests;

/// <summary>Opens a CA like the <c>certificates</c> command, but with shorter keys, which are generated faster.</summary>
internal static class ShortKeys
{
    public static DevelopmentCertificates Open(string folder, string? password = null) => DevelopmentCertificates.Open(folder, password, keyBits: 2048);
}
