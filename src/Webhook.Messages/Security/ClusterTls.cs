using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;

namespace Webhook.Messages;

/// <summary>
/// Mutual TLS for Akka remoting, used by both nodes and senders. Only certificates issued by the cluster's own CA are accepted.
/// The system trust store is ignored, because anyone can get a certificate from a public CA.
/// </summary>
public sealed class ClusterTls
{
    /// <summary>How long an expired certificate is still accepted, to allow for a rolling restart.</summary>
    internal static readonly TimeSpan GracePeriod = TimeSpan.FromDays(30);

    private readonly string _authorityPath;
    private readonly X509Certificate2Collection _authorities;

    private ClusterTls(X509Certificate2 certificate, string authorityPath)
    {
        Certificate = certificate;
        _authorityPath = authorityPath;
        _authorities = ReadAuthorities(authorityPath);
    }

    /// <summary>This process's certificate, with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>When this process's certificate or its CA certificate expires, whichever is first.</summary>
    internal DateTimeOffset EndsAt => GetExpiry(Certificate, DateTimeOffset.UtcNow) ?? Certificate.NotAfter;

    /// <summary>Loads and validates the certificate files.</summary>
    /// <param name="certificatePath">A PKCS#12 file with this process's certificate and private key.</param>
    /// <param name="password">The password of the PKCS#12 file, or null if it has none.</param>
    /// <param name="authorityPath">A PEM file with the CA certificate. During a CA rotation it can contain several.</param>
    /// <exception cref="ArgumentException">
    /// A file cannot be used. The message names the file's option and the problem, and never contains the password.
    /// </exception>
    public static ClusterTls Load(string certificatePath, string? password, string authorityPath) =>
        FaultOf(certificatePath, password, authorityPath) is var (isAuthority, fault) && fault is not null
            ? throw new ArgumentException($"{(isAuthority ? "AuthorityPath" : "CertificatePath")} {fault}")
            : Read(certificatePath, password, authorityPath);

    /// <summary>Validates the certificate files.</summary>
    /// <returns>
    /// <c>Fault</c> is an error message to append to the option's name, or null if the files are valid. <c>IsAuthority</c> is
    /// true if the error concerns the CA file.
    /// </returns>
    public static (bool IsAuthority, string? Fault) FaultOf(string? certificatePath, string? password, string? authorityPath)
    {
        if (string.IsNullOrEmpty(certificatePath))
        {
            return (false, "is missing. Set it to the path of a PKCS#12 file.");
        }

        if (string.IsNullOrEmpty(authorityPath))
        {
            return (true, "is missing. Set it to the path of a PEM file with the cluster's CA certificate.");
        }

        if (!CanRead(() => ReadAuthorities(authorityPath).Count > 0))
        {
            return (true, "cannot be read. Check that it is a PEM file and that this user can read it.");
        }

        if (!CanRead(() => X509CertificateLoader.LoadPkcs12FromFile(certificatePath, password).HasPrivateKey))
        {
            return (
                false,
                "cannot be read. Check that it is a PKCS#12 file with a private key, that this user can read it, and that the "
                + "password is correct.");
        }

        return Read(certificatePath, password, authorityPath) is var tls && tls.IsOfAuthority(tls.Certificate)
            ? default
            : (false, "was not issued by the cluster's CA, or is not currently valid. Issue a new certificate from that CA.");
    }

    /// <summary>
    /// Whether the cluster's CA issued <paramref name="certificate"/>, and the certificate is valid or expired within the last 30
    /// days.
    /// </summary>
    public bool IsOfAuthority(X509Certificate2? certificate) => GetExpiry(certificate, DateTimeOffset.UtcNow) is not null;

    /// <summary>
    /// When <paramref name="certificate"/> or its CA certificate expires, whichever is first; null if the certificate is not
    /// accepted at <paramref name="now"/>.
    /// </summary>
    internal DateTimeOffset? GetExpiry(X509Certificate2? certificate, DateTimeOffset now)
    {
        if (certificate is null)
        {
            return null;
        }

        var (isValid, end) = Check(certificate, now);
        if (!isValid && end < now && now <= end + GracePeriod)
        {
            isValid = Check(certificate, end - TimeSpan.FromSeconds(1)).IsValid;
        }

        return isValid ? end : null;
    }

    /// <summary>
    /// Creates the TLS setup for an actor system. Both peers must present a certificate from the cluster's CA. Host names are not
    /// verified: any holder of such a certificate is trusted.
    /// </summary>
    public DotNettySslSetup ToSetup() =>
        new(Certificate, suppressValidation: false, requireMutualAuthentication: true, (certificate, _, _, _, log) =>
        {
            var end = GetExpiry(certificate, DateTimeOffset.UtcNow);
            if (end < DateTimeOffset.UtcNow)
            {
                log.Warning(
                    "The certificate of {0} expired on {1:yyyy-MM-dd} and will be accepted for {2} more days. Renew it and "
                    + "restart the process that uses it.",
                    certificate!.Subject, end, (int)(end.Value + GracePeriod - DateTimeOffset.UtcNow).TotalDays);
            }

            return end is not null;
        });

    private static ClusterTls Read(string certificatePath, string? password, string authorityPath) =>
        new(X509CertificateLoader.LoadPkcs12FromFile(certificatePath, password), authorityPath);

    private (bool IsValid, DateTimeOffset End) Check(X509Certificate2 certificate, DateTimeOffset time)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.VerificationTime = time.LocalDateTime;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(AllAuthorities());
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        // An untrusted certificate must not be able to make this process fetch URLs.
        chain.ChainPolicy.DisableCertificateDownloads = true;
        var isValid = chain.Build(certificate);
        return (isValid, chain.ChainElements.Select(e => e.Certificate).Append(certificate).Min(c => c.NotAfter));
    }

    /// <summary>
    /// The CA certificates loaded at startup, plus those in the file now: a restarted peer may already use a new CA.
    /// </summary>
    private X509Certificate2Collection AllAuthorities()
    {
        var all = new X509Certificate2Collection(_authorities);
        CanRead(() =>
        {
            all.ImportFromPemFile(_authorityPath);
            return true;
        });
        return all;
    }

    private static X509Certificate2Collection ReadAuthorities(string path)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(path);
        return authorities;
    }

    private static bool CanRead(Func<bool> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
