using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Messages;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>A certificate with its private key.</summary>
public class CertificateOptions
{
    /// <summary>The path of a PKCS#12 file (<c>.pfx</c> or <c>.p12</c>); null if no certificate is configured.</summary>
    public string? CertificatePath { get; set; }

    /// <summary>The file's password, if it has one.</summary>
    public string? Password { get; set; }

    /// <summary>Loads the certificate from its file.</summary>
    /// <exception cref="CryptographicException">The file is missing or not PKCS#12, or the password is wrong.</exception>
    internal X509Certificate2 Load() => X509CertificateLoader.LoadPkcs12FromFile(CertificatePath!, Password);
}

/// <summary>
/// The <c>Webhook:Secrets</c> configuration section: the certificate that protects the encryption keys for header values and
/// signing secrets.
/// </summary>
public sealed class SecretsOptions : CertificateOptions
{
    /// <summary>Replaced certificates, which are still needed to decrypt older keys.</summary>
    public CertificateOptions[] Previous { get; set; } = [];

    /// <summary>Whether the node may use a remote database without a certificate.</summary>
    public bool AllowUnencryptedKeys { get; set; }

    /// <summary>Whether a certificate protects the keys.</summary>
    internal bool IsProtected => !string.IsNullOrEmpty(CertificatePath);

    /// <summary>All certificates, the current one first. Loaded once, so a replaced file cannot lock a node out.</summary>
    internal X509Certificate2[] Certificates => field ??= IsProtected ? [Load(), .. Previous.Select(c => c.Load())] : [];
}

/// <summary>The <c>Webhook:Remoting:Tls</c> configuration section. If it is set, remoting uses mutual TLS.</summary>
public sealed class TlsOptions : CertificateOptions
{
    /// <summary>
    /// The path of a PEM file with the cluster's CA certificate. During a CA rotation, the file contains several.
    /// </summary>
    public string? AuthorityPath { get; set; }

    internal bool IsOn => !string.IsNullOrEmpty(CertificatePath) || !string.IsNullOrEmpty(AuthorityPath);
}

/// <summary>Validates certificate settings. Messages never include a password.</summary>
internal static class CertificateRules
{
    public static IEnumerable<string> Validate(SecretsOptions options)
    {
        if (options.IsProtected)
        {
            foreach (var error in ValidateEncryption("Webhook:Secrets", options))
            {
                yield return error;
            }
        }
        else if (options.Previous.Length > 0)
        {
            yield return "Webhook:Secrets:CertificatePath is missing, but Previous lists replaced certificates. Set it to the "
                + "current certificate.";
        }

        for (var i = 0; i < options.Previous.Length; i++)
        {
            foreach (var error in ValidateEncryption($"Webhook:Secrets:Previous:{i}", options.Previous[i]))
            {
                yield return error;
            }
        }
    }

    public static IEnumerable<string> Validate(TlsOptions options)
    {
        if (options.IsOn
            && ClusterTls.FaultOf(options.CertificatePath, options.Password, options.AuthorityPath) is var (isAuthority, error)
            && error is not null)
        {
            yield return "Webhook:Remoting:Tls:"
                + $"{(isAuthority ? nameof(options.AuthorityPath) : nameof(options.CertificatePath))} {error}";
        }
    }

    private static IEnumerable<string> ValidateEncryption(string path, CertificateOptions options)
    {
        if (string.IsNullOrEmpty(options.CertificatePath))
        {
            yield return $"{path}:CertificatePath is missing. Set it to the path of a PKCS#12 file.";
        }
        else if (CheckRsaKey(options) is { } error)
        {
            yield return $"{path}:CertificatePath {error}";
        }
    }

    private static string? CheckRsaKey(CertificateOptions options)
    {
        try
        {
            using var certificate = options.Load();
            using var key = certificate.GetRSAPrivateKey();
            return key is null ? "has no RSA private key. Use an RSA certificate that includes its private key." : null;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return "cannot be read. Check that it is a PKCS#12 file that the node's user can read, and that Password is correct.";
        }
    }
}
