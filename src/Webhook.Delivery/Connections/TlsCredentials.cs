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
            var leaf = LoadWithKey(settings.ClientCertificate!, key);
            // Offline, so that the URLs in the certificate cause no downloads.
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

    private static X509Certificate2 LoadWithKey(string certificate, Secret key)
    {
        var loaded = X509Certificate2.CreateFromPem(certificate, key.Value);
        if (!OperatingSystem.IsWindows())
        {
            return loaded;
        }

        // Schannel cannot use a key that exists only in memory.
        using (loaded)
        {
            return X509CertificateLoader.LoadPkcs12(loaded.Export(X509ContentType.Pkcs12), password: null);
        }
    }
}
