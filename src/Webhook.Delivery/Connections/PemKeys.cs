using System.Security.Cryptography.X509Certificates;

namespace Webhook.Delivery;

/// <summary>Private keys that were read from PEM exist only in memory, where Windows cannot use them for TLS.</summary>
public static class PemKeys
{
    /// <summary>Returns <paramref name="certificate"/>, or disposes it and returns a usable copy.</summary>
    public static X509Certificate2 ForHandshakes(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
        {
            return certificate;
        }

        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
    }
}
