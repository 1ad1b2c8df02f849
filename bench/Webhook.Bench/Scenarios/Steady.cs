using System.Globalization;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>Evenly spaced events at fixed rates. Below saturation, few events share a batch, so each event costs more.</summary>
internal sealed class Steady : Scenario
{
    private const long Subscriptions = 1_000;
    private const long WarmUpEvents = 20_000;
    private const int WarmUpInFlight = 64;
    private const int WarmUpRate = 500;
    private const int WarmUpLoads = 2;
    private const double MaxWarmUpSeconds = 6;

    /// <summary>Long enough for the last deliveries to be recorded.</summary>
    private static readonly TimeSpan RecordingDelay = TimeSpan.FromMilliseconds(150);

    public override string Name => "steady";

    public override string Description => "Latency and cost at fixed rates, for 1,000 subscriptions";

    public override IReadOnlyList<string> NodeSettings => [OneHostForAll];

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        if (settings.Grown is null)
        {
            await cluster.SubscribeAsync(0, settings.Subscriptions ?? Subscriptions, EndpointPaths.Well, 1, cancellation);
        }

        var fastEvents = settings.Events ?? WarmUpEvents;
        var pacedEvents = (long)(WarmUpRate * Math.Min(settings.Seconds, MaxWarmUpSeconds));
        for (var load = 0; load < WarmUpLoads * settings.Nodes; load++)
        {
            foreach (var transport in settings.Transports)
            {
                // The fast load fills the heap. The paced load runs the code for single events, and leaves time for the JIT.
                await Load.RunAsync(cluster, Order(cluster, settings, transport, fastEvents, rate: 0), cancellation);
                await Load.RunAsync(cluster, Order(cluster, settings, transport, pacedEvents, WarmUpRate), cancellation);
            }
        }

        await Checkpoint.TakeAsync(cluster, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var figures = new Figures();
        // The lowest rate is the most sensitive to any remaining JIT work, so it runs last.
        foreach (var rate in settings.Rates.OrderDescending())
        {
            foreach (var transport in settings.Transports)
            {
                var order = Order(cluster, settings, transport, (long)(rate * settings.Seconds), rate);
                foreach (var (name, value) in (await MeasureAsync(cluster, order, cancellation)).Values)
                {
                    figures[string.Create(CultureInfo.InvariantCulture, $"{rate}/s {transport}: {name}")] = value;
                }
            }
        }

        return figures;
    }

    private static async Task<Figures> MeasureAsync(BenchCluster cluster, SendOrder order, CancellationToken cancellation)
    {
        // Reading the metrics costs CPU time, so they are read outside the period whose CPU time counts.
        var metricsBefore = await ReadMetricsAsync(cluster, cancellation);
        var workBefore = await CostMeter.WorkAsync(cluster);
        var costsBefore = CostMeter.Costs(cluster);
        var (sent, _) = await Load.RunAsync(cluster, order, cancellation);
        await Task.Delay(RecordingDelay, cancellation);
        var costs = CostMeter.Costs(cluster);
        var work = await CostMeter.WorkAsync(cluster);
        var metrics = await ReadMetricsAsync(cluster, cancellation);

        var posts = Load.Latencies(cluster.Arrivals, order, sent);
        var receipts = Load.Latencies(cluster.Receipts, order, sent);
        var figures = new Figures
        {
            ["POST p50 ms"] = Quantiles.Of(posts, 0.5),
            ["POST p99 ms"] = Quantiles.Of(posts, 0.99),
            ["POST max ms"] = Quantiles.Of(posts, 1),
            ["receipt p50 ms"] = Quantiles.Of(receipts, 0.5),
            ["receipt p99 ms"] = Quantiles.Of(receipts, 0.99),
            ["node CPU µs/event"] = CpuPerEvent("nodes"),
        };
        if (costs.ContainsKey("database"))
        {
            figures["database CPU µs/event"] = CpuPerEvent("database");
        }

        if (work is not null && workBefore is not null)
        {
            figures["commits/event"] = (double)(work.Commits - workBefore.Commits) / order.Count;
            figures["WAL bytes/event"] = (double)(work.LogBytes - workBefore.LogBytes) / order.Count;
            figures["stored bytes/event"] = (double)(work.KeptBytes - workBefore.KeptBytes) / order.Count;
        }

        figures["allocated KB/event"] = Increase("dotnet_gc_heap_total_allocated_bytes_total") / 1_000 / order.Count;
        figures["GC pauses"] = Increase("dotnet_gc_collections_total");
        figures["GC pauses, total ms"] = Increase("dotnet_gc_pause_time_seconds_total") * 1_000;
        figures["JIT ms"] = Increase("dotnet_jit_compilation_time_seconds_total") * 1_000;
        figures["largest node, MiB"] = cluster.Nodes.Max(node => node.ResidentBytes) / 1048576.0;
        return figures;

        double CpuPerEvent(string name) => (costs[name].CpuSeconds - costsBefore[name].CpuSeconds) * 1_000_000 / order.Count;

        double Increase(string metric) => metrics.Sum(node => node.Sum(metric)) - metricsBefore.Sum(node => node.Sum(metric));
    }

    private static Task<NodeMetrics[]> ReadMetricsAsync(BenchCluster cluster, CancellationToken cancellation) =>
        Task.WhenAll(cluster.Nodes.Select(node => NodeMetrics.ReadAsync(node, cancellation)));

    private static SendOrder Order(BenchCluster cluster, BenchSettings settings, Transport transport, long events, int rate) =>
        new(cluster.TakeEvents(events), events, settings.Subscriptions ?? Subscriptions, WarmUpInFlight, rate)
        {
            Transport = transport,
        };
}
