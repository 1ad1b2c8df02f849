using System.Diagnostics;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Scenarios;

/// <summary>An endpoint that was away comes back: everything held goes out.</summary>
/// <param name="name">As the command line takes it.</param>
/// <param name="description">What it shows.</param>
/// <param name="subscriptions">How many wait.</param>
/// <param name="events">How many events they hold together.</param>
/// <param name="interval">From a failure to its retry; all must have failed before the first is due.</param>
internal sealed class Outage(string name, string description, long subscriptions, long events, TimeSpan interval) : Scenario
{
    private const int InFlight = 2_000;
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    public override string Name => name;

    public override string Description => description;

    // Quick retries would end the outage before the interval, from which the lateness counts.
    public override IReadOnlyList<string> NodeSettings =>
        [$"--Webhook:Delivery:Interval={interval:c}", "--Webhook:Delivery:QuickRetries=false"];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var customers = settings.Subscriptions ?? subscriptions;
        await JournalSeed.RegisterAsync(cluster, customers, EndpointPaths.Gated, cancellation);
        cluster.Arrivals.IsOpen = true;
        await Load.RunAsync(cluster, new SendOrder(cluster.TakeEvents(customers), customers, customers, InFlight), cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var plainBefore = await Load.PlainAsync(cluster, cancellation);
        cluster.Arrivals.IsOpen = false;
        var (arrivedBefore, failedBefore) = (cluster.Arrivals.Distinct, cluster.Failures.Distinct);
        var customers = settings.Subscriptions ?? subscriptions;
        var count = Math.Max(customers, settings.Events ?? events);
        var order = new SendOrder(cluster.TakeEvents(count), count, customers, InFlight);
        var repeatedBefore = cluster.Failures.Again;
        var cpuBefore = CostMeter.NodeCpuSeconds(cluster);
        var sent = await Load.SendAsync(cluster, order, cancellation);
        await Eventually.TrueAsync(
            () => cluster.Failures.Distinct - failedBefore >= customers, () => "all subscriptions fail once", Longest,
            cancellation);
        var cpuSeconds = CostMeter.NodeCpuSeconds(cluster) - cpuBefore;
        var failedPosts = (cluster.Failures.Distinct - failedBefore) + (cluster.Failures.Again - repeatedBefore);
        if (Stopwatch.GetElapsedTime(sent.Begin) > interval)
        {
            throw new InvalidOperationException("The first retries were due before all subscriptions waited; give fewer --events.");
        }

        cluster.Arrivals.IsOpen = true;
        await Eventually.TrueAsync(() => cluster.Arrivals.Distinct - arrivedBefore == order.Count, () => "all events arrive", Longest, cancellation);
        var figures = await FiguresOfAsync(cluster, order, plainBefore, cancellation);
        figures["while failing: POSTs/event"] = (double)failedPosts / order.Count;
        figures["while failing: node CPU µs/event"] = cpuSeconds * 1e6 / order.Count;
        return figures;
    }

    private async Task<Figures> FiguresOfAsync(BenchCluster cluster, SendOrder order, double plainBefore, CancellationToken cancellation)
    {
        var arrivals = order.Numbers.Select(cluster.Arrivals.At).ToList();
        var seconds = Stopwatch.GetElapsedTime(arrivals.Min(), arrivals.Max()).TotalSeconds;
        // The POST that failed carried the event that is tried again first.
        var lateness = Load.Lateness(cluster, order, interval);
        var plain = (plainBefore + await Load.PlainAsync(cluster, cancellation)) / 2;
        return new Figures
        {
            ["subscriptions that waited"] = order.Subscriptions,
            ["s from first to last arrival"] = seconds,
            ["deliveries/s"] = order.Count / seconds,
            ["plain POSTs/s"] = plain,
            ["deliveries of plain POSTs"] = order.Count / seconds / plain,
            ["retry after due, p50 s"] = Quantiles.Of(lateness, 0.5),
            ["retry after due, p99 s"] = Quantiles.Of(lateness, 0.99),
            ["retry after due, most s"] = Quantiles.Of(lateness, 1),
        };
    }
}
