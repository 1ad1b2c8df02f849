using System.Diagnostics.Metrics;
using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Checkpoints;

/// <summary>Counts silent and incomplete outboxes, so that they raise an alert even if nothing scrapes their senders.</summary>
internal sealed class OutboxGauges(IMeterFactory meters, CheckpointService checkpoints, TimeProvider clock) : BackgroundService
{
    private static readonly TimeSpan SilentInterval = TimeSpan.FromMinutes(1);

    /// <summary>Short, because on an empty database every new event is being rejected.</summary>
    private static readonly TimeSpan IncompleteInterval = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        CountAsync(
            "webhook.outboxes.silent", "Outboxes that have written no checkpoint for over five minutes",
            checkpoints.TryListSilentAsync, SilentInterval, stoppingToken),
        CountAsync(
            "webhook.outboxes.incomplete", "Outboxes that report that they may not have resent lost events",
            checkpoints.TryListIncompleteAsync, IncompleteInterval, stoppingToken));

    /// <summary>Keeps one gauge current. The gauge is absent while <paramref name="list"/> returns null.</summary>
    private async Task CountAsync<T>(
        string name, string description, Func<CancellationToken, Task<List<T>?>> list, TimeSpan interval,
        CancellationToken stoppingToken)
    {
        List<T>? outboxes = null;
        meters.Create(WebhookMeter.Name).CreateObservableGauge(name, Observe, "{outbox}", description);
        while (true)
        {
            Volatile.Write(ref outboxes, await list(stoppingToken));
            await Task.Delay(outboxes is null ? RetryInterval : interval, clock, stoppingToken);
        }

        IEnumerable<Measurement<int>> Observe() => Volatile.Read(ref outboxes) is { } latest ? [new(latest.Count)] : [];
    }
}
