using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>What is left of a record without some of its payloads. Only for records that no recovery reads any more.</summary>
internal static class PayloadRemoval
{
    /// <summary>The record as it is to be stored; the same where nothing changes, null where nothing is left.</summary>
    /// <param name="record">The record.</param>
    /// <param name="keeps">Whether it keeps the payload of the event with this id.</param>
    /// <param name="keepsDeliveries">Whether it keeps deliveries, replays and tombstones; false once summarized.</param>
    public static SubscriptionEvent? Apply(SubscriptionEvent record, Func<string, bool> keeps, bool keepsDeliveries)
    {
        switch (record)
        {
            case DeliveredEventReplayed replayed:
                return keeps(replayed.EventId) || (keepsDeliveries && replayed.Payload.IsEmpty) ? record
                    : keepsDeliveries ? replayed with { Payload = ReadOnlyMemory<byte>.Empty }
                    : null;
            case ParkedEventReplayed replayed:
                return keeps(replayed.EventId) ? record : null;
            case EventAccepted or EventsDelivered or EventsAccepted:
                break;
            default:
                return record;
        }

        var before = record.Parts.OfType<EventsDelivered>().FirstOrDefault();
        var delivered = keepsDeliveries && before is not null ? WithoutCopies(before, keeps) : null;
        var accepted = record.Parts.OfType<EventAccepted>().ToList();
        var kept = accepted.Select(e => keeps(e.EventId) ? e : keepsDeliveries ? TombstoneOf(e) : null)
            .OfType<EventAccepted>().ToList();
        return kept.Count == 0 ? delivered
            : kept.SequenceEqual<object>(accepted, ReferenceEqualityComparer.Instance) && ReferenceEquals(delivered, before)
                ? record
            : new EventsAccepted(delivered, kept);
    }

    /// <summary>
    /// The record without the payloads of the events that <paramref name="isErased"/> names, and without what endpoints answered
    /// to them.
    /// </summary>
    public static SubscriptionEvent? Erase(SubscriptionEvent record, Func<string, bool> isErased) =>
        Apply(record, id => !isErased(id), keepsDeliveries: true) switch
        {
            EventRefused e when Answers(e.Attempt, isErased) => e with { Attempt = e.Attempt.WithoutAnswer() },
            TransformationFailed e when Answers(e.Attempt, isErased) => e with { Attempt = e.Attempt.WithoutAnswer() },
            AttemptFailed e when Answers(e.Attempt, isErased) => e with { Attempt = e.Attempt.WithoutAnswer() },
            EventsDelivered e when Answers(e, isErased) => WithoutAnswers(e, isErased),
            EventsAccepted { Delivered: { } delivered } e when Answers(delivered, isErased) => e with
            {
                Delivered = WithoutAnswers(delivered, isErased),
            },
            EventsSummarized e when e.Events.Any(s => isErased(s.EventId)) => e with
            {
                Events = [.. e.Events.Select(s => isErased(s.EventId) ? s.Erased() : s)],
            },
            var left => left,
        };

    /// <summary>Only the sequence number and the time, which place the event in a delivery statement.</summary>
    private static EventAccepted? TombstoneOf(EventAccepted accepted) => accepted switch
    {
        { Number: 0 } => null,
        { EventId: "" } => accepted,
        _ => new EventAccepted("", accepted.At, ReadOnlyMemory<byte>.Empty) { Number = accepted.Number },
    };

    private static bool Answers(AttemptRecord attempt, Func<string, bool> isErased) =>
        !ReferenceEquals(attempt.WithoutAnswer(), attempt) && isErased(attempt.EventId);

    private static bool Answers(EventsDelivered delivered, Func<string, bool> isErased) =>
        delivered.Deliveries.Any(d => Answers(d.Attempt, isErased));

    private static EventsDelivered WithoutAnswers(EventsDelivered delivered, Func<string, bool> isErased) =>
        delivered with
        {
            Deliveries =
            [
                .. delivered.Deliveries.Select(d =>
                    Answers(d.Attempt, isErased) ? d with { Attempt = d.Attempt.WithoutAnswer() } : d),
            ],
        };

    private static EventsDelivered WithoutCopies(EventsDelivered delivered, Func<string, bool> keeps) =>
        delivered.Deliveries.All(d => Stays(d, keeps))
            ? delivered
            : delivered with
            {
                Deliveries = [.. delivered.Deliveries.Select(d => Stays(d, keeps) ? d : d with { Late = null })],
            };

    private static bool Stays(EventDelivered delivery, Func<string, bool> keeps) =>
        delivery.Late is null || keeps(delivery.Attempt.EventId);
}
