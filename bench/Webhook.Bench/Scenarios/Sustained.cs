using System.Diagnostics;
using Spectre.Console;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Report;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>A scenario that sends as fast as it can, and can therefore be <see cref="Sustained"/>.</summary>
internal abstract class ThroughputScenario : Scenario
{
    public abstract Task SubscribeAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation);

    public abstract SendOrder NextLoad(BenchCluster cluster, BenchSettings settings);
}

/// <summary>
/// Restarts the nodes, repeats a scenario's load without a pause, and reports each minute since the start of their processes. A
/// load starts once the previous load has arrived, so no backlog builds up.
/// </summary>
/// <param name="scenario">Provides the subscriptions and the load.</param>
/// <param name="minuteLength">Shorter in tests.</param>
internal sealed class Sustained(ThroughputScenario scenario, TimeSpan minuteLength) : Scenario
{
    private const string Deliveries = "deliveries";
    private const string Rate = "deliveries/s";
    private const string Cpu = "node CPU µs/event";
    private const int EarlyMinutes = 2;
    private const int LateMinutes = 4;

    public override string Name => scenario.Name;

    public override string Description => scenario.Description;

    public override IReadOnlyList<string> NodeSettings => scenario.NodeSettings;

    public override TimeSpan DatabaseLate => scenario.DatabaseLate;

    public override long CountHosts(BenchSettings settings) => scenario.CountHosts(settings);

    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        scenario.SubscribeAsync(cluster, settings, cancellation);

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        // Creating the subscriptions has warmed the nodes up.
        var (begin, readySeconds) = await cluster.RestartNodesAsync([], cancellation);
        var measuring = MeasureAsync(cluster, begin, settings.Minutes!.Value, cancellation);

        // A plain request keeps the time that a sender takes to start and connect out of the first delivery.
        var first = new SendOrder(cluster.TakeEvents(1), 1, 1, 1) { Transport = Transport.HttpSingle };
        await Load.RunAsync(cluster, first, cancellation);
        cluster.RestartSender();
        do
        {
            await Load.RunAsync(cluster, scenario.NextLoad(cluster, settings), cancellation);
        }
        while (!measuring.IsCompleted);

        var minutes = await measuring;
        var figures = new Figures
        {
            ["ready after, s"] = readySeconds,
            ["first delivery after, s"] = Stopwatch.GetElapsedTime(begin, cluster.Arrivals.At(first.First)).TotalSeconds,
        };
        foreach (var (index, minute) in minutes.Index())
        {
            foreach (var (name, value) in minute.Values)
            {
                figures[$"minute {index + 1}: {name}"] = value;
            }
        }

        var early = minutes.Take(EarlyMinutes).ToList();
        figures[$"minutes 1 to {early.Count}: {Deliveries}"] = early.Sum(minute => minute[Deliveries]);
        var late = minutes.TakeLast(LateMinutes).ToList();
        var period = $"minutes {minutes.Count - late.Count + 1} to {minutes.Count}";
        figures[$"{period}: {Rate}"] = late.Average(minute => minute[Rate]);
        figures[$"{period}: {Cpu}"] = late.Average(minute => minute[Cpu]);
        figures["peak MiB, nodes"] = CostMeter.Costs(cluster)["nodes"].PeakBytes / 1048576.0;
        // The first call warms up the reference.
        await Load.PlainAsync(cluster, cancellation);
        figures["plain POSTs/s"] = await Load.PlainAsync(cluster, cancellation);
        return figures;
    }

    private async Task<List<Figures>> MeasureAsync(BenchCluster cluster, long begin, int count, CancellationToken cancellation)
    {
        var minutes = new List<Figures>();
        // The counters of a new process start at zero.
        var before = new Totals(begin, cluster.Arrivals.Distinct, CpuSeconds: 0, Nodes: []);
        while (minutes.Count < count)
        {
            var remaining = ((minutes.Count + 1) * minuteLength) - Stopwatch.GetElapsedTime(begin);
            await Task.Delay(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero, cancellation);
            var after = await Totals.ReadAsync(cluster, cancellation);
            var delivered = after.Delivered - before.Delivered;
            minutes.Add(new Figures
            {
                [Deliveries] = delivered,
                [Rate] = delivered / Stopwatch.GetElapsedTime(before.At, after.At).TotalSeconds,
                [Cpu] = (after.CpuSeconds - before.CpuSeconds) * 1e6 / Math.Max(1, delivered),
                ["JIT ms"] = after.IncreaseSince(before, node => node.JitSeconds) * 1_000,
                ["Overloaded"] = after.IncreaseSince(before, node => node.Overloaded),
                ["failed attempts"] = after.IncreaseSince(before, node => node.FailedAttempts),
                ["windows, % of budget"] = after.Nodes.Max(node => node.WindowsUsed) * 100,
            });
            AnsiConsole.MarkupLineInterpolated($"minute {minutes.Count}: {FiguresTable.Line(minutes[^1])}");
            before = after;
        }

        return minutes;
    }

    private sealed record Totals(long At, long Delivered, double CpuSeconds, NodeMetrics[] Nodes)
    {
        public static async Task<Totals> ReadAsync(BenchCluster cluster, CancellationToken cancellation)
        {
            var at = Stopwatch.GetTimestamp();
            var delivered = cluster.Arrivals.Distinct;
            var cpuSeconds = CostMeter.NodeCpuSeconds(cluster);
            var nodes = await Task.WhenAll(cluster.Nodes.Select(node => NodeMetrics.ReadAsync(node, cancellation)));
            return new Totals(at, delivered, cpuSeconds, nodes);
        }

        public double IncreaseSince(Totals before, Func<NodeMetrics, double> counter) =>
            Nodes.Sum(counter) - before.Nodes.Sum(counter);
    }
}
