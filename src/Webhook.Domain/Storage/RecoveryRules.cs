using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>Rebuilds a subscription's state from its journal, which may lack records after a failover.</summary>
internal static class RecoveryRules
{
    /// <summary>Applies the record with the number <paramref name="sequence"/>.</summary>
    public static SubscriptionState Apply(SubscriptionState state, SubscriptionEvent record, long sequence)
    {
        if (sequence > state.LastRecord + 1)
        {
            state = state with { LastRecord = sequence - 1 };
        }

        // If the creation record is missing, later records have nothing to apply to.
        return state.Generation == 0 && record is not SubscriptionCreated
            ? SubscriptionRules.BeginRecord(state)
            : SubscriptionRules.Apply(state, record);
    }
}
