using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary>
/// A CA stored in a folder. Its private key is kept next to the certificates that it issues, so the folder must not be copied to
/// nodes. Equivalent certificates from any other CA work too.
/// </summary>
internal sealed class CertificateAuthority : IDisposable
{
    /// <summary>The base name of the CA's own files.</summary>
    public const string Name = "authority";

    /// <summary>How to replace the CA, as in the manual's section of that name.</summary>
    public const string ReplacementSteps = """
        To replace the CA without downtime:
          1. Run this command with a new folder and --name node sender. Keep using your existing secrets.pfx.
          2. On all nodes and senders, append the new authority.pem to the file that AuthorityPath names.
          3. Give the nodes and senders their new certificates, and restart them one at a time.
          4. Remove the old CA from that file.
        """;

    public const int DefaultKeyBits = 3072;

    private const int AuthorityYears = 10;
    private const int SerialBytes = 16;
    private static readonly Oid[] Usages = [new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")];

    private readonly string _folder;
    private readonly string? _password;
    private readonly int _keyBits;
    private readonly X509Certificate2 _certificate;

    private CertificateAuthority(string folder, string? password, int keyBits, X509Certificate2 certificate)
    {
        _keyBits = keyBits;
        _folder = folder;
        _password = password;
        _certificate = certificate;
    }

    /// <summary>The path of the CA's public certificate, which every node and sender needs.</summary>
    public string CertificatePath => Path.Combine(_folder, $"{Name}.pem");

    /// <summary>When the CA expires.</summary>
    public DateTimeOffset ExpiresAt => _certificate.NotAfter.ToUniversalTime();

    /// <summary>The path of the PKCS #12 file that holds a certificate and its private key.</summary>
    public static string PathOf(string folder, string name) => Path.Combine(folder, $"{name}.pfx");

    /// <summary>Opens the CA in <paramref name="folder"/>, creating it if necessary.</summary>
    /// <exception cref="IOException">The folder is not accessible.</exception>
    /// <exception cref="CryptographicException">The password does not match the existing CA.</exception>
    public static CertificateAuthority Open(string folder, string? password = null, int keyBits = DefaultKeyBits)
    {
        DurableFiles.CreateFolder(folder);
        var key = PathOf(folder, Name);
        if (File.Exists(key))
        {
            return new CertificateAuthority(
                folder, password, keyBits, X509CertificateLoader.LoadPkcs12FromFile(key, password));
        }

        using var rsa = RSA.Create(keyBits);
        var request = CreateRequest($"CN=Webhook authority {Guid.NewGuid():N}", rsa);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        var now = DateTimeOffset.UtcNow;
        var authority = new CertificateAuthority(
            folder, password, keyBits, request.CreateSelfSigned(now.AddHours(-1), now.AddYears(AuthorityYears)));
        // Older versions ended this file without a line break. Appending to such a file needs one, or neither CA is readable.
        var pem = $"\n{authority._certificate.ExportCertificatePem()}\n";
        DurableFiles.Write(authority.CertificatePath, Encoding.ASCII.GetBytes(pem));
        // The key comes last, because its file marks the CA as complete.
        DurableFiles.Write(key, authority._certificate.Export(X509ContentType.Pkcs12, password), ownerOnly: true);
        return authority;
    }

    /// <summary>Whether the CA expires before a certificate that is issued at <paramref name="now"/> normally would.</summary>
    public bool ShortensCertificates(DateTimeOffset now) => ExpiresAt < now.AddYears(1);

    /// <summary>Issues a certificate and returns the path of its file.</summary>
    /// <param name="name">The subject and file name.</param>
    /// <exception cref="CryptographicException">The CA has expired.</exception>
    public string Issue(string name) => Issue(name, DateTimeOffset.UtcNow);

    /// <summary>
    /// Issues a certificate that expires a year after <paramref name="now"/>, or with the CA if that is sooner.
    /// </summary>
    internal string Issue(string name, DateTimeOffset now) =>
        Issue(name, now, ShortensCertificates(now) ? ExpiresAt : now.AddYears(1));

    /// <summary>Issues a certificate that expires with the CA, and so never needs a renewal.</summary>
    public string IssueUntilExpiry(string name) => Issue(name, DateTimeOffset.UtcNow, ExpiresAt);

    public void Dispose() => _certificate.Dispose();

    private string Issue(string name, DateTimeOffset now, DateTimeOffset expiresAt)
    {
        if (ExpiresAt <= now)
        {
            throw new CryptographicException($"The CA expired on {ExpiresAt:yyyy-MM-dd}. {ReplacementSteps}");
        }

        using var rsa = RSA.Create(_keyBits);
        var request = CreateRequest($"CN={name}", rsa);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. Usages], false));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(_certificate, now.AddHours(-1), expiresAt, RandomNumberGenerator.GetBytes(SerialBytes));
        using var withKey = issued.CopyWithPrivateKey(rsa);
        var path = PathOf(_folder, name);
        DurableFiles.Write(path, withKey.Export(X509ContentType.Pkcs12, _password), ownerOnly: true);
        return path;
    }

    private static CertificateRequest CreateRequest(string subject, RSA key) =>
        new(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
}
