using System.Diagnostics.Metrics;
using System.Globalization;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Telemetry;

/// <summary>
/// Warns before this node's certificates expire: through a metric, a daily log entry and the dashboard's overview.
/// </summary>
internal sealed partial class CertificateGauges : BackgroundService
{
    /// <summary>How long before expiry the warnings start. Matches the alert <c>WebhookCertificateEnding</c>.</summary>
    private static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(14);

    /// <summary>How often the certificate files are checked.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly HttpsCertificate _https;
    private readonly TimeProvider _clock;
    private readonly ILogger<CertificateGauges> _log;
    private readonly DateTimeOffset? _remotingExpiresAt;
    private DateTimeOffset _warnedAt;

    public CertificateGauges(
        IMeterFactory meters, HttpsCertificate https, TlsOptions remoting, TimeProvider clock, ILogger<CertificateGauges> log)
    {
        _https = https;
        _clock = clock;
        _log = log;
        // Remoting keeps the certificate that it started with.
        _remotingExpiresAt = remoting.IsOn
            ? ClusterTls.Load(remoting.CertificatePath!, remoting.Password, remoting.AuthorityPath!).EndsAt
            : null;
        meters.Create(WebhookMeter.Name)
            .CreateObservableGauge(
                "webhook.certificate.remaining", Remaining, "s", "Time until each of this node's certificates expires");
    }

    /// <summary>One warning for each certificate that expires soon or has expired.</summary>
    public IReadOnlyList<string> Warnings =>
    [
        .. Expiries().Where(c => c.End - _clock.GetUtcNow() < WarningPeriod)
            .Select(c =>
                $"The certificate for {c.Name} {(c.End > _clock.GetUtcNow() ? "expires" : "expired")} "
                    + $"on {c.End.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)}. {c.Advice}"),
    ];

    /// <summary>Reloads renewed certificate files, and logs the warnings at most once a day.</summary>
    internal void Check()
    {
        lock (_gate)
        {
            _https.Refresh();
            if (StoredTime.HasElapsed(_warnedAt, TimeSpan.FromDays(1), _clock.GetUtcNow())
                && Warnings is { Count: > 0 } warnings)
            {
                _warnedAt = _clock.GetUtcNow();
                foreach (var warning in warnings)
                {
                    LogExpiry(warning);
                }
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, _clock);
        do
        {
            Check();
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private IEnumerable<(string Name, DateTimeOffset End, string Advice)> Expiries()
    {
        if (_https.ExpiresAt is { } https)
        {
            yield return ("https", https, "Replace the certificate file; no restart is needed.");
        }

        if (_remotingExpiresAt is { } remoting)
        {
            yield return (
                "remoting", remoting,
                $"Replace the certificate file and restart this node within {ClusterTls.GracePeriod.TotalDays} days of expiry.");
        }
    }

    private IEnumerable<Measurement<double>> Remaining() => Expiries()
        .Select(c => new Measurement<double>(
            (c.End - _clock.GetUtcNow()).TotalSeconds, new KeyValuePair<string, object?>("certificate", c.Name)));

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    private partial void LogExpiry(string warning);
}
