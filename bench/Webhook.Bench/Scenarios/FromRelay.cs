using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Bench.Scenarios;

/// <summary>The same backlog, sent in turn by a relay and by an embedded outbox. Both use HTTP, and keep their events.</summary>
internal sealed class FromRelay : Scenario
{
    private const long Subscriptions = 1_000;
    private const long Events = 25_000;

    /// <summary>Each round starts a new relay, which is slower until the JIT has finished.</summary>
    private const int WarmUpLoads = 5;

    private const int MeasuredLoads = 5;

    public override string Name => "relay";

    public override string Description => "Throughput of a relay, compared with an embedded outbox over HTTP";

    public override IReadOnlyList<string> NodeSettings => [OneHostForAll];

    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation);

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var server = cluster.Postgres ?? throw new InvalidOperationException("This scenario needs --database PostgreSql.");
        var serviceDatabase = (await server.NewDatabaseAsync()).ConnectionString;
        var relayDatabase = (await server.NewDatabaseAsync()).ConnectionString;
        using var relay = new RelayProcess(relayDatabase, cluster.Nodes[0].Setup);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLessonEventSender(new LessonEventSenderOptions { Url = cluster.Nodes[0].Setup.Url.AbsoluteUri })
            .AddLessonOutbox(() => new NpgsqlConnection(serviceDatabase), options => options.KeepAccepted = TimeSpan.FromDays(2));
        using var service = builder.Build();
        await service.Services.GetRequiredService<LessonOutbox>().CreateTableAsync(cancellation);
        await service.StartAsync(cancellation);
        await relay.UntilReadinessAsync(HttpStatusCode.OK);

        List<double> embeddedRates = [], relayRates = [];
        for (var load = 0; load < WarmUpLoads + MeasuredLoads; load++)
        {
            embeddedRates.Add(await MeasureAsync(serviceDatabase, cluster, settings, cancellation));
            relayRates.Add(await MeasureAsync(relayDatabase, cluster, settings, cancellation));
        }

        await service.StopAsync(cancellation);
        var (embedded, relayed) = (embeddedRates.Skip(WarmUpLoads).Average(), relayRates.Skip(WarmUpLoads).Average());
        return new Figures
        {
            ["events/s from the embedded outbox"] = embedded,
            ["events/s from the relay"] = relayed,
            ["relay of embedded"] = relayed / embedded,
        };
    }

    /// <summary>Returns the events per second between the first and the last delivery.</summary>
    private static async Task<double> MeasureAsync(
        string database, BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var count = settings.Events ?? Events;
        var order = new SendOrder(cluster.TakeEvents(count), count, settings.Subscriptions ?? Subscriptions, InFlight: 0);
        var expected = cluster.Arrivals.Distinct + count;
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync(cancellation);
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        var lessons = order.Numbers.Select(number => SampleEvent.Of(EventIds.Subscription(number % order.Subscriptions), number));
        await new LessonOutbox(() => new NpgsqlConnection(database)).AddAsync(lessons, transaction, cancellation);
        await transaction.CommitAsync(cancellation);
        await Eventually.TrueAsync(
            () => cluster.Arrivals.Distinct == expected, () => "all events arrive", TimeSpan.FromMinutes(10), cancellation);
        var arrivals = order.Numbers.Select(cluster.Arrivals.At).ToList();
        return count / Stopwatch.GetElapsedTime(arrivals.Min(), arrivals.Max()).TotalSeconds;
    }
}
