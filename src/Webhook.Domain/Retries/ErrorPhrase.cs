namespace Webhook.Domain;

/// <summary>
/// Words that tell apart errors of the same <see cref="ErrorKind"/>. Stored errors contain them, so they must never change.
/// </summary>
internal static class ErrorPhrase
{
    public const string ClientCertificate = "client certificate";
    public const string ConnectionClosed = "Connection closed";
    public const string HasExpired = "has expired";
    public const string ReplaceIt = "Replace it";
    public const string TlsCertificate = "TLS certificate";
    public const string TrustedCa = "trusted CA";
}
