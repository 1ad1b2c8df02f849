using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Webhook.Tests;

/// <summary>A certificate and its private key, as PEM text.</summary>
internal sealed record TestCertificate(string Pem, string Key)
{
    public const string ServerOnly = "1.3.6.1.5.5.7.3.1";
    public const string ClientOnly = "1.3.6.1.5.5.7.3.2";

    /// <summary>Creates a certificate for 127.0.0.1, which is self-signed unless it has an issuer. Negative days make it expired.</summary>
    public static TestCertificate Create(
        string name, TestCertificate? issuer = null, bool isCa = false, int days = 90, string? usage = null,
        Uri? issuerUrl = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, true));
        if (usage is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        }

        if (issuerUrl is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([issuerUrl.AbsoluteUri], [issuerUrl.AbsoluteUri]));
        }

        using var parent = issuer?.Load();
        using var parentKey = parent?.GetECDsaPrivateKey();
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(
            parent?.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(parentKey ?? key), now.AddDays(-10),
            now.AddDays(days), RandomNumberGenerator.GetBytes(16));
        return new TestCertificate($"{certificate.ExportCertificatePem()}\n", $"{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    public X509Certificate2 Load() => X509Certificate2.CreateFromPem(Pem, Key);

    public byte[] ToPkcs12(string? password)
    {
        using var certificate = Load();
        return certificate.Export(X509ContentType.Pkcs12, password);
    }
}
