using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>The same events handed over by <c>SendAsync</c>, and from a service's outbox in PostgreSQL.</summary>
internal sealed class FromOutbox : Scenario
{
    private const long Subscriptions = 1_000;
    private const long Events = 50_000;
    private const int InFlight = 1_000;
    private const int WarmUpLoads = 3;

    public override string Name => "outbox";

    public override string Description => "Throughput of an outbox on PostgreSQL, compared with SendAsync";

    public override IReadOnlyList<string> NodeSettings => [OneHostForAll];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(0, Of(settings), EndpointPaths.Well, 1, cancellation);
        for (var load = 0; load < WarmUpLoads; load++)
        {
            await RunAsync(cluster, settings, cancellation);
        }
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var server = cluster.Postgres ?? throw new InvalidOperationException("This scenario needs --database PostgreSql.");
        var sent = await MeasureAsync(null);
        var handedOver = await MeasureAsync((await server.NewDatabaseAsync()).ConnectionString);
        return new Figures
        {
            ["events/s by SendAsync"] = sent,
            ["events/s from the outbox"] = handedOver,
            ["outbox of SendAsync"] = handedOver / sent,
        };

        async Task<double> MeasureAsync(string? database)
        {
            var events = settings.Events ?? Events;
            var order = new SendOrder(cluster.TakeEvents(events), events, Of(settings), settings.InFlight ?? InFlight, OutboxDatabase: database);
            var (answer, _) = await Load.RunAsync(cluster, order, cancellation);
            return events / answer.Seconds;
        }
    }

    private static long Of(BenchSettings settings) => settings.Subscriptions ?? Subscriptions;
}
