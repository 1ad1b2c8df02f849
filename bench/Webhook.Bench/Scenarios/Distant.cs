using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>Throughput over HTTPS, to endpoints that respond after 100 ms.</summary>
/// <param name="isHostShared">Whether all customers use one host, so that the limit for a host applies.</param>
internal sealed class Distant(bool isHostShared) : ThroughputScenario
{
    private const long Customers = 3_000;
    private const long Events = 60_000;
    private const int InFlight = 4_000;
    private const int WarmUpLoads = 6;

    public override string Name => isHostShared ? "distant-shared" : "distant";

    public override string Description => isHostShared
        ? "Like distant, with all endpoints on one host"
        : "Throughput to 3,000 HTTPS hosts that respond in 100 ms";

    public override IReadOnlyList<string> NodeSettings => [LocalhostByIPv6];

    public override long CountHosts(BenchSettings settings) => isHostShared ? 0 : settings.Subscriptions ?? Customers;

    public override Task SubscribeAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        cluster.SubscribeToAsync(0, settings.Subscriptions ?? Customers, number => UrlOf(cluster, number), 1, cancellation);

    public override SendOrder NextLoad(BenchCluster cluster, BenchSettings settings)
    {
        var events = settings.Events ?? Events;
        return new(cluster.TakeEvents(events), events, settings.Subscriptions ?? Customers, settings.InFlight ?? InFlight);
    }

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await SubscribeAsync(cluster, settings, cancellation);
        for (var load = 0; load < WarmUpLoads; load++)
        {
            await Load.RunAsync(cluster, NextLoad(cluster, settings), cancellation);
        }

        await Load.PlainAsync(cluster, cancellation);
        await Checkpoint.TakeAsync(cluster, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var figures = new Figures();
        var meter = await CostMeter.StartAsync(cluster);
        var order = NextLoad(cluster, settings);
        var rate = order.Count / (await Load.RunAsync(cluster, order, cancellation)).Seconds;
        await meter.ReadAsync(figures, order.Count);
        var plain = await Load.PlainAsync(cluster, cancellation);
        figures["deliveries/s"] = rate;
        figures["plain POSTs/s"] = plain;
        figures["deliveries of plain POSTs"] = rate / plain;
        return figures;
    }

    private string UrlOf(BenchCluster cluster, long number) =>
        isHostShared ? cluster.SecureUrlOf(EndpointPaths.Distant) : cluster.SecureUrlOf(EndpointPaths.Distant, number);
}
