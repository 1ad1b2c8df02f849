using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>
/// Decides what becomes of a state in memory whose latest records a database failover may have lost. The state is restored only
/// onto its own history, because its snapshot would hide the records of any other writer.
/// </summary>
internal static class RepairRules
{
    // Both limits are well within the deduplication window, so that an event that was not lost is a duplicate.
    private const int ResendCount = 500;
    private static readonly TimeSpan ResendAge = TimeSpan.FromMinutes(5);

    /// <summary>Compares a state in memory with the database.</summary>
    /// <param name="sequence">The number of the state's last record.</param>
    /// <param name="lineage">The records that the state was built from.</param>
    /// <param name="stored">What the database has.</param>
    /// <param name="otherOwnerAt">
    /// The last record of an incarnation that is already running without the state, as on another node; otherwise null.
    /// </param>
    public static RepairDecision Decide(long sequence, Lineage lineage, StoredJournal stored, long? otherOwnerAt)
    {
        var shared = stored.Closest?.Record ?? 0;
        var isInLineage = stored.Closest is not { } closest || lineage.Contains(closest);
        // The actor was stopped during its restore, or the commit's reply was lost. It has yet to recover the restored state.
        var isEarlierRestore = !isInLineage && stored.IsOwnRestore && otherOwnerAt is null;
        var isOwnHistory = isInLineage || isEarlierRestore;
        var hasState = isOwnHistory && shared == sequence;
        var hasOnlyOwnRecords = isOwnHistory && stored.LastRecord == shared && stored.LastSnapshot <= sequence;
        var repair = otherOwnerAt switch
        {
            null when isEarlierRestore && hasOnlyOwnRecords => RepairAction.Restore,
            null when hasState => RepairAction.None,
            null when hasOnlyOwnRecords => RepairAction.Restore,
            // An owner that is behind has missed a late write. A resent event makes it write, fail and recover again.
            { } owner when hasState && owner >= sequence => RepairAction.None,
            _ => RepairAction.Resend,
        };
        return new RepairDecision(repair, stored.LastRecord);
    }

    /// <summary>Whether a running incarnation has found that another writer continued its journal.</summary>
    /// <param name="decision">The decision about the incarnation's own state.</param>
    /// <param name="ahead">The incarnation's state now, including its pending writes.</param>
    public static bool IsOvertaken(RepairDecision decision, SubscriptionState ahead) =>
        decision.Action == RepairAction.Resend || decision.LastRecord > ahead.LastRecord;

    /// <summary>The queued and parked events of a state that cannot be restored, oldest first, as far as the limits go.</summary>
    public static IEnumerable<QueuedEvent> EventsToResend(SubscriptionState state, DateTimeOffset stoppedAt) =>
        state.Held.Queued.Values.Concat(state.Held.Parked.Values)
            .Where(e => state.LastNumber - e.Number < ResendCount || stoppedAt - e.AcceptedAt <= ResendAge)
            .OrderBy(e => e.Number);

    /// <summary>Reduces a state to the events to resend that <paramref name="recovered"/> lacks, which frees memory.</summary>
    public static SubscriptionState WithOnlyLostEvents(
        SubscriptionState state, DateTimeOffset stoppedAt, SubscriptionState recovered) =>
        state with
        {
            Held = EventsToResend(state, stoppedAt)
                .Where(e => !AcceptanceRules.IsKnown(recovered, e.EventId))
                .Aggregate(EventQueue.None, (held, e) => held.Enqueue(e with { Deferral = null, Reason = null })),
        };

    /// <summary>Why the events of a state must be discarded instead of resent; null if they can be resent.</summary>
    /// <param name="state">The state in memory.</param>
    /// <param name="current">The subscription as its running incarnation sees it; null if it does not exist.</param>
    public static string? ReasonToDiscard(SubscriptionState state, SubscriptionView? current) => current switch
    {
        null => "the subscription is missing",
        // Another generation may belong to another customer.
        _ when current.Generation != state.Generation => "the subscription is in another generation",
        { Phase: Phase.Cancelled } => "the subscription is cancelled",
        _ => null,
    };

    public static AcceptEvent CreateResend(string id, SubscriptionState state, QueuedEvent lost) =>
        new(id, lost.EventId, lost.Payload)
        {
            TraceParent = lost.TraceParent,
            HappenedAt = state.Notifications.OperatorsSince is null ? null : lost.AcceptedAt,
            IsResend = true,
        };
}

/// <summary>What to do with a state in memory.</summary>
public enum RepairAction
{
    /// <summary>The database has the state, so the copy in memory can be discarded.</summary>
    None,

    /// <summary>The database has only an earlier part of the state's history, so the state is written as a snapshot.</summary>
    Restore,

    /// <summary>The subscription has continued without the state, so the state's events are sent to it again.</summary>
    Resend,
}

/// <summary>The result of comparing a state in memory with the database.</summary>
/// <param name="Action">What to do with the state.</param>
/// <param name="LastRecord">The number of the journal's last record at the time of the comparison.</param>
public sealed record RepairDecision(RepairAction Action, long LastRecord);

/// <summary>What the database has of a subscription, seen from a state in memory.</summary>
/// <param name="Closest">The last record whose number is not beyond the state's; null if there is none.</param>
/// <param name="LastRecord">The number of the journal's last record; 0 if there is none.</param>
/// <param name="LastSnapshot">The record number of the latest snapshot; 0 if there is none.</param>
public sealed record StoredJournal(StoredRecord? Closest, long LastRecord, long LastSnapshot)
{
    /// <summary>Whether this node wrote <see cref="Closest"/> when it restored the subscription.</summary>
    public bool IsOwnRestore { get; init; }
}
