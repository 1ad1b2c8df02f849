using Webhook.Cluster.Repair;
using Webhook.Cluster.Sweeps;

namespace Webhook.Cluster.Clustering;

/// <summary>Asks all members about each loss that this node has found, until they have finished, and logs the result.</summary>
internal sealed partial class LossAssessor(
    DatabaseLosses losses, RepairRounds rounds, HeartbeatEvidence evidence, ClusterReports reports, TimeProvider clock,
    ILogger<LossAssessor> log) : SweepService(Interval, clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>How long a repair may take before it is logged as incomplete. The alert waits as long.</summary>
    private static readonly TimeSpan StuckAfter = TimeSpan.FromMinutes(2);

    /// <summary>This node's latest heartbeat at some time after the round began.</summary>
    private (int Round, ConfirmedHeartbeat? Heartbeat) _reference;

    /// <summary>The timestamp since which a repair has been unfinished; null if none is.</summary>
    private long? _openSince;

    private bool _hasLoggedStuck;

    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var open = losses.Results.Where(loss => !loss.IsFinal).ToList();
        if (open.Count == 0)
        {
            _openSince = null;
            _hasLoggedStuck = false;
            return;
        }

        if (_reference.Round == rounds.Current && _reference.Heartbeat is { } reference)
        {
            var members = await reports.AskMembersAsync(cancellationToken);
            open.ForEach(loss => Update(loss, LossRules.Assess(loss, reference, members)));
        }
        else
        {
            _reference = (rounds.Current, evidence.Latest);
        }

        _openSince ??= Clock.GetTimestamp();
        var isOverdue = Clock.GetElapsedTime(_openSince.Value) >= StuckAfter;
        if (isOverdue && !_hasLoggedStuck && losses.Results is [.., { IsFinal: false } stuck])
        {
            _hasLoggedStuck = true;
            Log(stuck);
        }
    }

    private void Update(LossResult former, LossResult result)
    {
        losses.Update(former, result);
        if (result.IsFinal)
        {
            Log(result);
        }
    }

    private void Log(LossResult loss)
    {
        var since = DatabaseLosses.Format(loss.Since);
        var until = DatabaseLosses.Format(loss.Until);
        var explanation = LossRules.Explain(loss);
        if (loss.Missing == Missing.Nothing)
        {
            LogRepaired(since, until, explanation);
        }
        else
        {
            LogIncomplete(since, until, explanation);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to ask the members about the database's loss; will retry: {Fault}")]
    protected override partial void LogFailure(string fault);

    [LoggerMessage(LogLevel.Warning, "The database's loss from {Since} to {Until} is repaired. {Explanation}")]
    private partial void LogRepaired(string since, string until, string explanation);

    [LoggerMessage(LogLevel.Error, "The database's loss from {Since} to {Until} is incomplete. {Explanation}")]
    private partial void LogIncomplete(string since, string until, string explanation);
}
