using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>Removes payloads from journal records. Use only on records that a snapshot covers.</summary>
internal static class PayloadRemoval
{
    /// <summary>Returns the rewritten record: the same instance if nothing changes, or null if nothing remains.</summary>
    /// <param name="record">The stored record.</param>
    /// <param name="keeps">Whether to keep an event's payload.</param>
    /// <param name="keepsDeliveries">Whether to keep deliveries, replays and tombstones. False once they are summarized.</param>
    /// <param name="keepsIds">Whether a tombstone keeps the event's id and the hash of its learner.</param>
    public static SubscriptionEvent? Apply(
        SubscriptionEvent record, Func<EventKey, bool> keeps, bool keepsDeliveries, bool keepsIds = false) =>
        record switch
        {
            DeliveredEventReplayed e when keeps(new(e.EventId, e.AcceptedAt ?? e.At)) => record,
            DeliveredEventReplayed when !keepsDeliveries => null,
            DeliveredEventReplayed e => e.Payload.IsEmpty ? record : e with { Payload = ReadOnlyMemory<byte>.Empty },
            ParkedEventReplayed e => keeps(new(e.EventId, e.AcceptedAt ?? e.At)) ? record : null,
            EventAccepted or EventsDelivered or EventsAccepted => ApplyToBatch(record, keeps, keepsDeliveries, keepsIds),
            SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
                or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventRefused or TransformationFailed
                or AttemptFailed or EventDropped or EventsErased or EventsNumbered or EventsSummarized
                or OperatorsNotified => record,
        };

    /// <summary>
    /// Removes the payloads of erased events, and the endpoint's responses to them. An attempt has no acceptance time, so
    /// responses to other events with the same id are removed too. With <paramref name="keepsIds"/>, the events stay in
    /// delivery statements and learner searches.
    /// </summary>
    public static SubscriptionEvent? Erase(SubscriptionEvent record, Func<EventKey, bool> isErased, bool keepsIds = false)
    {
        var remaining = Apply(record, key => !isErased(key), keepsDeliveries: true, keepsIds);
        return remaining switch
        {
            EventRefused e when HasErasedResponse(e.Attempt, isErased) => e with { Attempt = e.Attempt.WithoutResponse() },
            TransformationFailed e when HasErasedResponse(e.Attempt, isErased) =>
                e with { Attempt = e.Attempt.WithoutResponse() },
            AttemptFailed e when HasErasedResponse(e.Attempt, isErased) => e with { Attempt = e.Attempt.WithoutResponse() },
            EventsDelivered e when HasErasedResponse(e, isErased) => WithoutResponses(e, isErased),
            EventsAccepted { Delivered: { } delivered } e when HasErasedResponse(delivered, isErased) => e with
            {
                Delivered = WithoutResponses(delivered, isErased),
            },
            EventDropped or EventsSummarized when keepsIds => record,
            EventDropped { Learner: not null } e when isErased(new(e.EventId, e.At)) => e with { Learner = null },
            EventsSummarized e when e.Events.Any(s => isErased(new(s.EventId, s.AcceptedAt))) => e with
            {
                Events = [.. e.Events.Select(s => isErased(new(s.EventId, s.AcceptedAt)) ? s.Erased() : s)],
            },
            null or SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
                or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventAccepted or EventsAccepted
                or EventsDelivered or EventRefused or TransformationFailed or AttemptFailed or ParkedEventReplayed
                or DeliveredEventReplayed or EventDropped or EventsErased or EventsNumbered or EventsSummarized
                or OperatorsNotified => remaining,
        };
    }

    private static SubscriptionEvent? ApplyToBatch(
        SubscriptionEvent record, Func<EventKey, bool> keeps, bool keepsDeliveries, bool keepsIds)
    {
        var before = record.Parts.OfType<EventsDelivered>().FirstOrDefault();
        var delivered = keepsDeliveries && before is not null ? WithoutCopies(before, keeps) : null;
        var accepted = record.Parts.OfType<EventAccepted>().ToList();
        var kept = accepted.Select(e => keeps(new(e.EventId, e.At)) ? e : keepsDeliveries ? TombstoneOf(e, keepsIds) : null)
            .OfType<EventAccepted>().ToList();
        return kept.Count == 0 ? delivered
            : kept.SequenceEqual<object>(accepted, ReferenceEqualityComparer.Instance) && ReferenceEquals(delivered, before)
                ? record
            : new EventsAccepted(delivered, kept);
    }

    /// <summary>Keeps only what places the event in a delivery statement.</summary>
    private static EventAccepted? TombstoneOf(EventAccepted accepted, bool keepsId) => accepted switch
    {
        { Number: 0 } => null,
        { EventId: "" } => accepted,
        { Payload.IsEmpty: true } when keepsId => accepted,
        _ => new EventAccepted(keepsId ? accepted.EventId : "", accepted.At, ReadOnlyMemory<byte>.Empty)
        {
            Number = accepted.Number,
            IsFiltered = accepted.IsFiltered,
            Learner = keepsId ? LearnerHash.FromPayload(accepted.Payload) : null,
        },
    };

    private static bool HasErasedResponse(AttemptRecord attempt, Func<EventKey, bool> isErased) =>
        !ReferenceEquals(attempt.WithoutResponse(), attempt) && isErased(new(attempt.EventId, null));

    private static bool HasErasedResponse(EventsDelivered delivered, Func<EventKey, bool> isErased) =>
        delivered.Deliveries.Any(d => HasErasedResponse(d.Attempt, isErased));

    private static EventsDelivered WithoutResponses(EventsDelivered delivered, Func<EventKey, bool> isErased) =>
        delivered with
        {
            Deliveries =
            [
                .. delivered.Deliveries.Select(d =>
                    HasErasedResponse(d.Attempt, isErased) ? d with { Attempt = d.Attempt.WithoutResponse() } : d),
            ],
        };

    private static EventsDelivered WithoutCopies(EventsDelivered delivered, Func<EventKey, bool> keeps) =>
        delivered.Deliveries.All(d => IsUnchanged(d, keeps))
            ? delivered
            : delivered with
            {
                Deliveries = [.. delivered.Deliveries.Select(d => IsUnchanged(d, keeps) ? d : d with { Late = null })],
            };

    private static bool IsUnchanged(EventDelivered delivery, Func<EventKey, bool> keeps) =>
        delivery.Late is null || keeps(new(delivery.Attempt.EventId, delivery.Late.AcceptedAt));
}
