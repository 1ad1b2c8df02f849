using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>The events that a range of journal records drops or erases.</summary>
public sealed class RemovedEvents
{
    private readonly Dictionary<string, List<(EventKey Key, long Record)>> _byId = new(StringComparer.Ordinal);

    /// <summary>Returns the events that <paramref name="part"/> drops or erases. A drop has only the event's id.</summary>
    public static IReadOnlyList<EventKey> KeysIn(SubscriptionEvent part) => part switch
    {
        EventDropped dropped => [new EventKey(dropped.EventId, null)],
        EventsErased erased => erased.GetKeys(),
        _ => [],
    };

    /// <summary>Whether a record after <paramref name="record"/> removed the event.</summary>
    /// <param name="eventId">The event id.</param>
    /// <param name="acceptedAt">Tells apart events that reuse an id; null or the default value if unknown.</param>
    /// <param name="record">The record that contains the event's payload.</param>
    public bool Contains(string eventId, DateTimeOffset? acceptedAt, long record)
    {
        if (!_byId.TryGetValue(eventId, out var removals))
        {
            return false;
        }

        var key = new EventKey(eventId, acceptedAt == default(DateTimeOffset) ? null : acceptedAt);
        return removals.Exists(removal => removal.Record > record && removal.Key.Matches(key));
    }

    internal void Add(JournalRow row)
    {
        foreach (var key in KeysIn(HistoryRecords.ReadParts(row)[0]))
        {
            if (!_byId.TryGetValue(key.EventId, out var removals))
            {
                _byId[key.EventId] = removals = [];
            }

            removals.Add((key, row.Record));
        }
    }
}
