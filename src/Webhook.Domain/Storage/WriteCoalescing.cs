using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>
/// What shares a record, since a record costs more than all that it says. Events that come in while another record is being
/// written share the next one. Successes share a record with each other and with the next event. What is not recorded is POSTed
/// twice after a crash. So a success waits only briefly, only if more events are likely, and only if it changes nothing else.
/// </summary>
public static class WriteCoalescing
{
    /// <summary>The most that wait.</summary>
    public const int AtMost = InFlightAttempts.UnrecordedAtMost / 2;

    /// <summary>The most events that share a record.</summary>
    public const int EventsAtMost = 64;

    /// <summary>The most bytes of payloads that share a record, unless one alone has more.</summary>
    public const int EventBytesAtMost = 64 * 1024;

    /// <summary>
    /// Events that follow each other like this bring the next one within about a <see cref="DeliveryPolicy.CoalescingDelay"/> of
    /// a success.
    /// </summary>
    private static readonly TimeSpan CloseTogether = TimeSpan.FromMilliseconds(150);

    /// <summary>Whether successes may wait at present.</summary>
    /// <param name="policy">The configured numbers.</param>
    /// <param name="ahead">All that was decided so far.</param>
    /// <param name="flight">What is under way, these successes included.</param>
    /// <param name="now">The present time, UTC.</param>
    public static bool MayWait(DeliveryPolicy policy, SubscriptionState ahead, InFlightAttempts flight, DateTimeOffset now) =>
        !flight.IsStopping
        && flight.Unrecorded.Length < AtMost
        && ChangesNothingElse(ahead)
        && (HasMoreToSend(ahead, flight) || AreCloseTogether(policy, ahead.Remembered, now));

    /// <summary>
    /// Decides on events that came in one after the other: one record tells of all that are accepted, and of the successes that
    /// wait. It ends before an event that needs a record of its own.
    /// </summary>
    /// <param name="policy">The configured numbers.</param>
    /// <param name="state">All that was decided so far.</param>
    /// <param name="arrived">The events, at least one.</param>
    /// <param name="waiting">The successes; null for none.</param>
    /// <param name="now">The present time, UTC.</param>
    public static ArrivalDecision Decide(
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
        next = delivered is null ? next : SubscriptionRules.ApplyPartAndNote(next, delivered);
        var accepted = new List<EventAccepted>(arrived.Count);
        var answers = new List<Answer>(arrived.Count);
        for (var i = 0; i < arrived.Count; i++)
        {
            var decision = SubscriptionRules.Decide(policy, next, arrived[i], now);
            if (decision.Events is [EventAccepted one])
            {
                next = SubscriptionRules.ApplyPartAndNote(next, one);
                accepted.Add(one);
            }
            else if (decision.Events.Count > 0)
            {
                if (i == 0)
                {
                    return new ArrivalDecision(decision.Events, [decision.Answer!], null, false);
                }

                break;
            }

            answers.Add(decision.Answer!);
        }

        return accepted.Count == 0
            ? new ArrivalDecision([], answers, null, false)
            : new ArrivalDecision(
                [delivered is null && accepted is [var only] ? only : new EventsAccepted(delivered, accepted)], answers, next,
                delivered is not null);
    }

    private static bool HasMoreToSend(SubscriptionState ahead, InFlightAttempts flight) =>
        ahead.Held.Outbox.Count - ahead.Held.Deferred.Count > flight.Unrecorded.Length;

    /// <summary>
    /// Whether another event is likely to come within a moment: the last two were close, and the last is not long past.
    /// </summary>
    private static bool AreCloseTogether(DeliveryPolicy policy, DeduplicationWindow remembered, DateTimeOffset now) =>
        remembered.Latest is { Gap: var gap, At: var at }
        && gap <= CloseTogether
        && now - at <= CloseTogether + policy.CoalescingDelay;

    /// <summary>
    /// Whether a success changes no more than its own event's fate: it ends no wait, and nobody waits to be told of it.
    /// </summary>
    private static bool ChangesNothingElse(SubscriptionState state) =>
        state is { Retry: null, LastError: null, IsHeldBack: false, Notifications.Outage: null };
}

/// <summary>What events that arrived lead to.</summary>
/// <param name="Events">The records to persist; empty when nothing changes.</param>
/// <param name="Answers">What to answer once they are durable: one for each event that was decided on, in order. The others are
/// to be decided on next.</param>
/// <param name="After">What <see cref="SubscriptionRules.Apply"/> makes of the one record; null where it was not made on the
/// way.</param>
/// <param name="RecordsDeliveries">Whether the record tells of the successes that wait.</param>
public sealed record ArrivalDecision(
    IReadOnlyList<SubscriptionEvent> Events, IReadOnlyList<Answer> Answers, SubscriptionState? After, bool RecordsDeliveries);
