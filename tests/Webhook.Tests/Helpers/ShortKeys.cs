using Webhook.Cli;

namespace Webhook.Tests;

/// <summary>Authorities as the command <c>certificates</c> makes them, but for shorter keys, which are found several times as fast.</summary>
internal static class ShortKeys
{
    public static DevelopmentCertificates Open(string folder, string? password = null) => DevelopmentCertificates.Open(folder, password, keyBits: 2048);
}
