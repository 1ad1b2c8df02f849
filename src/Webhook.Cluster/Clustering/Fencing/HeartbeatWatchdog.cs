using Akka.Cluster;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Reports that this node's write gate has closed, and downs the node if <see cref="EvictionRules.MustDownItself"/>. It has its
/// own loop, because a heartbeat can wait for a silent server for a long time.
/// </summary>
internal sealed partial class HeartbeatWatchdog(
    Func<Task<IReadOnlyList<NodeReport>>> askPeers, Database database, PeerTracker tracker, TimeProvider clock,
    ILogger<HeartbeatWatchdog> log) : IHealthCheck
{
    private const string KeptForItsMemory =
        "This node stays in the cluster, because its memory may hold the only copy of accepted events. Restore its connection "
            + "to the current primary, and don't restart it.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private volatile bool _isKeptForItsMemory;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        if (database.WriteGate.IsOpen)
        {
            return Task.FromResult(HealthCheckResult.Healthy());
        }

        var problem = tracker.ConfirmedAt is null
            ? "Writes have not started, because this node has not written its first heartbeat yet."
            : $"Writes have stopped, because this node cannot write its heartbeat: {database.Reserved.DescribeLatestFailure()}.";
        return Task.FromResult(HealthCheckResult.Unhealthy(_isKeptForItsMemory ? $"{problem} {KeptForItsMemory}" : problem));
    }

    /// <summary>Call this when the node has joined. Runs until the node is down or has left.</summary>
    public async Task RunAsync(Akka.Cluster.Cluster cluster, CancellationToken stopping)
    {
        var joinedAt = clock.GetTimestamp();
        var hadStopped = false;
        while (!stopping.IsCancellationRequested
            && cluster is { IsTerminated: false, SelfMember.Status: not (MemberStatus.Down or MemberStatus.Removed) })
        {
            var confirmedAt = tracker.ConfirmedAt ?? joinedAt;
            var hasStopped = !database.WriteGate.IsOpen && clock.GetElapsedTime(confirmedAt) >= WriteGate.Lease;
            if (hasStopped && !hadStopped)
            {
                LogStopped(database.Reserved.DescribeLatestFailure());
            }
            else if (hadStopped && database.WriteGate.IsOpen)
            {
                _isKeptForItsMemory = false;
                LogResumed();
            }

            hadStopped = !database.WriteGate.IsOpen && (hadStopped || hasStopped);
            if (hasStopped && await MustDownItselfAsync(confirmedAt))
            {
                LogLeaving(EvictionRules.DatabaseGracePeriod.TotalSeconds, database.Reserved.DescribeLatestFailure());
                database.WriteGate.Close();
                cluster.Down(cluster.SelfAddress);
                return;
            }

            await Task.WhenAny(Task.Delay(Interval, clock, stopping), cluster.System.WhenTerminated);
        }
    }

    private async Task<bool> MustDownItselfAsync(long confirmedAt)
    {
        var peers = await askPeers();
        var outage = Outage.From(clock.GetElapsedTime(confirmedAt), database.IsRefusingOlderTimeline, peers);
        _isKeptForItsMemory = outage.RefusesOlderTimeline || outage.HasPeerFoundLoss;
        // A heartbeat may have committed while the peers were being asked.
        return EvictionRules.MustDownItself(outage) && (tracker.ConfirmedAt ?? confirmedAt) == confirmedAt;
    }

    [LoggerMessage(
        LogLevel.Error,
        "Writes have stopped, because this node cannot write its heartbeat: {Fault}. Its subscriptions accept no events until a "
            + "heartbeat commits."
    )]
    private partial void LogStopped(string fault);

    [LoggerMessage(LogLevel.Information, "Writes have resumed")]
    private partial void LogResumed();

    [LoggerMessage(
        LogLevel.Error,
        "This node has been unable to use the database for {Seconds} s, while another member could: {Fault}. Shutting down, so "
            + "that the other members take over its subscriptions."
    )]
    private partial void LogLeaving(double seconds, string fault);
}
