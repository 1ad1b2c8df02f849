using System.Diagnostics.Metrics;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>Reports the age of the last complete retention sweep, so that a sweep that keeps failing raises an alert.</summary>
internal sealed partial class RetentionGauge(
    IMeterFactory meters, SweepTable sweeps, DeliveryPolicy policy, TimeProvider clock, ILogger<RetentionGauge> log)
    : SweepService(PollInterval, clock)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(15);

    /// <summary>Null until the first read. Kept while the database is unreadable, so that the age keeps growing.</summary>
    private volatile Times? _times;

    protected override TimeSpan FirstDelay => TimeSpan.Zero;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        meters.Create(WebhookMeter.Name).CreateObservableGauge(
            "webhook.retention.sweep.age", Observe, "s",
            "Time since the start of the last sweep in which every subscription deleted its expired payloads");
        return base.StartAsync(cancellationToken);
    }

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var sweep = await sweeps.ReadAsync(Sweep.Retention, cancellationToken);
        var lastComplete = await RetentionConfirmations.ReadLastCompleteAsync(sweeps, cancellationToken);
        _times = new Times(sweep.OpenedAt, lastComplete);
    }

    private IEnumerable<Measurement<double>> Observe()
    {
        if (_times is not { } times)
        {
            return [];
        }

        var now = Clock.GetUtcNow();
        var sinceFirstDue = now - times.OpenedAt - policy.Retention - RetentionRules.LateAfter;
        if (sinceFirstDue < TimeSpan.Zero)
        {
            return [];
        }

        return [new(Math.Clamp((now - times.LastComplete).TotalSeconds, 0, sinceFirstDue.TotalSeconds))];
    }

    [LoggerMessage(LogLevel.Debug, "Failed to read the retention sweep's progress; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    private sealed record Times(DateTimeOffset OpenedAt, DateTimeOffset LastComplete);
}
