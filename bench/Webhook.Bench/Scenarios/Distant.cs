using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>Pairs of equal loads by HTTPS, to endpoints that answer at once and after 100 ms: the second rate as a part of the first.</summary>
internal sealed class Distant : ThroughputScenario
{
    private const long Customers = 3_000;
    private const long Events = 60_000;
    private const int InFlight = 4_000;
    private const int WarmUpLoads = 3;

    public override string Name => "distant";

    public override string Description => "Throughput to 3,000 HTTPS endpoints that respond in 100 ms";

    public override IReadOnlyList<string> NodeSettings => [LocalhostByIPv6];

    public override Task SubscribeAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        SubscribeAsync(cluster, settings, EndpointPaths.Distant, cancellation);

    public override SendOrder NextLoad(BenchCluster cluster, BenchSettings settings)
    {
        var events = settings.Events ?? Events;
        return new(cluster.TakeEvents(events), events, settings.Subscriptions ?? Customers, settings.InFlight ?? InFlight);
    }

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        for (var load = 0; load < WarmUpLoads; load++)
        {
            await RunAsync(cluster, settings, cancellation);
        }
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var near = await RateAsync(cluster, settings, EndpointPaths.Well, cancellation);
        var distant = await RateAsync(cluster, settings, EndpointPaths.Distant, cancellation);
        return new Figures
        {
            ["deliveries/s, answers at once"] = near,
            ["deliveries/s, answers after 100 ms"] = distant,
            ["answers after 100 ms of at once"] = distant / near,
        };
    }

    private static Task SubscribeAsync(
        BenchCluster cluster, BenchSettings settings, string path, CancellationToken cancellation) =>
        cluster.SubscribeToAsync(0, settings.Subscriptions ?? Customers, cluster.SecureUrlOf(path), 1, cancellation);

    private async Task<double> RateAsync(
        BenchCluster cluster, BenchSettings settings, string path, CancellationToken cancellation)
    {
        await SubscribeAsync(cluster, settings, path, cancellation);
        var order = NextLoad(cluster, settings);
        return order.Count / (await Load.RunAsync(cluster, order, cancellation)).Seconds;
    }
}
