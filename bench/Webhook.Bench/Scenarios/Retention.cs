using System.Diagnostics;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Databases;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// The steady state of <c>many</c>: the journal's records are backdated until they have expired, and the retention sweep deletes
/// them, first alone and then while the node accepts new events as fast as it can.
/// </summary>
internal sealed class Retention : Scenario
{
    private const long Subscriptions = 1_000;
    private const long Events = 1_000_000;
    private const long EventsPerLoad = 20_000;
    private const int InFlight = 4_000;

    private const string RetentionSweep = "webhook_sweeps WHERE id = 1";
    private const string HasPayloads = "persistence_id LIKE 'subscription-%' AND manifest NOT IN ('es1', 'deleted')";

    private static readonly TimeSpan Age = TimeSpan.FromDays(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public override string Name => "retention";

    public override string Description => "Deleting a million expired events, with and without traffic";

    public override IReadOnlyList<string> NodeSettings => [OneHostForAll];

    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        cluster.Postgres is null
            ? throw new InvalidOperationException("This scenario needs --database PostgreSql.")
            : cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation);

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var (server, events, figures) = (cluster.Postgres!, settings.Events ?? Events, new Figures());
        await SendAsync(cluster, settings, events, cancellation);
        await ExpireAsync(server, cancellation);
        var (startedAt, accepted) = (Stopwatch.GetTimestamp(), 0L);
        while (!await IsSweptAsync(server, cancellation))
        {
            await SendAsync(cluster, settings, EventsPerLoad, cancellation);
            accepted += EventsPerLoad;
        }

        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        figures["deleted/s next to new events"] = events / seconds;
        figures["accepted/s next to the sweep"] = accepted / seconds;

        var more = Math.Max(events - accepted, EventsPerLoad);
        figures["accepted/s alone"] = more / await SendAsync(cluster, settings, more, cancellation);
        await ExpireAsync(server, cancellation);
        var meter = await CostMeter.StartAsync(cluster);
        startedAt = Stopwatch.GetTimestamp();
        await Eventually.TrueAsync(() => IsSweptAsync(server, cancellation), () => "the sweep ends", Timeout, cancellation);
        figures["deleted/s alone"] = (accepted + more) / Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        await meter.ReadAsync(figures, accepted + more);
        return figures;
    }

    private static async Task<double> SendAsync(BenchCluster cluster, BenchSettings settings, long events, CancellationToken cancellation) =>
        (await Load.RunAsync(cluster, new SendOrder(cluster.TakeEvents(events), events, settings.Subscriptions ?? Subscriptions, InFlight), cancellation)).Seconds;

    /// <summary>Backdates all records and waits for the sweep to start, which a node checks for once a minute.</summary>
    private static async Task ExpireAsync(PostgresServer server, CancellationToken cancellation)
    {
        await server.RunAsync($"UPDATE journal SET created = created - {Age.Ticks} WHERE {HasPayloads}", cancellation);
        await server.RunAsync("VACUUM ANALYZE journal", cancellation);
        await server.RunAsync("CHECKPOINT", cancellation);
        await server.RunAsync("UPDATE webhook_sweeps SET opened_at = 0, due_at = 0 WHERE id = 1", cancellation);
        await Eventually.TrueAsync(
            async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
                return await server.RunAsync($"SELECT COUNT(*) FROM {RetentionSweep} AND (done_up_to <> '' OR due_at > 0)", cancellation) > 0;
            },
            () => "the sweep starts",
            Timeout,
            cancellation);
    }

    private static async Task<bool> IsSweptAsync(PostgresServer server, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
        // The count scans the journal, so it runs only once the sweep has claimed its last page.
        return await server.RunAsync($"SELECT due_at FROM {RetentionSweep}", cancellation) > 0
            && await server.RunAsync($"SELECT COUNT(*) FROM journal WHERE {HasPayloads} AND created < {(DateTime.UtcNow - Age).Ticks}", cancellation) == 0;
    }
}
