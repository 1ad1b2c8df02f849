using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

// The end of the retention period. An expiry writes no journal record: it changes the state, and a snapshot makes that durable.
public sealed partial class SubscriptionMachine
{
    /// <summary>The reactivations that are waiting for a snapshot of the expired state; null if there are none.</summary>
    private List<Reactivation>? _reactivations;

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

    private bool ReactivatesExpired(PutSubscription put, DateTimeOffset now) =>
        Ahead.HasExpired(_policy.Retention, now)
        && SubscriptionRules.Decide(_policy, Ahead, put, now).Events is [SubscriptionRecreated, ..];

    // compat: 0.21
    /// <summary>
    /// Version 0.21.0 ignores <see cref="SubscriptionRecreated.HasExpired"/>, and would deliver the expired events. So the record
    /// waits for a snapshot without them, even if a sweep has already expired them, because its snapshot may have failed.
    /// </summary>
    private void ExpireBeforeReactivation(PutSubscription put, IRequester replyTo, DateTimeOffset now)
    {
        if (!MayExpire)
        {
            replyTo.Reply(TemporaryRejection(put));
            return;
        }

        var (_, discarded) = Expire(now - _policy.Retention, now);
        (_reactivations ??= []).Add(new Reactivation(put, replyTo, discarded));
        _snapshots.RequestSnapshot(Durable);
    }

    private void ContinueReactivations(DateTimeOffset now)
    {
        if (_reactivations is not { } waiting || _snapshots.IsSnapshotRequested)
        {
            return;
        }

        if (InFlight.IsStopping)
        {
            RejectReactivations();
            return;
        }

        _reactivations = null;
        waiting.ForEach(reactivation => Control(reactivation.Command, reactivation, now));
        Drive(now);
    }

    private void RejectReactivations()
    {
        _reactivations?.ForEach(reactivation => reactivation.Reply(TemporaryRejection(reactivation.Command)));
        _reactivations = null;
    }

    /// <summary>Adds the events that have expired to the reply, for the audit log.</summary>
    private sealed record Reactivation(PutSubscription Command, IRequester ReplyTo, string? Discarded) : IRequester
    {
        public void Reply(object message) =>
            ReplyTo.Reply(message is SubscriptionStored stored ? stored with { Discarded = Discarded } : message);
    }
}
