using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>Runs a scenario's load for each kind of customer in turn, on the same subscriptions.</summary>
internal sealed class CustomerComparison(ThroughputScenario scenario) : Scenario
{
    private const int WarmUpRounds = 3;

    private int _round;

    public override string Name => scenario.Name;

    public override string Description => scenario.Description;

    public override IReadOnlyList<string> NodeSettings => scenario.NodeSettings;

    public override TimeSpan DatabaseLate => scenario.DatabaseLate;

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        for (var round = 0; round < WarmUpRounds * settings.Nodes; round++)
        {
            await RunAsync(cluster, settings, cancellation);
        }

        await Checkpoint.TakeAsync(cluster, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var kinds = settings.Customers;
        var results = new Dictionary<CustomerKind, (double Rate, double Cpu)>();
        // Each round starts with another kind, so that periodic work, such as snapshots, does not always hit the same kind.
        var start = _round++ % kinds.Count;
        foreach (var kind in kinds.Skip(start).Concat(kinds.Take(start)))
        {
            cluster.Customer = kind;
            results[kind] = await MeasureAsync(cluster, settings, cancellation);
        }

        var figures = new Figures();
        foreach (var kind in kinds)
        {
            figures[$"{kind}: deliveries/s"] = results[kind].Rate;
            figures[$"{kind}: node CPU µs/event"] = results[kind].Cpu;
        }

        foreach (var kind in kinds.Skip(1))
        {
            figures[$"{kind}: CPU ratio to {kinds[0]}"] = results[kind].Cpu / results[kinds[0]].Cpu;
        }

        return figures;
    }

    private async Task<(double Rate, double Cpu)> MeasureAsync(
        BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await scenario.SubscribeAsync(cluster, settings, cancellation);
        var order = scenario.NextLoad(cluster, settings);
        // The first POST with new settings does extra work, such as requesting a token.
        var firstPosts = order with { First = cluster.TakeEvents(order.Subscriptions), Count = order.Subscriptions };
        await Load.RunAsync(cluster, firstPosts, cancellation);

        var cpuBefore = CostMeter.NodeCpuSeconds(cluster);
        var (_, seconds) = await Load.RunAsync(cluster, order, cancellation);
        return (order.Count / seconds, (CostMeter.NodeCpuSeconds(cluster) - cpuBefore) * 1e6 / order.Count);
    }
}
