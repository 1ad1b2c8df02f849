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
using Webhook.Outbox;

namespace Webhook.Bench.Scenarios;

/// <summary>What typed events cost the customers who have not selected them. The subscriptions are passivated.</summary>
internal sealed class Unselected : Scenario
{
    private const long Subscriptions = 5_000;
    private const long BulkRows = 20_000;
    private const double LessonsPerSecond = 20;
    private const string Records = "SELECT COUNT(*) FROM journal WHERE persistence_id LIKE 'subscription-%'";

    public override string Name => "unselected";

    public override string Description => "Latency of lessons next to typed events that nobody has selected";

    public override IReadOnlyList<string> NodeSettings => ["--Webhook:Cluster:PassivateAfter=00:00:02", OneHostForAll];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation);
        await RunPacedAsync(cluster, settings, unselectedOfTen: 9, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var server = cluster.Postgres ?? throw new InvalidOperationException("This scenario needs --database PostgreSql.");
        var alone = await RunPacedAsync(cluster, settings, unselectedOfTen: 0, cancellation);
        var mixed = await RunPacedAsync(cluster, settings, unselectedOfTen: 9, cancellation);
        var figures = new Figures
        {
            ["lessons alone, p50 ms"] = Quantiles.Of(alone, 0.5),
            ["lessons alone, p99 ms"] = Quantiles.Of(alone, 0.99),
            ["with nine unselected, p50 ms"] = Quantiles.Of(mixed, 0.5),
            ["with nine unselected, p99 ms"] = Quantiles.Of(mixed, 0.99),
        };
        await MeasureWakingAsync(cluster, server, settings, figures, cancellation);
        figures["lesson behind bulk rows, s"] = await MeasureBulkAsync(cluster, server, settings, cancellation);
        return figures;
    }

    /// <summary>Returns the lessons' latencies.</summary>
    private static async Task<List<double>> RunPacedAsync(
        BenchCluster cluster, BenchSettings settings, int unselectedOfTen, CancellationToken cancellation)
    {
        await AwakeSubscriptions.UntilNoneAsync(cluster, cancellation);
        var rate = LessonsPerSecond * 10 / (10 - unselectedOfTen);
        var order = Order(cluster, settings, (long)(rate * settings.Seconds), rate) with { UnselectedOfTen = unselectedOfTen };
        var (sent, _) = await Load.RunAsync(cluster, order, cancellation);
        return [.. Load.Latencies(cluster.Arrivals, order, sent).Where((_, index) => !order.IsUnselected(order.First + index))];
    }

    /// <summary>Sends one event to each subscription at once. The costs include passivating them again.</summary>
    private static async Task MeasureWakingAsync(
        BenchCluster cluster, PostgresServer server, BenchSettings settings, Figures figures, CancellationToken cancellation)
    {
        await AwakeSubscriptions.UntilNoneAsync(cluster, cancellation);
        var records = await server.RunAsync(Records, cancellation);
        var order = Order(cluster, settings, settings.Subscriptions ?? Subscriptions, rate: 0) with { UnselectedOfTen = 10 };
        var meter = await CostMeter.StartAsync(cluster);
        var sent = await Load.SendAsync(cluster, order, cancellation);
        await AwakeSubscriptions.UntilNoneAsync(cluster, cancellation);
        var costs = new Figures();
        await meter.ReadAsync(costs, order.Count);
        figures["wakes/s"] = order.Count / sent.Seconds;
        figures["node CPU µs per wake"] = costs["CPU s per 1,000 events, nodes"] * 1_000;
        figures["database CPU µs per wake"] = costs["CPU s per 1,000 events, database"] * 1_000;
        figures["log bytes per wake"] = costs["log bytes written per event"];
        figures["records added to subscriptions"] = await server.RunAsync(Records, cancellation) - records;
    }

    /// <summary>Returns the seconds from the commit of one customer's unselected rows to the next lesson's arrival.</summary>
    private static async Task<double> MeasureBulkAsync(
        BenchCluster cluster, PostgresServer server, BenchSettings settings, CancellationToken cancellation)
    {
        var database = (await server.NewDatabaseAsync()).ConnectionString;
        using var relay = new RelayProcess(database, cluster.Nodes[0].Setup);
        await relay.UntilReadinessAsync(HttpStatusCode.OK);
        var rows = settings.Events ?? BulkRows;
        var first = cluster.TakeEvents(rows + 1);
        var lesson = first + rows;
        var outbox = new LessonOutbox(() => new NpgsqlConnection(database));
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync(cancellation);
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        for (var number = first; number < lesson; number++)
        {
            await outbox.AddEventAsync(SampleEvent.Typed(EventIds.Subscription(0), number), transaction, cancellation);
        }

        await outbox.AddAsync(SampleEvent.Of(EventIds.Subscription(0), lesson), transaction, cancellation);
        await transaction.CommitAsync(cancellation);
        var committedAt = Stopwatch.GetTimestamp();
        await Eventually.TrueAsync(
            () => cluster.Arrivals.At(lesson) > 0, () => "the lesson arrives", TimeSpan.FromMinutes(10), cancellation);
        return Stopwatch.GetElapsedTime(committedAt, cluster.Arrivals.At(lesson)).TotalSeconds;
    }

    private static SendOrder Order(BenchCluster cluster, BenchSettings settings, long count, double rate) =>
        new(cluster.TakeEvents(count), count, settings.Subscriptions ?? Subscriptions, InFlight: 1_000, rate);
}
