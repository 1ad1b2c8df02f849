using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads past events, payloads and attempts from the journal's records.</summary>
internal static class HistoryRecords
{
    /// <summary>Records that contain a filtered event.</summary>
    public static readonly string[] WithFiltered =
        [JournalRecords.EventFiltered, JournalRecords.EventsAcceptedWithFiltered];

    /// <summary>Records that can contain a delivery or a filtered event.</summary>
    public static readonly string[] WithOutcomes =
    [
        JournalRecords.EventsDelivered,
        JournalRecords.EventAcceptedAfterDeliveries,
        JournalRecords.EventsAccepted,
        .. WithFiltered,
    ];

    /// <summary>Returns the event with its payload, or null if <paramref name="parts"/> do not contain that payload.</summary>
    public static EventAccepted? FindPayload(IReadOnlyList<SubscriptionEvent> parts, string eventId) =>
        parts.SelectMany(PayloadsIn).FirstOrDefault(e => e.EventId == eventId);

    // old data: 0.3
    /// <summary>
    /// Returns the events whose payloads <paramref name="part"/> contains. Replay records from version 0.3.0 lack the
    /// acceptance time, so those events have the default time.
    /// </summary>
    public static IEnumerable<EventAccepted> PayloadsIn(SubscriptionEvent part) =>
        part switch
        {
            EventAccepted { Payload.IsEmpty: true } => [],
            EventAccepted accepted => [accepted],
            EventsDelivered delivered => delivered.Deliveries.Select(GetLateCopy).OfType<EventAccepted>(),
            DeliveredEventReplayed { Payload.IsEmpty: true } => [],
            DeliveredEventReplayed replayed =>
            [
                new EventAccepted(replayed.EventId, replayed.AcceptedAt ?? default, replayed.Payload),
            ],
            ParkedEventReplayed replayed =>
            [
                new EventAccepted(replayed.EventId, replayed.AcceptedAt ?? default, replayed.Payload),
            ],
            SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
                or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventsAccepted or EventRefused
                or TransformationFailed or AttemptFailed or EventDropped or EventsErased or EventsNumbered or EventsSummarized
                or OperatorsNotified => [],
        };

    /// <summary>
    /// Returns the payload copy in a delivery record, or null. Only events delivered long after their acceptance have a copy.
    /// </summary>
    public static EventAccepted? GetLateCopy(EventDelivered delivery) =>
        delivery.Late is { } late ? new EventAccepted(delivery.Attempt.EventId, late.AcceptedAt, late.Payload) : null;

    /// <summary>Deserializes a record into its domain events.</summary>
    public static IReadOnlyList<SubscriptionEvent> ReadParts(JournalRow row) =>
        ((SubscriptionEvent)JournalRecords.Table.Read(row.Message, row.Manifest)).Parts;

    /// <summary>Returns the events that a filter left out, except for those that have been erased.</summary>
    public static IEnumerable<EventAccepted> FilteredIn(IReadOnlyList<SubscriptionEvent> parts) =>
        parts.OfType<EventAccepted>().Where(e => e.IsFiltered && !e.Payload.IsEmpty);

    public static IReadOnlyList<EventDelivered> ReadDeliveries(JournalRow row) =>
        ReadParts(row)[0] is EventsDelivered delivered ? delivered.Deliveries : [];
}
