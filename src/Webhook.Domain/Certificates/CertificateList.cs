using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Webhook.Domain;

/// <summary>Certificates that are disposed together, because each holds native memory.</summary>
internal sealed class CertificateList : List<X509Certificate2>, IDisposable
{
    /// <exception cref="CryptographicException">A certificate is malformed.</exception>
    public static CertificateList FromPem(string pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return [.. certificates];
    }

    /// <summary>The stored form: each certificate once, with Unix line ends.</summary>
    public static string ToPem(IEnumerable<X509Certificate2> certificates) =>
        string.Concat(certificates.Select(certificate => $"{certificate.ExportCertificatePem()}\n").Distinct());

    public void Dispose() => ForEach(certificate => certificate.Dispose());
}
