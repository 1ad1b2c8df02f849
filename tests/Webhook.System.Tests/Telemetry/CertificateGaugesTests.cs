using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Telemetry;

[Trait("Category", "Gate")]
public sealed class CertificateGaugesTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Renewed_certificate_is_reloaded_and_expiry_is_logged_daily_from_14_days_before()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        var (site, node) = (authority.Issue("site"), authority.Issue("node"));
        using var first = X509CertificateLoader.LoadPkcs12FromFile(node, null);
        var clock = new FakeTimeProvider(first.NotAfter.ToUniversalTime().AddDays(-14.5));
        using var log = new LogLines();
        await using var app = Node.Create(
            [
                "--Webhook:Http:Url=https://127.0.0.1:0", $"--Kestrel:Certificates:Default:Path={site}",
                "--Webhook:Remoting:Port=0", $"--Webhook:Remoting:Tls:CertificatePath={node}",
                $"--Webhook:Remoting:Tls:AuthorityPath={authority.CertificatePath}",
                $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}", "--Logging:LogLevel:Default=Warning",
            ],
            services => services.AddSingleton<ILoggerProvider>(log)
                .AddSingleton(s => ActivatorUtilities.CreateInstance<CertificateGauges>(s, clock)));
        await app.StartAsync();
        var gauges = app.Services.GetRequiredService<CertificateGauges>();
        var port = new Uri(app.Urls.Single()).Port;
        Assert.Equal("CN=site", await ShownAsync(port));
        File.Move(authority.Issue("renewed"), site, overwrite: true);
        await Eventually.TrueAsync(
            async () =>
            {
                clock.Advance(TimeSpan.FromSeconds(1));
                return await ShownAsync(port) == "CN=renewed";
            },
            "the renewed certificate is served");
        Assert.Empty(gauges.Warnings);

        clock.Advance(TimeSpan.FromDays(1));
        await Eventually.TrueAsync(() => CountWarnings() == 2, "both certificates are logged");
        clock.Advance(TimeSpan.FromHours(23));
        // Nothing shows when the timer's check has finished, so the test runs a check too.
        gauges.Check();
        Assert.Equal(2, CountWarnings());
        clock.Advance(TimeSpan.FromHours(2));
        await Eventually.TrueAsync(() => CountWarnings() == 4, "both certificates are logged again");
        Assert.StartsWith("The certificate for remoting expires on ", gauges.Warnings[1], StringComparison.Ordinal);

        var meters = app.Services.GetRequiredService<System.Diagnostics.Metrics.IMeterFactory>();
        using var remaining = new MetricCollector<double>(meters, WebhookMeter.Name, "webhook.certificate.remaining");
        remaining.RecordObservableInstruments();
        var measured = remaining.GetMeasurementSnapshot();
        Assert.Equal(["https", "remoting"], measured.Select(m => m.Tags["certificate"]));
        Assert.All(measured, m => Assert.InRange(TimeSpan.FromSeconds(m.Value).TotalDays, 12, 13));
        await app.StopAsync();

        int CountWarnings() => log.Count(line => gauges.Warnings.Contains(line));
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
