using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Webhook.Bench.Processes;

/// <summary>Gives each customer a host: a loopback address with its own certificate.</summary>
internal static class EndpointHosts
{
    public static IPAddress AddressOf(long host) => new([127, 1, checked((byte)(host / 250)), (byte)(1 + (host % 250))]);

    /// <summary>A self-signed certificate for <c>localhost</c>, which is also a CA.</summary>
    public static X509Certificate2 CreateRootCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CreateRequest("localhost", key, names => names.AddDnsName("localhost"));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    /// <summary>Issues the host's certificate. That takes milliseconds, so do it before the load begins.</summary>
    public static SslServerAuthenticationOptions CreateTlsOptions(IPAddress address, X509Certificate2 root)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signed = CreateRequest($"{address}", key, names => names.AddIpAddress(address))
            .Create(root, root.NotBefore, root.NotAfter, address.GetAddressBytes());
        var certificate = SslStreamCertificateContext.Create(signed.CopyWithPrivateKey(key), null, offline: true);
        return new() { ServerCertificateContext = certificate };
    }

    private static CertificateRequest CreateRequest(string name, ECDsa key, Action<SubjectAlternativeNameBuilder> addName)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        addName(names);
        request.CertificateExtensions.Add(names.Build());
        return request;
    }
}
