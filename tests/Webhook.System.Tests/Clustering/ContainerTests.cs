using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

/// <summary>The node is process 1 of its PID namespace, as in a container.</summary>
public sealed class ContainerTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private static readonly string[] Container = [.. Linux.Unshare, "--pid", "--fork", "--mount-proc", "--kill-child"];

    [Fact]
    public async Task Process_1_exits_after_a_long_pause_and_shuts_down_gracefully_on_SIGTERM()
    {
        using var node = new NodeProcess(new NodeSetup
        {
            Launcher = Container,
            Database = await postgres.NewDatabaseAsync(),
            Settings = ["--Webhook:Cluster:Discovery=Database"]
        });
        await node.StartAsync();
        using (var process = await FindProcess1Async(node))
        {
            process.Signal(NodeProcess.SigStop);
            var status = $"/proc/{process.Id}/status";
            await Eventually.TrueAsync(
                async () => (await File.ReadAllTextAsync(status)).Contains("(stopped)", StringComparison.Ordinal),
                "the pause has begun");
            // The length of the pause is what the node reacts to.
            await Task.Delay(TimeSpan.FromSeconds(11));
            process.Signal(NodeProcess.SigCont);
        }

        Assert.Equal(137, await node.ExitedAsync());
        Assert.Contains("paused", node.Output, StringComparison.Ordinal);

        await node.StartAsync();
        using var restarted = await FindProcess1Async(node);
        restarted.Signal(PosixSignal.SIGTERM);
        Assert.Equal(0, await node.ExitedAsync());
    }

    private static async Task<Process> FindProcess1Async(NodeProcess node) => Process.GetProcessById(
        int.Parse(await File.ReadAllTextAsync($"/proc/{node.ProcessId}/task/{node.ProcessId}/children"), CultureInfo.InvariantCulture));
}
