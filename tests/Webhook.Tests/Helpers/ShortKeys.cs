using Webhook.Cli;

namespace Webhook.Tests;

/// <summary>Opens a CA like the <c>certificates</c> command, but with shorter keys, which are generated faster.</summary>
internal static class ShortKeys
{
    public static CertificateAuthority Open(string folder, string? password = null) =>
        CertificateAuthority.Open(folder, password, keyBits: 2048);
}
