using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>The events that a range of journal records drops or erases.</summary>
public sealed class RemovedEvents
{
    private readonly Dictionary<string, List<Removal>> _byId = new(StringComparer.Ordinal);

    /// <summary>Returns the events that <paramref name="part"/> drops or erases. A drop has only the event's id.</summary>
    public static IReadOnlyList<EventKey> KeysIn(SubscriptionEvent part) => part switch
    {
        EventDropped dropped => [new EventKey(dropped.EventId, null)],
        EventsErased erased => erased.GetKeys(),
        SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
            or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventAccepted or EventsAccepted
            or EventsDelivered or EventRefused or TransformationFailed or AttemptFailed or ParkedEventReplayed
            or DeliveredEventReplayed or EventsNumbered or EventsSummarized or OperatorsNotified => [],
    };

    /// <summary>Whether a record after <paramref name="record"/> removed the event.</summary>
    /// <param name="eventId">The event id.</param>
    /// <param name="acceptedAt">Tells apart events that reuse an id; null or the default value if unknown.</param>
    /// <param name="record">The record that contains the event's payload.</param>
    public bool Contains(string eventId, DateTimeOffset? acceptedAt, long record) => Find(eventId, acceptedAt, record).Any();

    /// <summary>Like <see cref="Contains"/>, but without drops of replays, which leave the event's id in the history.</summary>
    public bool HidesId(string eventId, DateTimeOffset? acceptedAt, long record) =>
        Find(eventId, acceptedAt, record).Any(removal => !removal.KeepsId);

    /// <summary>Whether only a replay of the event was dropped after <paramref name="record"/>.</summary>
    public bool IsDroppedReplay(string eventId, DateTimeOffset? acceptedAt, long record) =>
        Contains(eventId, acceptedAt, record) && !HidesId(eventId, acceptedAt, record);

    internal void Add(JournalRow row)
    {
        var part = HistoryRecords.ReadParts(row)[0];
        foreach (var key in KeysIn(part))
        {
            if (!_byId.TryGetValue(key.EventId, out var removals))
            {
                _byId[key.EventId] = removals = [];
            }

            removals.Add(new Removal(key, row.Record, KeepsId: part is EventDropped { IsReplay: true }));
        }
    }

    private IEnumerable<Removal> Find(string eventId, DateTimeOffset? acceptedAt, long record)
    {
        if (!_byId.TryGetValue(eventId, out var removals))
        {
            return [];
        }

        var key = new EventKey(eventId, acceptedAt == default(DateTimeOffset) ? null : acceptedAt);
        return removals.Where(removal => removal.Record > record && removal.Key.Matches(key));
    }

    private sealed record Removal(EventKey Key, long Record, bool KeepsId);
}
