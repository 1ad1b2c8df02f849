using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Whether an event is accepted, a duplicate, or rejected.</summary>
internal static class AcceptanceRules
{
    private static readonly TimeSpan ShortestRetryAfter = TimeSpan.FromSeconds(1);

    public static Decision Decide(DeliveryPolicy policy, SubscriptionState state, AcceptEvent command, DateTimeOffset now)
    {
        if (!state.IsActive)
        {
            return Turned(command, RejectReason.NoSubscription, state.IsCancelled
                ? "The subscription was cancelled; create it again to accept events."
                : SubscriptionRules.NoSubscription);
        }

        if (state.Notifications.OperatorsSince is { } since && (command.HappenedAt is not { } happenedAt || happenedAt < since))
        {
            return Turned(command, RejectReason.Invalid, command.HappenedAt is null
                ? Ids.CheckSubscriptionId(Ids.Operations)!
                : "It happened before this subscription was created.");
        }

        if (KnownHash(state, command.EventId) is { } known)
        {
            return known == PayloadHash.Of(command.Payload.Span)
                ? new Decision([], new Answer.Of(new Duplicate(command.SubscriptionId, command.EventId)))
                : Turned(
                    command, RejectReason.Conflict,
                    "This event id was accepted before with another payload; give a new event a new id.");
        }

        if (command.Payload.Length > Limits.PayloadBytes)
        {
            return Turned(
                command, RejectReason.TooLarge,
                $"The payload has {command.Payload.Length} bytes; at most {Limits.PayloadBytes} are taken.");
        }

        if (IsFull(policy, state.Held, command.Payload.Length))
        {
            // An event that found no room is new data all the same: the endpoint gets another chance to make some.
            var tryAgain =
                state.IsSuspended && !state.IsPaused
                    ? new[]
                    {
                        new SubscriptionResumed("new data, turned away because the outbox is full", now) { IsNewData = true },
                    }
                    : [];
            return new Decision(tryAgain, new Answer.Of(Full(policy, state, command, now)));
        }

        return new Decision(
            [
                new EventAccepted(command.EventId, now, command.Payload)
                {
                    Number = state.LastNumber + 1,
                    TraceParent = command.TraceParent,
                    NearlyFullOf = NearlyFullRules.ReachedBy(policy, state, command.Payload.Length),
                },
            ],
            new Answer.Of(new Accepted(command.SubscriptionId, command.EventId)));
    }

    /// <summary>Whether the subscription holds or remembers an event with this id.</summary>
    public static bool Knows(SubscriptionState state, string eventId) => KnownHash(state, eventId) is not null;

    /// <summary>Whether one more payload of this size breaks a bound.</summary>
    public static bool IsFull(DeliveryPolicy policy, EventQueue held, int payloadBytes) =>
        held.Count >= policy.EventLimit || held.Bytes + payloadBytes > DeliveryPolicy.HeldBytes;

    /// <summary>
    /// While the endpoint takes events there will be room: about as long as the last delivery is ago, the next one may take. One
    /// that failed none since may only not have had the time: a burst fills a subscription before its first event is delivered.
    /// </summary>
    private static Rejected Full(DeliveryPolicy policy, SubscriptionState state, AcceptEvent command, DateTimeOffset now)
    {
        var holds = $"The subscription holds {state.Held.Count} events of {state.Held.Bytes} bytes, as many as it may";
        if (state.IsPaused)
        {
            return Rejection(command, RejectReason.OutboxFull, $"{holds}, and it is paused. Resume it, or drop some events.");
        }

        var ago = now - state.DeliveredAt <= policy.Interval ? now - state.DeliveredAt : null;
        return ago is not null || state is { FailingSince: null, Held: { Deferred.IsEmpty: true, Parked.IsEmpty: true } }
            ? Rejection(
                command,
                RejectReason.OutboxFull,
                $"{holds}; its endpoint takes events, so hand this one over again."
            ) with
            {
                RetryAfter = ago > ShortestRetryAfter ? ago : ShortestRetryAfter,
            }
            : Rejection(command, RejectReason.OutboxFull, $"{holds}; deliver or drop some first.");
    }

    private static PayloadHash? KnownHash(SubscriptionState state, string eventId) =>
        state.Held.Find(eventId)?.Hash ?? state.Remembered.Find(eventId)?.Hash;

    private static Decision Turned(AcceptEvent command, RejectReason reason, string detail) =>
        new([], new Answer.Of(Rejection(command, reason, detail)));

    private static Rejected Rejection(AcceptEvent command, RejectReason reason, string detail) =>
        new(command.SubscriptionId, command.EventId, reason, null, detail);
}
