using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// What one journal record says about one event. Event pages, learner searches, erasures and delivery statements all read history
/// as these entries.
/// </summary>
/// <param name="Step">What happened.</param>
/// <param name="Event">The event as delivery statements see it. Its sequence number is 0 if the record has none.</param>
/// <param name="WrittenAt">When the record was written.</param>
internal sealed record HistoryEntry(HistoryStep Step, EventSummary Event, DateTimeOffset WrittenAt)
{
    public string EventId => Event.EventId;

    /// <summary>The exact acceptance time; null if the record does not have it.</summary>
    public DateTimeOffset? AcceptedAt { get; init; }

    /// <summary>Empty if the record has no payload, or if the payload has been deleted.</summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    public AttemptRecord? Attempt { get; init; }

    /// <summary>Whether the step replays a parked event.</summary>
    public bool WasParked { get; init; }

    /// <summary>Where the step leaves the event; null if the event stays where it was.</summary>
    public EventPlace? Place { get; init; }

    public static IEnumerable<HistoryEntry> In(JournalRow row) => HistoryRecords.ReadParts(row).SelectMany(In);

    public static IEnumerable<HistoryEntry> In(SubscriptionEvent part) => part switch
    {
        EventAccepted e => [Accepted(e)],
        DeliveredEventReplayed e => [Queued(HistoryStep.Replayed, new(e.Number, e.EventId), e.At, e.AcceptedAt, e.Payload)],
        ParkedEventReplayed e =>
            [Queued(HistoryStep.Replayed, new(0, e.EventId), e.At, e.AcceptedAt, e.Payload) with { WasParked = true }],
        EventsDelivered e => e.Deliveries.Select(delivery => Delivered(delivery, e.At)),
        EventRefused e => [Attempted(e.Attempt, e.At, e.Deferral is null ? EventPlace.Parked : null)],
        TransformationFailed e => [Attempted(e.Attempt, e.At, EventPlace.Parked)],
        AttemptFailed e => [Attempted(e.Attempt, e.At, place: null)],
        EventsSummarized e => e.Events.Select(summary => new HistoryEntry(HistoryStep.Summarized, summary, e.At)
        {
            AcceptedAt = summary.AcceptedAt,
            Place = summary.Outcome is null ? null : EventPlace.Gone,
        }),
        EventDropped e =>
        [
            new(HistoryStep.Dropped, new(0, e.EventId) { Learner = e.Learner ?? default }, e.At) { Place = EventPlace.Gone },
        ],
        EventsErased e => e.GetKeys().Select(key =>
            new HistoryEntry(HistoryStep.Erased, new(0, key.EventId), e.At) { AcceptedAt = key.At, Place = EventPlace.Gone }),
        SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
            or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventsAccepted or EventsNumbered
            or OperatorsNotified => [],
    };

    /// <summary>Turns a subscription's reply about a queued or parked event into an entry.</summary>
    public static HistoryEntry From(EventView held) =>
        new(HistoryStep.Held, new(held.Number, held.EventId), held.AcceptedAt!.Value)
        {
            AcceptedAt = held.AcceptedAt,
            Place = held.State == EventFilter.Parked ? EventPlace.Parked : EventPlace.Queue,
        };

    private static HistoryEntry Accepted(EventAccepted e)
    {
        var summary = new EventSummary(e.Number, e.EventId) { IsFiltered = e.IsFiltered }.Accepted(e.At, default);
        return new(HistoryStep.Accepted, e.Learner is { } learner ? summary with { Learner = learner } : summary, e.At)
        {
            AcceptedAt = e.At,
            Payload = e.Payload,
            Place = e.IsFiltered ? EventPlace.Gone : EventPlace.Queue,
        };
    }

    private static HistoryEntry Queued(
        HistoryStep step, EventSummary e, DateTimeOffset at, DateTimeOffset? acceptedAt, ReadOnlyMemory<byte> payload) =>
        new(step, acceptedAt is { } time ? e.Accepted(time, default) : e, at)
        {
            AcceptedAt = acceptedAt,
            Payload = payload,
            Place = EventPlace.Queue,
        };

    private static HistoryEntry Attempted(AttemptRecord attempt, DateTimeOffset at, EventPlace? place) =>
        new(HistoryStep.Attempted, new(attempt.Number, attempt.EventId), at) { Attempt = attempt, Place = place };

    private static HistoryEntry Delivered(EventDelivered delivery, DateTimeOffset at)
    {
        var (attempt, late) = (delivery.Attempt, delivery.Late);
        var e = new EventSummary(attempt.Number, attempt.EventId).Delivered(attempt.EndedAt);
        return new(HistoryStep.Delivered, late is null ? e : e.Accepted(late.AcceptedAt, default), at)
        {
            Attempt = attempt,
            AcceptedAt = late?.AcceptedAt,
            Payload = late?.Payload ?? default,
            Place = EventPlace.Gone,
        };
    }
}

internal enum HistoryStep
{
    Accepted,
    Replayed,

    /// <summary>An attempt that did not deliver the event.</summary>
    Attempted,
    Delivered,

    /// <summary>Retention has replaced the event's acceptance or delivery with a summary.</summary>
    Summarized,
    Dropped,
    Erased,

    /// <summary>The subscription has replied that the event is queued or parked.</summary>
    Held,
}

internal enum EventPlace
{
    Queue,
    Parked,

    /// <summary>The subscription no longer holds the event.</summary>
    Gone,
}
