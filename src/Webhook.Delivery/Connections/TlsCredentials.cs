using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>A subscription's client certificate and trusted CAs, loaded for handshakes.</summary>
internal sealed class TlsCredentials : IDisposable
{
    private readonly CertificateList _chain;
    private readonly CertificateList _trusted;

    /// <exception cref="CryptographicException">The private key cannot be decrypted, or a certificate cannot be read.</exception>
    public TlsCredentials(TlsSettings settings, ISecretDecryptor secrets)
    {
        var key = settings.ClientKey is null ? null : secrets.Decrypt(settings.ClientKey);
        _trusted = CertificateList.FromPem(settings.TrustedCa ?? "");
        _chain = CertificateList.FromPem(settings.ClientCertificate ?? "");
        if (key is not null)
        {
            var leaf = PemKeys.ForHandshakes(X509Certificate2.CreateFromPem(settings.ClientCertificate, key.Value));
            // Offline, so that the URLs in the certificate cause no downloads. On Windows, this adds the issuers to the CA store.
            Client = SslStreamCertificateContext.Create(leaf, [.. _chain.Skip(1)], offline: true);
            _chain.Add(leaf);
        }
    }

    /// <summary>The client certificate with its key and issuers; null if there is none.</summary>
    public SslStreamCertificateContext? Client { get; }

    /// <summary>
    /// Whether a server may ask for the client certificate in a second handshake, as IIS does. On Windows, .NET would not
    /// validate the server's certificate in that handshake.
    /// </summary>
    public bool AllowsRenegotiation => _chain.Count > 0 && !OperatingSystem.IsWindows();

    public bool HasTrustedCa => _trusted.Count > 0;

    /// <summary>Returns a copy of <paramref name="policy"/> that trusts the subscription's CAs instead of the node's.</summary>
    public X509ChainPolicy WithTrustedCa(X509ChainPolicy policy)
    {
        var own = policy.Clone();
        own.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.CustomTrustStore.AddRange(_trusted.ToArray());
        return own;
    }

    public void Dispose()
    {
        _chain.Dispose();
        _trusted.Dispose();
    }
}
