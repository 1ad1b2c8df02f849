using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Webhook.Cli;

/// <summary>
/// A certificate authority in a folder: its key lies beside what it issues, so the folder is not for nodes. Any other authority
/// may issue the same kind of certificates.
/// </summary>
internal sealed class DevelopmentCertificates : IDisposable
{
    /// <summary>Name of the authority's own files.</summary>
    public const string Name = "authority";

    private const int SerialBytes = 16;
    private static readonly Oid[] Usages = [new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")];

    private readonly string _folder;
    private readonly string? _password;
    private readonly int _keyBits;
    private readonly X509Certificate2 _certificate;

    private DevelopmentCertificates(string folder, string? password, int keyBits, X509Certificate2 certificate)
    {
        _keyBits = keyBits;
        _folder = folder;
        _password = password;
        _certificate = certificate;
    }

    /// <summary>The authority's certificate, without its key: what every node and sender is given.</summary>
    public string CertificatePath => Path.Combine(_folder, $"{Name}.pem");

    /// <summary>The file of a certificate and its key.</summary>
    public static string PathOf(string folder, string name) => Path.Combine(folder, $"{name}.pfx");

    /// <summary>The authority in <paramref name="folder"/>, made there if it is not.</summary>
    /// <exception cref="IOException">The folder cannot be used.</exception>
    /// <exception cref="CryptographicException">The authority that is there has another password.</exception>
    public static DevelopmentCertificates Open(string folder, string? password = null, int keyBits = 3072)
    {
        Directory.CreateDirectory(folder);
        var key = PathOf(folder, Name);
        if (File.Exists(key))
        {
            return new DevelopmentCertificates(
                folder, password, keyBits, X509CertificateLoader.LoadPkcs12FromFile(key, password));
        }

        using var rsa = RSA.Create(keyBits);
        var request = RequestOf($"CN=Webhook authority {Guid.NewGuid():N}", rsa);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        var now = DateTimeOffset.UtcNow;
        var authority = new DevelopmentCertificates(
            folder, password, keyBits, request.CreateSelfSigned(now.AddHours(-1), now.AddYears(2)));
        WriteHidden(key, authority._certificate.Export(X509ContentType.Pkcs12, password));
        File.WriteAllText(authority.CertificatePath, authority._certificate.ExportCertificatePem());
        return authority;
    }

    /// <summary>Issues a certificate and gives the path of its file.</summary>
    /// <param name="name">Its subject and file name.</param>
    /// <exception cref="CryptographicException">The authority has ended.</exception>
    public string Issue(string name) => Issue(name, DateTimeOffset.UtcNow);

    /// <summary>The same at another time. It is valid for a year, and no longer than the authority.</summary>
    internal string Issue(string name, DateTimeOffset now)
    {
        var end = new DateTimeOffset(_certificate.NotAfter);
        if (end <= now)
        {
            throw new CryptographicException($"The authority here ended on {end:yyyy-MM-dd}; make another one in a new folder.");
        }

        using var rsa = RSA.Create(_keyBits);
        var request = RequestOf($"CN={name}", rsa);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. Usages], false));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(
            _certificate, now.AddHours(-1), now.AddYears(1) < end ? now.AddYears(1) : end,
            RandomNumberGenerator.GetBytes(SerialBytes));
        using var whole = issued.CopyWithPrivateKey(rsa);
        var path = PathOf(_folder, name);
        WriteHidden(path, whole.Export(X509ContentType.Pkcs12, _password));
        return path;
    }

    /// <inheritdoc />
    public void Dispose() => _certificate.Dispose();

    private static CertificateRequest RequestOf(string subject, RSA key) =>
        new(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);

    /// <summary>Writes a private key so that only its owner can read it.</summary>
    private static void WriteHidden(string path, byte[] content)
    {
        File.Delete(path);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        file.Write(content);
    }
}
