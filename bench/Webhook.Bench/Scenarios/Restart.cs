using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>Everyday traffic that continues while all nodes are killed and started again.</summary>
internal sealed class Restart : Scenario
{
    private const long Subscriptions = 1_000;
    private const int Rate = 50;

    public override string Name => "restart";

    public override string Description => "Latency and rejections at 50 events a second, through a restart";

    public override IReadOnlyList<string> NodeSettings => [OneHostForAll];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        if (settings.Transports[0] == Transport.HttpSingle)
        {
            throw new InvalidOperationException("HttpSingle does not retry failed connections. Use Remoting or Http.");
        }

        if (settings.Grown is null)
        {
            await cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation);
        }

        await Load.RunAsync(cluster, CreateOrder(cluster, settings), cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var figures = new Figures();
        await MeasureAsync("before");
        figures["before: rejections"] = await NodeMetrics.CountOverloadedAsync(cluster.Nodes, cancellation);

        var restart = RestartAsync(cluster, cancellation);
        await Task.WhenAll(restart, MeasureAsync("restart"));
        var (readySeconds, earlyRejections) = await restart;
        var rejections = await NodeMetrics.CountOverloadedAsync(cluster.Nodes, cancellation);
        figures["restart: ready after, s"] = readySeconds;
        figures["restart: rejections until ready"] = earlyRejections;
        figures["restart: rejections once ready"] = rejections - earlyRejections;
        return figures;

        async Task MeasureAsync(string phase)
        {
            var order = CreateOrder(cluster, settings);
            var (sent, _) = await Load.RunAsync(cluster, order, cancellation);
            var posts = Load.Latencies(cluster.Arrivals, order, sent);
            figures[$"{phase}: POST p50 ms"] = Quantiles.Of(posts, 0.5);
            figures[$"{phase}: POST p99 ms"] = Quantiles.Of(posts, 0.99);
            figures[$"{phase}: POST max ms"] = Quantiles.Of(posts, 1);
        }
    }

    /// <summary>A node rejects events until it has joined a cluster, so those rejections are counted separately.</summary>
    private static async Task<(double ReadySeconds, double Rejections)> RestartAsync(
        BenchCluster cluster, CancellationToken cancellation)
    {
        var (_, readySeconds) = await cluster.RestartNodesAsync([], cancellation);
        return (readySeconds, await NodeMetrics.CountOverloadedAsync(cluster.Nodes, cancellation));
    }

    private static SendOrder CreateOrder(BenchCluster cluster, BenchSettings settings)
    {
        var events = (int)(Rate * settings.Seconds);
        return new SendOrder(cluster.TakeEvents(events), events, settings.Subscriptions ?? Subscriptions, events, Rate)
        {
            Transport = settings.Transports[0],
        };
    }
}
