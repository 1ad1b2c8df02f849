using System.Collections.Immutable;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// Decides what a restored state remembers of the events whose records a failover has lost. An outbox resends all of them. A
/// delivered or filtered event must then be stored again, since its payload and its history were only in those records. An event
/// that was dropped, erased or discarded must be a duplicate. Every id keeps its hash, because the sender's database may have
/// failed over too, and may now give the same ids to other events.
/// </summary>
internal static class ResendRules
{
    /// <summary>The snapshot to store if the records after <paramref name="highest"/> are lost.</summary>
    public static SubscriptionSnapshot Prepare(SubscriptionSnapshot known, long highest)
    {
        var state = known.State;
        var removed = state.Removals.Select(removal => removal.Payload.EventId).ToHashSet(StringComparer.Ordinal);
        var ids = state.Deduplication.ByAge.Select(e => IsLost(e) ? e with { IsLost = true } : e);
        var restored = state with
        {
            Deduplication = DeduplicationWindow.Restore([.. DiscardedIds(known, highest), .. ids]),
            RestoredNumber = state.LastNumber,
        };

        // The failover has brought back the payloads whose removal it lost.
        var returned = state.Removals.Where(removal => removal.Record > highest).Select(removal => removal.Payload);
        return new SubscriptionSnapshot(restored, [.. known.Discarded.Union(returned).Union(FormerPayloads(known, highest))]);

        bool IsLost(DeduplicationEntry e) =>
            e.PayloadRecord > highest && state.Held.Find(e.EventId) is null && !removed.Contains(e.EventId);
    }

    /// <summary>The state's removals after a drop or an erasure.</summary>
    /// <param name="before">The state with the record's number, but without its effect.</param>
    /// <param name="record">The drop or the erasure.</param>
    public static ImmutableList<Removal> AddRemovals(SubscriptionState before, SubscriptionEvent record) =>
        CurrentRemovals(before).AddRange(RetentionRules.DiscardedBy(before, record)
            .Where(payload => before.Deduplication.Find(payload.EventId) is not null)
            .Select(payload => new Removal(before.LastRecord, payload)));

    /// <summary>The removals without those that precede every id of the window.</summary>
    public static ImmutableList<Removal> CurrentRemovals(SubscriptionState state)
    {
        var removals = state.Removals;
        var first = state.Deduplication.FirstRecord ?? long.MaxValue;
        while (!removals.IsEmpty && removals[0].Record < first)
        {
            removals = removals.RemoveAt(0);
        }

        return removals;
    }

    /// <summary>
    /// What a lost creation has deleted. A removed subscription's records are deleted again even if the removal's own record has
    /// survived, because their deletion came later.
    /// </summary>
    private static IEnumerable<StoredPayload> FormerPayloads(SubscriptionSnapshot known, long highest)
    {
        var state = known.State;
        var former = known.FormerPayloads.Where(payload => state.CreationRecord > highest || payload.IsAllBefore);
        return RemovalRules.IsRemoved(state.Settings) ? former.Append(StoredPayload.AllBefore(state.CreationRecord)) : former;
    }

    /// <summary>The ids that a lost creation has discarded. A lookup by id must not reach the records before it.</summary>
    private static IEnumerable<DeduplicationEntry> DiscardedIds(SubscriptionSnapshot known, long highest)
    {
        var state = known.State;
        if (state.CreationRecord <= highest)
        {
            return [];
        }

        return known.FormerIds.ByAge.Where(e => state.Deduplication.Find(e.EventId) is null)
            .Select(e => e with { PayloadRecord = state.CreationRecord, IsLost = false });
    }
}

/// <summary>The removal of an event by a drop or an erasure.</summary>
/// <param name="Record">The record of the drop or the erasure.</param>
/// <param name="Payload">What was deleted from the journal.</param>
public sealed record Removal(long Record, StoredPayload Payload);
