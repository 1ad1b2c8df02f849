using System.Diagnostics;
using System.Net;
using Npgsql;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// Two relays get the same traffic at the same time, each from its own PostgreSQL server. One outbox is empty, and the other has
/// a backlog for full queues.
/// </summary>
internal sealed class WaitingRows : Scenario
{
    private const long Rows = 1_000_000;
    private const int FullQueues = 10;
    private const int HealthySubscriptions = 100;
    private const int EventsPerSecond = 10;

    /// <summary>Each phase is this many times <c>--seconds</c>: by default two minutes, which include a full scan.</summary>
    private const int PhaseFactor = 6;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    public override string Name => "waiting-rows";

    public override string Description => "Cost of a million outbox rows that wait for ten full queues";

    public override IReadOnlyList<string> NodeSettings => ["--Webhook:Delivery:OutboxLimit=20"];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(0, HealthySubscriptions + FullQueues, EndpointPaths.Well, 1, cancellation);
        await cluster.SteerAsync(HealthySubscriptions, FullQueues, "pause", cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await using var empty = await PostgresServer.StartNewAsync();
        await using var backlog = await PostgresServer.StartNewAsync();
        await FillAsync(empty, 0, cancellation);
        await FillAsync(backlog, settings.Events ?? Rows, cancellation);
        using var emptyRelay = new RelayProcess(empty.ConnectionString, cluster.Nodes[0].Setup);
        using var backlogRelay = new RelayProcess(backlog.ConnectionString, cluster.Nodes[0].Setup);
        await emptyRelay.UntilReadinessAsync(HttpStatusCode.OK);
        await backlogRelay.UntilReadinessAsync(HttpStatusCode.OK);
        // Warm up.
        await Task.WhenAll(
            MeasureAsync(cluster, empty, settings.Seconds, EventsPerSecond, cancellation),
            MeasureAsync(cluster, backlog, settings.Seconds, EventsPerSecond, cancellation));

        var figures = new Figures();
        await CompareAsync("idle", 0);
        await CompareAsync("traffic", EventsPerSecond);
        await using var first = await BlockVacuumAsync(empty, cancellation);
        await using var second = await BlockVacuumAsync(backlog, cancellation);
        await CompareAsync("vacuum blocked", EventsPerSecond);
        return figures;

        async Task CompareAsync(string phase, int rate)
        {
            var seconds = PhaseFactor * settings.Seconds;
            var results = await Task.WhenAll(
                MeasureAsync(cluster, empty, seconds, rate, cancellation),
                MeasureAsync(cluster, backlog, seconds, rate, cancellation));
            figures[$"{phase}: database CPU ms/s, empty"] = results[0].Cpu;
            figures[$"{phase}: database CPU ms/s, backlog"] = results[1].Cpu;
            if (rate > 0)
            {
                figures[$"{phase}: median delay ms, empty"] = Quantiles.Median(results[0].Delays);
                figures[$"{phase}: median delay ms, backlog"] = Quantiles.Median(results[1].Delays);
            }
        }
    }

    private static async Task FillAsync(PostgresServer server, long rows, CancellationToken cancellation)
    {
        var options = new LessonOutboxOptions { KeepAccepted = TimeSpan.FromDays(2) };
        await new LessonOutbox(() => new NpgsqlConnection(server.ConnectionString), options).CreateTableAsync(cancellation);
        var payload = Convert.ToHexString(LessonPayload.Render(SampleEvent.Of("", 0)));
        await server.RunAsync(
            $"""
            INSERT INTO lesson_outbox (subscription_id, event_id, payload)
            SELECT 'customer-' || {HealthySubscriptions} + n % {FullQueues}, 'waiting-' || n, decode('{payload}', 'hex')
            FROM generate_series(1, {rows}) n
            """,
            cancellation);
        // Rows that have piled up over a year have long been vacuumed and written to disk.
        await server.RunAsync("VACUUM ANALYZE lesson_outbox", cancellation);
        await server.RunAsync("CHECKPOINT", cancellation);
    }

    /// <summary>Opens a transaction whose snapshot keeps every deleted row alive, until the connection is disposed.</summary>
    private static async Task<NpgsqlConnection> BlockVacuumAsync(PostgresServer server, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection($"{server.ConnectionString};Pooling=false");
        await connection.OpenAsync(cancellation);
        await using var begin = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT txid_current()", connection);
        await begin.ExecuteNonQueryAsync(cancellation);
        return connection;
    }

    /// <summary>Returns the server's CPU milliseconds per second, and each event's milliseconds from commit to arrival.</summary>
    private static async Task<(double Cpu, List<double> Delays)> MeasureAsync(
        BenchCluster cluster, PostgresServer server, double seconds, int rate, CancellationToken cancellation)
    {
        // Before the first await, because the two measurements run concurrently.
        var count = (int)(seconds * rate);
        var first = cluster.TakeEvents(count);
        var outbox = new LessonOutbox(() => new NpgsqlConnection(server.ConnectionString));
        await using var connection = new NpgsqlConnection(server.ConnectionString);
        await connection.OpenAsync(cancellation);
        var committedAt = new long[count];
        var before = ProcessCost.Of(server.ProcessId).CpuSeconds;
        var clock = Stopwatch.StartNew();
        for (var i = 0; i < count; i++)
        {
            await SleepUntilAsync((double)i / rate);
            await using var transaction = await connection.BeginTransactionAsync(cancellation);
            var lesson = SampleEvent.Of(EventIds.Subscription(i % HealthySubscriptions), first + i);
            await outbox.AddAsync(lesson, transaction, cancellation);
            await transaction.CommitAsync(cancellation);
            committedAt[i] = Stopwatch.GetTimestamp();
        }

        await SleepUntilAsync(seconds);
        var cpu = 1_000 * (ProcessCost.Of(server.ProcessId).CpuSeconds - before) / clock.Elapsed.TotalSeconds;
        await Eventually.TrueAsync(
            () => Enumerable.Range(0, count).All(i => cluster.Arrivals.At(first + i) > 0), () => "all events arrive", WaitTimeout,
            cancellation);
        var delays = committedAt.Select((at, i) => Stopwatch.GetElapsedTime(at, cluster.Arrivals.At(first + i)));
        return (cpu, [.. delays.Select(delay => delay.TotalMilliseconds)]);

        Task SleepUntilAsync(double second) =>
            Task.Delay(TimeSpan.FromSeconds(Math.Max(0, second - clock.Elapsed.TotalSeconds)), cancellation);
    }
}
