using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Webhook.Tests;

/// <summary>A certificate authority that endpoints on this machine get certificates of.</summary>
internal sealed class EndpointAuthority : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly X509Certificate2 _certificate;

    /// <summary>An authority that signs itself, or an intermediate one of <paramref name="parent"/>.</summary>
    public EndpointAuthority(EndpointAuthority? parent = null, string? name = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        name ??= parent is null ? "Endpoint authority" : "Intermediate authority";
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        if (parent is null)
        {
            _certificate = request.CreateSelfSigned(Now.AddDays(-30), Now.AddDays(30));
            return;
        }

        using var issued = request.Create(
            parent._certificate, Now.AddDays(-29), Now.AddDays(29), RandomNumberGenerator.GetBytes(16));
        _certificate = issued.CopyWithPrivateKey(key);
    }

    /// <summary>The authority's certificate without its key.</summary>
    public X509Certificate2 Certificate => X509CertificateLoader.LoadCertificate(_certificate.RawData);

    /// <summary>The authority's certificate, for those who shall trust it.</summary>
    public string Pem => _certificate.ExportCertificatePem();

    /// <summary>A certificate with its key that is good for a day, or has been until yesterday.</summary>
    /// <param name="expired">Which of the two.</param>
    /// <param name="named">Where the certificate says that its issuer's can be fetched, and whether it was revoked; null for nowhere.</param>
    /// <param name="host">The DNS name that the certificate covers, next to 127.0.0.1.</param>
    /// <param name="alias">A second host name.</param>
    public X509Certificate2 Issue(bool expired = false, Uri? named = null, string host = "localhost", string? alias = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256);
        using var issued = Issue(request, expired, named, host, alias);
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>A certificate with an RSA key, as most endpoints have.</summary>
    public X509Certificate2 IssueRsa()
    {
        using var key = RSA.Create(2048);
        using var issued = Issue(new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1), expired: false, named: null);
        return issued.CopyWithPrivateKey(key);
    }

    public void Dispose() => _certificate.Dispose();

    private X509Certificate2 Issue(
        CertificateRequest request, bool expired, Uri? named, string host = "localhost", string? alias = null)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName(host);
        if (alias is not null)
        {
            names.AddDnsName(alias);
        }

        request.CertificateExtensions.Add(names.Build());
        if (named is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([named.AbsoluteUri], [named.AbsoluteUri]));
            request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([named.AbsoluteUri]));
        }

        var (from, until) = expired ? (Now.AddDays(-3), Now.AddDays(-1)) : (Now.AddDays(-1), Now.AddDays(1));
        return request.Create(
            _certificate.SubjectName,
            X509SignatureGenerator.CreateForECDsa(_certificate.GetECDsaPrivateKey()!),
            from,
            until,
            RandomNumberGenerator.GetBytes(16));
    }
}
