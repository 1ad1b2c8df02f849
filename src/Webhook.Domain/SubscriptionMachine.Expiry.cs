using Webhook.Domain.Commands;

namespace Webhook.Domain;

// The end of the retention period. An expiry writes no journal record: it changes the state, and a snapshot makes that durable.
public sealed partial class SubscriptionMachine
{
    /// <summary>A pending change, such as a reactivation, was decided on the state as it is. Events are unaffected.</summary>
    private bool MayExpire => Ahead.ControlVersion == Durable.ControlVersion;

    private void DeleteExpired(DeleteExpired command, IRequester replyTo, DateTimeOffset now)
    {
        var (isChanged, discarded) = MayExpire ? Expire(command.EndedBefore, now) : default;
        _snapshots.DeleteExpired(
            replyTo, new ExpiredDeleted(_id) { Discarded = discarded }, command.EndedBefore, Durable, isChanged);
    }

    /// <summary>Removes expired data from the state. Also returns the <see cref="DiscardedEvents"/>, if there are any.</summary>
    private (bool IsChanged, string? Discarded) Expire(DateTimeOffset endedBefore, DateTimeOffset now)
    {
        var remaining = RetentionRules.Expire(Durable, endedBefore, now);
        if (ReferenceEquals(remaining, Durable))
        {
            return default;
        }

        var discarded = remaining.Held.Count < Durable.Held.Count ? DiscardedEvents.DescribeAll(Durable.Held) : null;
        Durable = remaining;
        _writes.UpdateStates(state => RetentionRules.Expire(state, endedBefore, now));
        _list.Report(Durable, now, always: true);
        return (true, discarded);
    }
}
