using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Repair;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Reports that this node's write gate has closed, and downs the node if <see cref="EvictionRules.MustDownItself"/>. It has its
/// own loop, because a heartbeat can wait for a silent server for a long time.
/// </summary>
internal sealed partial class HeartbeatWatchdog(
    Func<Task<IReadOnlyDictionary<string, NodeReport>>> askPeers, RepairRounds rounds, ClusterOptions options,
    Database database, PeerTracker tracker, HeartbeatEvidence evidence, TimeProvider clock, ILogger<HeartbeatWatchdog> log)
    : IHealthCheck
{
    private const string KeptForItsMemory =
        "This node stays in the cluster, because its memory may hold the only copy of accepted events. Restore its access to "
            + "the current primary. Stopping the node is safe only if the database has lost nothing.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private volatile Diagnosis? _diagnosis;

    /// <inheritdoc cref="NodeReport.MembersWithoutDatabase"/>
    public IReadOnlyList<string>? MembersWithoutDatabase => CurrentDiagnosis?.Members;

    private Diagnosis? CurrentDiagnosis => _diagnosis is { } latest && IsLastHeartbeat(latest.ConfirmedAt) ? latest : null;

    public static string DescribeMembersWithoutDatabase(IEnumerable<string> members) =>
        $"These members cannot write to the database: {string.Join(", ", members)}. Restore their access. Failing that, stop "
            + "them, so that nodes with access can take over. Stopping them is safe only if the database has lost nothing, "
            + "because their memory may hold the only copy of accepted events.";

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var advice = CurrentDiagnosis?.Advice;
        if (database.WriteGate.IsOpen)
        {
            // A cluster's last member may write without a heartbeat, but no node can join it.
            var keepsOthersOut = advice is not null && options.SeedNodes is not [];
            return Task.FromResult(keepsOthersOut ? HealthCheckResult.Degraded(advice) : HealthCheckResult.Healthy());
        }

        var problem = tracker.ConfirmedAt is null
            ? "Writes have not started, because this node has not written its first heartbeat yet."
            : $"Writes have stopped, because this node cannot write its heartbeat: {database.Reserved.DescribeLatestFailure()}.";
        return Task.FromResult(HealthCheckResult.Unhealthy(advice is null ? problem : $"{problem} {advice}"));
    }

    /// <summary>Call this when the node has joined. Runs until the node is down or has left.</summary>
    public async Task RunAsync(Akka.Cluster.Cluster cluster, CancellationToken stopping)
    {
        var joinedAt = clock.GetTimestamp();
        var hadStopped = false;
        while (!stopping.IsCancellationRequested && !cluster.IsDown())
        {
            var confirmedAt = tracker.ConfirmedAt ?? joinedAt;
            var isFailing = clock.GetElapsedTime(confirmedAt) >= WriteGate.Lease;
            var hasStopped = isFailing && !database.WriteGate.IsOpen;
            if (hasStopped && !hadStopped)
            {
                LogStopped(database.Reserved.DescribeLatestFailure());
            }
            else if (hadStopped && database.WriteGate.IsOpen)
            {
                LogResumed();
            }

            hadStopped = !database.WriteGate.IsOpen && (hadStopped || hasStopped);
            if (isFailing && await MustDownItselfAsync($"{cluster.SelfAddress}", confirmedAt))
            {
                LogLeaving(EvictionRules.DatabaseGracePeriod.TotalSeconds, database.Reserved.DescribeLatestFailure());
                database.WriteGate.Close();
                cluster.Down(cluster.SelfAddress);
                return;
            }

            await cluster.PauseAsync(Interval, clock, stopping);
        }
    }

    private async Task<bool> MustDownItselfAsync(string self, long confirmedAt)
    {
        var peers = await askPeers();
        var outage = Outage.From(
            clock.GetElapsedTime(confirmedAt), database.IsRefusingOlderTimeline, rounds.Status.IsCheckingStates,
            database.WriteGate.WasPassed, evidence.Latest, peers.Values);
        string[] failing = [self, .. peers.Where(peer => peer.Value.HeartbeatsCommittedFor == 0).Select(peer => peer.Key)];
        var advice = outage.MayHoldOnlyCopy ? KeptForItsMemory : null;
        var areAllFailing = failing.Length > peers.Count;
        _diagnosis = new Diagnosis(confirmedAt, failing, areAllFailing ? DescribeMembersWithoutDatabase(failing) : advice);
        // A heartbeat may have committed while the peers were being asked.
        return EvictionRules.MustDownItself(outage) && IsLastHeartbeat(confirmedAt);
    }

    private bool IsLastHeartbeat(long confirmedAt) => tracker.ConfirmedAt is not { } last || last == confirmedAt;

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

    private sealed record Diagnosis(long ConfirmedAt, string[] Members, string? Advice);
}
