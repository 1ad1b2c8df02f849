using System.Diagnostics.Metrics;
using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Checkpoints;

/// <summary>Counts silent outboxes, so that a stopped relay raises an alert even if nothing scrapes it.</summary>
internal sealed class SilentOutboxGauge(IMeterFactory meters, CheckpointService checkpoints, TimeProvider clock)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private volatile List<SilentOutbox>? _silent;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        meters.Create(WebhookMeter.Name).CreateObservableGauge(
            "webhook.outboxes.silent", Observe, "{outbox}", "Outboxes that have written no checkpoint for over five minutes");
        while (true)
        {
            _silent = await checkpoints.TryListSilentAsync(stoppingToken);
            await Task.Delay(_silent is null ? RetryInterval : Interval, clock, stoppingToken);
        }
    }

    private IEnumerable<Measurement<int>> Observe() => _silent is { } silent ? [new(silent.Count)] : [];
}
