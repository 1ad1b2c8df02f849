using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Webhook.Domain;

/// <summary>A certificate, without any private key.</summary>
/// <param name="Subject">The distinguished name of the certificate's owner.</param>
/// <param name="Issuer">The distinguished name of the CA that issued the certificate.</param>
/// <param name="ExpiresAt">When the certificate expires, in UTC.</param>
/// <param name="Pem">The certificate as PEM text. A client certificate is followed by its issuers.</param>
public sealed record CertificateView(string Subject, string Issuer, DateTimeOffset ExpiresAt, string Pem)
{
    private const int MaxNameLength = 256;

    /// <summary>Describes the first certificate of a validated chain.</summary>
    public static CertificateView? OfChain(string? pem) => OfEach(pem) is [var leaf, ..] ? leaf with { Pem = pem! } : null;

    /// <summary>Describes each certificate in validated PEM text. Returns null if the text is null or unreadable.</summary>
    public static IReadOnlyList<CertificateView>? OfEach(string? pem)
    {
        if (pem is null)
        {
            return null;
        }

        try
        {
            using var certificates = CertificateList.FromPem(pem);
            return [.. certificates.Select(From)];
        }
        catch (CryptographicException)
        {
            // Another node's cryptography library accepted the text. Deliveries report the problem.
            return null;
        }
    }

    internal static CertificateView From(X509Certificate2 certificate) => new(
        Format(certificate.Subject), Format(certificate.Issuer), certificate.NotAfter.ToUniversalTime(),
        CertificateList.ToPem([certificate]));

    private static string Format(string name) =>
        Truncation.Shorten(string.Join(' ', name.Split(' ').Select(InvisibleCharacters.Remove)), MaxNameLength);
}
