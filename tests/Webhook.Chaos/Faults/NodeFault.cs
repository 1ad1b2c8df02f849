using Webhook.Chaos.Fleet;

namespace Webhook.Chaos.Faults;

/// <summary>Injects a fault into one node, and checks that the node exits when it should.</summary>
internal sealed class NodeFault(SupervisedNode node, NetworkNamespaces? network, IReadOnlyList<int> databasePorts, bool mayLoseQuorum)
{
    /// <summary>The exit code of a node that was downed.</summary>
    private const int Downed = 3;

    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan DownedExitTimeout = TimeSpan.FromSeconds(40);

    public async Task<StepOutcome> InjectAsync(PlannedFault step, CancellationToken cancellation)
    {
        if (mayLoseQuorum)
        {
            node.ExpectExit();
        }

        await Task.Delay(step.Pause, cancellation);
        try
        {
            return step.Kind switch
            {
                FaultKind.Kill or FaultKind.KillOldest or FaultKind.KillAll or FaultKind.KillMajority => await KillAsync(step.Duration, cancellation),
                FaultKind.Terminate => await TerminateAsync(),
                FaultKind.Freeze => await FreezeAsync(step.Duration, cancellation),
                FaultKind.Cut => await PartitionAsync(network!.CutAsync, network!.JoinAsync, step.Duration, cancellation),
                FaultKind.Isolate => await PartitionAsync(network!.IsolateAsync, network!.RejoinAsync, step.Duration, cancellation),
                FaultKind.NoDatabase => await LoseDatabaseAsync(step.Duration, cancellation),
                _ => throw new ArgumentOutOfRangeException(nameof(step), step.Kind, null),
            };
        }
        finally
        {
            node.Release();
        }
    }

    private async Task<StepOutcome> KillAsync(TimeSpan downtime, CancellationToken cancellation)
    {
        node.Hold();
        var outcome = await KillAsync(violation: null);
        await Task.Delay(downtime, cancellation);
        return outcome;
    }

    private async Task<StepOutcome> TerminateAsync()
    {
        node.Hold();
        node.Process.Terminate();
        if (!await node.ExitsAsync(ShutdownTimeout))
        {
            return await KillAsync($"{node.ContactPoint} did not exit within {ShutdownTimeout.TotalSeconds:0} s of SIGTERM.");
        }

        var code = node.Process.ExitCode;
        return new(
            DateTimeOffset.UtcNow,
            code == 0 || (mayLoseQuorum && code == Downed)
                ? null
                : $"{node.ContactPoint} exited with code {code} after SIGTERM.");
    }

    private async Task<StepOutcome> FreezeAsync(TimeSpan duration, CancellationToken cancellation)
    {
        node.Hold();
        node.Process.Freeze();
        await Task.Delay(duration, cancellation);
        node.Process.Thaw();
        return await node.ExitsAsync(DownedExitTimeout) ? new(DateTimeOffset.UtcNow) : await KillAsync(DidNotExit("freeze"));
    }

    private async Task<StepOutcome> PartitionAsync(Func<int, Task> disconnect, Func<int, Task> reconnect, TimeSpan duration, CancellationToken cancellation)
    {
        // As under a service manager, the node is restarted while it still has no peers.
        node.ExpectExit();
        var since = DateTimeOffset.UtcNow;
        await disconnect(node.Index);
        await Task.Delay(duration, cancellation);
        await reconnect(node.Index);
        return await node.RestartsAsync(since, DownedExitTimeout, cancellation) ? new(DateTimeOffset.UtcNow) : await KillAsync(DidNotExit("partition"));
    }

    private async Task<StepOutcome> LoseDatabaseAsync(TimeSpan duration, CancellationToken cancellation)
    {
        node.ExpectExit();
        var since = DateTimeOffset.UtcNow;
        await network!.SilenceAsync(node.Index, databasePorts);
        await Task.Delay(duration, cancellation);
        var hasStayed = node.HasRunSince(since);
        await network.UnsilenceAsync(node.Index);
        return new(DateTimeOffset.UtcNow, hasStayed ? $"{node.ContactPoint} kept running for {duration.TotalSeconds:0} s without the database." : null);
    }

    private async Task<StepOutcome> KillAsync(string? violation)
    {
        node.Process.Kill();
        await node.ExitsAsync(ShutdownTimeout);
        return new(DateTimeOffset.UtcNow, violation);
    }

    private string DidNotExit(string fault) => $"{node.ContactPoint} did not exit within {DownedExitTimeout.TotalSeconds:0} s after its {fault} ended.";
}
