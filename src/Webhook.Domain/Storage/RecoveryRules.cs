using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>Rebuilds a subscription's state from its journal, which may lack records after a failover.</summary>
internal static class RecoveryRules
{
    // Both limits are well within the deduplication window, so that an event that was not lost is a duplicate.
    private const int ResendCount = 500;
    private static readonly TimeSpan ResendAge = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The events to send again if a subscription stopped with an unverified state and now runs on another node. That node may
    /// have written records of its own, so the state cannot be restored.
    /// </summary>
    public static IEnumerable<AcceptEvent> EventsToResend(string id, SubscriptionState state, DateTimeOffset stoppedAt) =>
        state.Held.Queued.Values.Concat(state.Held.Parked.Values)
            .Where(e => state.LastNumber - e.Number < ResendCount || stoppedAt - e.AcceptedAt <= ResendAge)
            .OrderBy(e => e.Number)
            .Select(e => new AcceptEvent(id, e.EventId, e.Payload)
            {
                TraceParent = e.TraceParent,
                HappenedAt = state.Notifications.OperatorsSince is null ? null : e.AcceptedAt,
            });

    /// <summary>Applies the record with the number <paramref name="sequence"/>.</summary>
    public static SubscriptionState Apply(SubscriptionState state, SubscriptionEvent record, long sequence)
    {
        if (sequence > state.Sequence + 1)
        {
            state = state with { Sequence = sequence - 1 };
        }

        // If the creation record is missing, later records have nothing to apply to.
        return state.Generation == 0 && record is not SubscriptionCreated
            ? SubscriptionRules.BeginRecord(state)
            : SubscriptionRules.Apply(state, record);
    }
}
