using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Webhook.Delivery;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Reloads the HTTPS certificate when its files change; Kestrel reads them only at startup. Changes are detected by content,
/// because a renewal may replace a symbolic link or a parent directory.
/// </summary>
internal sealed partial class HttpsCertificate
{
    private readonly ILogger<HttpsCertificate> _log;
    private readonly string? _password;
    private readonly string[] _paths;
    private byte[][] _contents = [];
    private int _failures;
    private volatile SslStreamCertificateContext? _renewed;

    /// <summary>Uses the certificate files from Kestrel's configuration. If there are none, the instance does nothing.</summary>
    public HttpsCertificate(IConfiguration configuration, IHostEnvironment environment, ILogger<HttpsCertificate> log)
    {
        _log = log;
        var settings = configuration.GetSection("Kestrel:Certificates:Default");
        _password = settings["Password"];
        string?[] paths = [settings["Path"], settings["KeyPath"]];
        _paths = string.IsNullOrEmpty(paths[0])
            ? []
            : [.. paths.Where(p => !string.IsNullOrEmpty(p)).Select(p => Path.Combine(environment.ContentRootPath, p!))];
    }

    /// <summary>When the certificate expires; null if there is no certificate.</summary>
    public DateTimeOffset? ExpiresAt => _renewed?.TargetCertificate.NotAfter;

    /// <summary>Makes a new connection use the latest certificate.</summary>
    public void Apply(SslServerAuthenticationOptions connection) =>
        connection.ServerCertificateContext = _renewed ?? connection.ServerCertificateContext;

    /// <summary>
    /// Reloads the certificate if its files have changed. If they are invalid, the previous certificate stays in use.
    /// </summary>
    public void Refresh()
    {
        if (_paths.Length == 0)
        {
            return;
        }

        try
        {
            byte[][] contents = [.. _paths.Select(File.ReadAllBytes)];
            if (!contents.SequenceEqual(_contents, EqualityComparer<byte[]>.Create((a, b) => a.AsSpan().SequenceEqual(b))))
            {
                _renewed = Load(contents, _password);
                _contents = contents;
                LogLoaded(ExpiresAt!.Value);
            }

            _failures = 0;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            // Don't log the first failure: the new certificate may have been written before its key.
            if (++_failures == 2)
            {
                LogReloadFailed(_paths[0], e.Message);
            }
        }
    }

    private static SslStreamCertificateContext Load(byte[][] contents, string? password)
    {
        if (contents is [var file])
        {
            var all = X509CertificateLoader.LoadPkcs12Collection(file, password);
            return SslStreamCertificateContext.Create(
                all.FirstOrDefault(c => c.HasPrivateKey) ?? throw new CryptographicException("The file has no private key."),
                all, offline: true);
        }

        var (certificate, key) = (Encoding.UTF8.GetString(contents[0]), Encoding.UTF8.GetString(contents[1]));
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(certificate);
        var own = string.IsNullOrEmpty(password)
            ? X509Certificate2.CreateFromPem(certificate, key)
            : X509Certificate2.CreateFromEncryptedPem(certificate, key, password);
        return SslStreamCertificateContext.Create(PemKeys.ForHandshakes(own), chain, offline: true);
    }

    [LoggerMessage(LogLevel.Information, "Loaded the HTTPS certificate, which expires on {End:yyyy-MM-dd}")]
    private partial void LogLoaded(DateTimeOffset end);

    [LoggerMessage(LogLevel.Warning, "Failed to reload the HTTPS certificate from {Path}; keeping the previous one: {Fault}")]
    private partial void LogReloadFailed(string path, string fault);
}
