namespace Webhook.Domain;

/// <summary>A subscription's own TLS identity and trust. The certificate and its key are set together.</summary>
/// <param name="ClientCertificate">The client certificate followed by its issuers, as PEM text.</param>
/// <param name="ClientKey">The client certificate's private key, as PKCS #8 in PEM text.</param>
/// <param name="TrustedCa">The CAs that are trusted in addition to the node's, as PEM text.</param>
public sealed record TlsSettings(string? ClientCertificate, Secret? ClientKey, string? TrustedCa)
{
    public static readonly TlsSettings None = new(null, null, null);
}
