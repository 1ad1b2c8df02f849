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
/// Repeats a scenario's load without a pause, and reports each minute. A load starts once the previous one has arrived, so no
/// backlog builds up.
/// </summary>
/// <param name="scenario">Provides the subscriptions and the load.</param>
/// <param name="minuteLength">Shorter in tests.</param>
internal sealed class Sustained(ThroughputScenario scenario, TimeSpan minuteLength) : Scenario
{
    private const string Rate = "deliveries/s";
    private const string Cpu = "node CPU µs/event";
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
        var measuring = MeasureAsync(cluster, settings.Minutes!.Value, cancellation);
        while (!measuring.IsCompleted)
        {
            await Load.RunAsync(cluster, scenario.NextLoad(cluster, settings), cancellation);
        }

        var minutes = await measuring;
        var figures = new Figures();
        foreach (var (index, minute) in minutes.Index())
        {
            figures[$"minute {index + 1}: {Rate}"] = minute[Rate];
        }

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

    private async Task<List<Figures>> MeasureAsync(BenchCluster cluster, int count, CancellationToken cancellation)
    {
        var minutes = new List<Figures>();
        var before = await Totals.ReadAsync(cluster, cancellation);
        using var timer = new PeriodicTimer(minuteLength);
        while (minutes.Count < count && await timer.WaitForNextTickAsync(cancellation))
        {
            var after = await Totals.ReadAsync(cluster, cancellation);
            var delivered = after.Delivered - before.Delivered;
            minutes.Add(new Figures
            {
                [Rate] = delivered / minuteLength.TotalSeconds,
                [Cpu] = (after.CpuSeconds - before.CpuSeconds) * 1e6 / Math.Max(1, delivered),
                ["Overloaded"] = after.Overloaded - before.Overloaded,
                ["windows, % of budget"] = after.WindowsUsed * 100,
            });
            AnsiConsole.MarkupLineInterpolated($"minute {minutes.Count}: {FiguresTable.Line(minutes[^1])}");
            before = after;
        }

        return minutes;
    }

    private sealed record Totals(long Delivered, double CpuSeconds, double Overloaded, double WindowsUsed)
    {
        public static async Task<Totals> ReadAsync(BenchCluster cluster, CancellationToken cancellation)
        {
            var delivered = cluster.Arrivals.Distinct;
            var cpuSeconds = CostMeter.NodeCpuSeconds(cluster);
            var nodes = await Task.WhenAll(cluster.Nodes.Select(node => NodeMetrics.ReadAsync(node, cancellation)));
            return new Totals(delivered, cpuSeconds, nodes.Sum(node => node.Overloaded), nodes.Max(node => node.WindowsUsed));
        }
    }
}
