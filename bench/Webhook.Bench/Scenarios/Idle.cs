using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;

namespace Webhook.Bench.Scenarios;

/// <summary>The CPU time of a node and a connected sender while no events are sent.</summary>
internal sealed class Idle : Scenario
{
    private static readonly TimeSpan RoundTime = TimeSpan.FromSeconds(20);

    /// <summary>The JIT keeps optimizing periodic code for a while after startup.</summary>
    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(60);

    public override string Name => "idle";

    public override string Description => "The cost of an idle node with a connected sender";

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(0, 1, EndpointPaths.Well, 1, cancellation);
        await Load.RunAsync(cluster, new SendOrder(cluster.TakeEvents(1), 1, 1, 1), cancellation);
        await Task.Delay(WarmUpTime, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var (node, sender) = (CpuSeconds(cluster.Nodes[0].ProcessId), CpuSeconds(cluster.Sender.Id));
        await Task.Delay(RoundTime, cancellation);
        return new Figures
        {
            ["% of a core, node"] = (CpuSeconds(cluster.Nodes[0].ProcessId) - node) / RoundTime.TotalSeconds * 100,
            ["% of a core, sender"] = (CpuSeconds(cluster.Sender.Id) - sender) / RoundTime.TotalSeconds * 100,
        };
    }

    private static double CpuSeconds(int processId) => ProcessCost.Of(processId).CpuSeconds;
}
