using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Security.Encryption;

namespace Webhook.Tests.Security.Encryption;

public sealed class HttpsCertificateTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogLines _log = new();

    public void Dispose()
    {
        _folder.Dispose();
        _log.Dispose();
    }

    [Fact]
    public void Certificate_is_reloaded_when_its_symbolic_link_is_replaced()
    {
        Linux.RequireOnWindows("symbolic links without administrator rights");
        using var authority = ShortKeys.Open(_folder.Path, "trial");
        var link = Path.Combine(_folder.Path, "link");
        File.CreateSymbolicLink(link, authority.Issue("first"));
        var certificate = Certificate(("Path", link), ("Password", "trial"));
        Assert.Equal("CN=first", Shown(certificate));

        File.Delete(link);
        File.CreateSymbolicLink(link, authority.Issue("second"));
        Assert.Equal("CN=second", Shown(certificate));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Previous_certificate_stays_until_the_new_key_arrives_and_a_long_delay_is_logged()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        var (path, key) = (Path.Combine(_folder.Path, "tls.crt"), Path.Combine(_folder.Path, "tls.key"));
        using var first = X509CertificateLoader.LoadPkcs12FromFile(authority.Issue("first"), null, X509KeyStorageFlags.Exportable);
        using var second = X509CertificateLoader.LoadPkcs12FromFile(authority.Issue("second"), null, X509KeyStorageFlags.Exportable);
        File.WriteAllText(path, first.ExportCertificatePem());
        File.WriteAllText(key, first.GetRSAPrivateKey()!.ExportPkcs8PrivateKeyPem());
        var certificate = Certificate(("Path", path), ("KeyPath", key));
        Assert.Equal("CN=first", Shown(certificate));

        File.WriteAllText(path, second.ExportCertificatePem());
        Assert.Equal("CN=first", Shown(certificate));
        Assert.DoesNotContain(_log, line => line.Contains(path, StringComparison.Ordinal));
        Assert.Equal("CN=first", Shown(certificate));
        Assert.Contains(_log, line => line.StartsWith($"Failed to reload the HTTPS certificate from {path}", StringComparison.Ordinal));

        File.WriteAllText(key, second.GetRSAPrivateKey()!.ExportPkcs8PrivateKeyPem());
        Assert.Equal("CN=second", Shown(certificate));
    }

    private HttpsCertificate Certificate(params (string Key, string Value)[] settings)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(s => KeyValuePair.Create($"Kestrel:Certificates:Default:{s.Key}", (string?)s.Value))).Build();
        return new HttpsCertificate(
            configuration,
            new HostingEnvironment { ContentRootPath = _folder.Path },
            new LoggerFactory([_log]).CreateLogger<HttpsCertificate>());
    }

    /// <summary>The certificate that a new connection presents after a refresh.</summary>
    private static string? Shown(HttpsCertificate certificate)
    {
        certificate.Refresh();
        var connection = new SslServerAuthenticationOptions();
        certificate.Apply(connection);
        return connection.ServerCertificateContext?.TargetCertificate.Subject;
    }
}
