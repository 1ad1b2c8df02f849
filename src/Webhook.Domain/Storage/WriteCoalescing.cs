using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// Decides which events and deliveries share a journal record, since the overhead of a record outweighs its contents. Events that
/// arrive during a write share the next record, and deliveries can join them.
/// </summary>
/// <remarks>
/// An unrecorded delivery is repeated after a crash, so it is buffered only briefly, and only if it changes nothing else. Waiting
/// pays even if no event follows: timers fire together on the scheduler's tick, so many subscriptions' deliveries share a commit.
/// </remarks>
public static class WriteCoalescing
{
    /// <summary>The maximum number of buffered deliveries.</summary>
    public const int MaxDeliveries = InFlightAttempts.MaxUnrecorded / 2;

    /// <summary>The maximum number of events in one record.</summary>
    public const int MaxEvents = 64;

    /// <summary>The maximum payload size of one record, unless it contains a single larger event.</summary>
    public const int MaxEventBytes = 64 * 1024;

    /// <summary>Whether deliveries may stay buffered. <paramref name="inFlight"/> must already include them.</summary>
    public static bool MayWait(SubscriptionState ahead, InFlightAttempts inFlight) =>
        !inFlight.IsStopping && inFlight.Unrecorded.Length < MaxDeliveries && ChangesNothingElse(ahead);

    /// <summary>
    /// Accepts or rejects a batch of events, and combines the accepted events and the buffered deliveries into one record. Stops
    /// at an event that needs its own record.
    /// </summary>
    /// <param name="policy">The queue's limits.</param>
    /// <param name="state">The state including pending writes.</param>
    /// <param name="arrived">The events in order of arrival; at least one.</param>
    /// <param name="waiting">The buffered deliveries; null if there are none.</param>
    /// <param name="now">The current time.</param>
    public static BatchDecision Decide(
        DeliveryPolicy policy, SubscriptionState state, IReadOnlyList<SubscriptionCommand> arrived, RecordDeliveries? waiting,
        DateTimeOffset now)
    {
        var delivered =
            waiting is not null
            && ChangesNothingElse(state)
            && SubscriptionRules.Decide(policy, state, waiting, now).Events is [EventsDelivered d]
                ? d
                : null;
        var next = SubscriptionRules.BeginRecord(state);
        next = delivered is null ? next : SubscriptionRules.ApplyAndNotify(next, delivered);
        var accepted = new List<EventAccepted>(arrived.Count);
        var replies = new List<CommandReply>(arrived.Count);
        for (var i = 0; i < arrived.Count; i++)
        {
            var decision = SubscriptionRules.Decide(policy, next, arrived[i], now);
            if (decision.Events is [EventAccepted one])
            {
                next = SubscriptionRules.ApplyAndNotify(next, one);
                accepted.Add(one);
            }
            else if (decision.Events.Count > 0)
            {
                if (i == 0)
                {
                    return new BatchDecision(decision.Events, [decision.Reply!], null, false);
                }

                break;
            }

            replies.Add(decision.Reply!);
        }

        return accepted.Count == 0
            ? new BatchDecision([], replies, null, false)
            : new BatchDecision(
                [delivered is null && accepted is [var only] ? only : new EventsAccepted(delivered, accepted)], replies, next,
                delivered is not null);
    }

    /// <summary>
    /// Whether a delivery would affect only its own event, without ending a retry wait or triggering a notification.
    /// </summary>
    private static bool ChangesNothingElse(SubscriptionState state) =>
        state is { Retry: null, LastError: null, IsStopped: false, Notifications.Outage: null };
}

/// <summary>The records and replies for a batch of incoming events.</summary>
/// <param name="Events">The records to persist; empty if nothing changes.</param>
/// <param name="Replies">
/// One reply for each processed event, sent once the records are durable. Unprocessed events go into the next batch.
/// </param>
/// <param name="After">The state after the record; null if it has not been computed.</param>
/// <param name="RecordsDeliveries">Whether the record includes the buffered deliveries.</param>
public sealed record BatchDecision(
    IReadOnlyList<SubscriptionEvent> Events, IReadOnlyList<CommandReply> Replies, SubscriptionState? After,
    bool RecordsDeliveries);
