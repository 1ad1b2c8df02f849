using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Telemetry;

public sealed class CertificateGaugesTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Renewed_certificate_is_reloaded_and_expiry_is_logged_daily_from_14_days_before()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        var (site, node) = (authority.Issue("site"), authority.Issue("node"));
        var clock = new LaterClock();
        using var log = new LogLines();
        await using var app = Node.Create(
            [
                "--Webhook:Http:Url=https://127.0.0.1:0", $"--Kestrel:Certificates:Default:Path={site}", "--Webhook:Remoting:Port=0",
                $"--Webhook:Remoting:Tls:CertificatePath={node}", $"--Webhook:Remoting:Tls:AuthorityPath={authority.CertificatePath}",
                $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}", "--Logging:LogLevel:Default=Warning",
            ],
            services => services.AddSingleton<ILoggerProvider>(log).AddSingleton(s => ActivatorUtilities.CreateInstance<CertificateGauges>(s, clock)));
        await app.StartAsync();
        var gauges = app.Services.GetRequiredService<CertificateGauges>();
        var port = new Uri(app.Urls.Single()).Port;
        Assert.Equal("CN=site", await ShownAsync(port));
        File.Move(authority.Issue("renewed"), site, overwrite: true);
        gauges.Check();
        Assert.Equal("CN=renewed", await ShownAsync(port));

        var meters = app.Services.GetRequiredService<System.Diagnostics.Metrics.IMeterFactory>();
        using var remaining = new MetricCollector<double>(meters, WebhookMeter.Name, "webhook.certificate.remaining");
        using var first = X509CertificateLoader.LoadPkcs12FromFile(node, null);
        clock.Later = first.NotAfter.AddDays(-15) - DateTime.Now;
        gauges.Check();
        Assert.Empty(gauges.Warnings);
        clock.Later += TimeSpan.FromDays(2);
        gauges.Check();
        gauges.Check();
        Assert.Equal(2, gauges.Warnings.Count);
        Assert.All(gauges.Warnings, warning => Assert.Single(log, warning));
        Assert.StartsWith("The certificate for remoting expires on ", gauges.Warnings[1], StringComparison.Ordinal);
        remaining.RecordObservableInstruments();
        var measured = remaining.GetMeasurementSnapshot();
        Assert.Equal(["https", "remoting"], measured.Select(m => m.Tags["certificate"]));
        Assert.All(measured, m => Assert.InRange(m.Value, TimeSpan.FromDays(12).TotalSeconds, TimeSpan.FromDays(14).TotalSeconds));
        await app.StopAsync();
    }

    private static async Task<string?> ShownAsync(int port)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync("127.0.0.1", port);
        await using var stream = new SslStream(connection.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        await stream.AuthenticateAsClientAsync("localhost");
        using var shown = X509CertificateLoader.LoadCertificate(stream.RemoteCertificate!.GetRawCertData());
        return shown.Subject;
    }
}
