using System.Diagnostics.Metrics;
using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Checkpoints;

/// <summary>Counts the outboxes that could not resend everything, so that an alert does not depend on their traffic.</summary>
internal sealed class IncompleteOutboxGauge(IMeterFactory meters, CheckpointService checkpoints, TimeProvider clock)
    : BackgroundService
{
    /// <summary>Short, because on an empty database every new event is being rejected.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    private volatile List<string>? _incomplete;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        meters.Create(WebhookMeter.Name).CreateObservableGauge(
            "webhook.outboxes.incomplete", Observe, "{outbox}", "Outboxes that report that they may not have resent lost events");
        while (true)
        {
            _incomplete = await checkpoints.TryListIncompleteAsync(stoppingToken);
            await Task.Delay(Interval, clock, stoppingToken);
        }
    }

    private IEnumerable<Measurement<int>> Observe() => _incomplete is { } incomplete ? [new(incomplete.Count)] : [];
}
