using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads past events, payloads and attempts from the journal's records.</summary>
internal static class HistoryRecords
{
    /// <summary>The event with its payload, if one of <paramref name="parts"/> carries that.</summary>
    public static EventAccepted? PayloadIn(IReadOnlyList<SubscriptionEvent> parts, string eventId) =>
        parts.SelectMany(PayloadsIn).FirstOrDefault(e => e.EventId == eventId);

    // compat: 0.3
    /// <summary>
    /// The events whose payloads a part of a record carries, as they were accepted. A replay by version 0.3.0 does not tell when
    /// that was: its time is the default.
    /// </summary>
    public static IEnumerable<EventAccepted> PayloadsIn(SubscriptionEvent part) =>
        part switch
        {
            EventAccepted { Payload.IsEmpty: true } => [],
            EventAccepted accepted => [accepted],
            EventsDelivered delivered => delivered.Deliveries.Select(LateIn).OfType<EventAccepted>(),
            DeliveredEventReplayed { Payload.IsEmpty: true } => [],
            DeliveredEventReplayed replayed =>
            [
                new EventAccepted(replayed.EventId, replayed.AcceptedAt ?? default, replayed.Payload),
            ],
            ParkedEventReplayed replayed =>
            [
                new EventAccepted(replayed.EventId, replayed.AcceptedAt ?? default, replayed.Payload),
            ],
            _ => [],
        };

    /// <summary>The event with the payload that a late delivery keeps, or null.</summary>
    public static EventAccepted? LateIn(EventDelivered delivery) =>
        delivery.Late is { } late ? new EventAccepted(delivery.Attempt.EventId, late.AcceptedAt, late.Payload) : null;

    /// <summary>What a record tells.</summary>
    public static IReadOnlyList<SubscriptionEvent> PartsOf(JournalRow row) =>
        ((SubscriptionEvent)JournalRecords.Table.Read(row.Message, row.Manifest)).Parts;

    /// <summary>The deliveries that a record tells of.</summary>
    public static IReadOnlyList<EventDelivered> DeliveriesIn(JournalRow row) =>
        PartsOf(row)[0] is EventsDelivered delivered ? delivered.Deliveries : [];

    /// <summary>The events that a part of a record drops for good or erases.</summary>
    public static IReadOnlyList<string> DroppedIn(SubscriptionEvent part) => part switch
    {
        EventDropped dropped => [dropped.EventId],
        EventsErased erased => erased.EventIds,
        _ => [],
    };

    /// <summary>The attempt of the event that a record tells of.</summary>
    public static AttemptRecord? AttemptOf(SubscriptionEvent record, string eventId) =>
        AttemptsIn(record).FirstOrDefault(a => a.EventId == eventId);

    /// <summary>The attempts that a part of a record tells of.</summary>
    public static IEnumerable<AttemptRecord> AttemptsIn(SubscriptionEvent part) => part switch
    {
        EventsDelivered e => e.Deliveries.Select(d => d.Attempt),
        EventRefused e => [e.Attempt],
        TransformationFailed e => [e.Attempt],
        AttemptFailed e => [e.Attempt],
        _ => [],
    };
}
