using System.Diagnostics;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Waiting;
using Webhook.Persistence;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// The steady state of <c>many</c>: the journal's records are backdated until they have expired, and the retention sweep deletes
/// them, first alone and then while the node accepts new events as fast as it can.
/// A grown platform gets a <see cref="GrownSweep"/>.
/// </summary>
internal sealed class Retention : Scenario
{
    private const long Subscriptions = 1_000;
    private const long Events = 1_000_000;
    private const long EventsPerLoad = 20_000;
    private const int InFlight = 4_000;

    private const string RetentionSweep = "webhook_sweeps WHERE id = 1";
    public const string HasPayloads = "persistence_id LIKE 'subscription-%' AND manifest NOT IN ('es1', 'deleted')";

    private static readonly TimeSpan Age = TimeSpan.FromDays(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    /// <summary>The time between two sweeps. On a grown platform, each round shortens the retention period by as much.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromHours(6);

    private TimeSpan _retention;

    public override string Name => "retention";

    public override string Description => "Deleting a million expired events, with and without traffic";

    public override IReadOnlyList<string> NodeSettings => [OneHostForAll];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        if (settings.Grown is not null)
        {
            _retention = TimeSpan.FromDays(3);
            var maxRounds = (int)(_retention / SweepInterval);
            if (settings.Rounds > maxRounds)
            {
                throw new InvalidOperationException($"A grown platform has records for at most {maxRounds} rounds.");
            }

            return;
        }

        if (cluster.Postgres is null)
        {
            throw new InvalidOperationException("This scenario needs --database PostgreSql, or --grown.");
        }

        await cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        if (settings.Grown is not null)
        {
            var grown = await GrownSweep.MeasureAsync(cluster, settings.Subscriptions!.Value, _retention, cancellation);
            _retention -= SweepInterval;
            return grown;
        }

        var (database, events, figures) = (cluster.Database, settings.Events ?? Events, new Figures());
        await SendAsync(cluster, settings, events, cancellation);
        await ExpireAsync(database, cancellation);
        var (startedAt, accepted) = (Stopwatch.GetTimestamp(), 0L);
        while (!await IsSweptAsync(database, cancellation))
        {
            await SendAsync(cluster, settings, EventsPerLoad, cancellation);
            accepted += EventsPerLoad;
        }

        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        figures["deleted/s next to new events"] = events / seconds;
        figures["accepted/s next to the sweep"] = accepted / seconds;

        var more = Math.Max(events - accepted, EventsPerLoad);
        figures["accepted/s alone"] = more / await SendAsync(cluster, settings, more, cancellation);
        await ExpireAsync(database, cancellation);
        var meter = await CostMeter.StartAsync(cluster);
        startedAt = Stopwatch.GetTimestamp();
        await Eventually.TrueAsync(() => IsSweptAsync(database, cancellation), () => "the sweep ends", Timeout, cancellation);
        figures["deleted/s alone"] = (accepted + more) / Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        await meter.ReadAsync(figures, accepted + more);
        return figures;
    }

    private static async Task<double> SendAsync(BenchCluster cluster, BenchSettings settings, long events, CancellationToken cancellation) =>
        (await Load.RunAsync(
            cluster,
            new SendOrder(cluster.TakeEvents(events), events, settings.Subscriptions ?? Subscriptions, InFlight),
            cancellation)).Seconds;

    /// <summary>Makes a sweep due, and waits for it to start. A node checks for that once a minute.</summary>
    public static async Task StartSweepAsync(Database database, CancellationToken cancellation)
    {
        await database.RunAsync("UPDATE webhook_sweeps SET opened_at = 0, due_at = 0 WHERE id = 1", cancellation);
        await Eventually.TrueAsync(
            () => SweepMatchesAsync(database, "(done_up_to <> '' OR due_at > 0)", cancellation), () => "the sweep starts",
            Timeout, cancellation);
    }

    /// <summary>Whether the sweep has claimed its last page. Subscriptions may still be deleting.</summary>
    public static Task<bool> HasClaimedAllAsync(Database database, CancellationToken cancellation) =>
        SweepMatchesAsync(database, "done_up_to = '' AND due_at > 0", cancellation);

    private static async Task<bool> SweepMatchesAsync(Database database, string condition, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
        return await database.RunAsync($"SELECT COUNT(*) FROM {RetentionSweep} AND {condition}", cancellation) > 0;
    }

    /// <summary>Backdates all records, and starts a sweep.</summary>
    private static async Task ExpireAsync(Database database, CancellationToken cancellation)
    {
        await database.RunAsync($"UPDATE journal SET created = created - {Age.Ticks} WHERE {HasPayloads}", cancellation);
        await database.RunAsync("VACUUM ANALYZE journal", cancellation);
        await database.RunAsync("CHECKPOINT", cancellation);
        await StartSweepAsync(database, cancellation);
    }

    /// <summary>The count scans the journal, so it runs only once the sweep has claimed its last page.</summary>
    private static async Task<bool> IsSweptAsync(Database database, CancellationToken cancellation)
    {
        var expired = $"SELECT COUNT(*) FROM journal WHERE {HasPayloads} AND created < {(DateTime.UtcNow - Age).Ticks}";
        return await HasClaimedAllAsync(database, cancellation) && await database.RunAsync(expired, cancellation) == 0;
    }
}
