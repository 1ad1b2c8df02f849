using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Folds a subscription's history, oldest first, into one <see cref="EventTrail"/> for each event. The sequence number identifies
/// an event, because a sender can reuse an id once it has left the deduplication window.
/// </summary>
/// <param name="keepsPayloads">Set this only for a few events, because payloads could exhaust memory.</param>
internal sealed class EventTrails(bool keepsPayloads = false)
{
    /// <summary>An event's records can give slightly different acceptance times.</summary>
    private static readonly TimeSpan TimeTolerance = TimeSpan.FromSeconds(1);

    /// <summary>The events that have used each id, oldest first.</summary>
    private readonly Dictionary<string, List<EventTrail>> _uses = new(StringComparer.Ordinal);

    /// <summary>Returns the event with this id and sequence number. For the number 0, returns the id's latest event.</summary>
    public EventTrail? Find(string eventId, long number = 0) =>
        _uses.TryGetValue(eventId, out var uses)
            ? uses.FindLast(trail => number == 0 || trail.Number == number) ?? uses.FindLast(trail => trail.Number == 0)
            : null;

    /// <summary>Adds an entry to its event's trail. Returns that trail, or null if the entry changes nothing.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="record">The number of the entry's record.</param>
    /// <param name="isWanted">Whether to start a trail if the event has none yet.</param>
    public EventTrail? Add(HistoryEntry entry, long record, bool isWanted = true)
    {
        var uses = _uses.GetValueOrDefault(entry.EventId);
        if (uses is not null && entry.Step == HistoryStep.Erased)
        {
            var key = new EventKey(entry.EventId, entry.AcceptedAt);
            var erased = uses.FindAll(use => !use.IsRemoved && key.Matches(new(use.EventId, use.AcceptedAt)));
            erased.ForEach(use => use.Add(entry, record));
            return erased.LastOrDefault();
        }

        var trail = uses is null ? null : Resolve(uses, entry);
        if (trail is null && isWanted)
        {
            trail = new EventTrail(entry, keepsPayloads);
            (uses ?? (_uses[entry.EventId] = [])).Add(trail);
        }

        return trail?.Add(entry, record) == true ? trail : null;
    }

    /// <summary>
    /// Finds the event that an entry is about. Drops, replays of parked events and records of 0.4.0 or older have no sequence
    /// number. They belong to the id's latest event, because a subscription never holds two events with one id.
    /// </summary>
    private static EventTrail? Resolve(List<EventTrail> uses, HistoryEntry entry)
    {
        var number = entry.Event.Number;
        if (number > 0 && uses.FindLast(use => use.Number == number) is { } numbered)
        {
            return numbered;
        }

        // An attempt that was in flight during a drop is recorded afterwards, when the id may already have been reused.
        var possible = number > 0 ? uses.FindAll(use => use.Number == 0) : uses;
        if (possible.Find(use => entry.Attempt?.PayloadRecord < use.RemovalRecord) is { } removed)
        {
            return removed;
        }

        return possible is [.., { IsRemoved: false } latest] && Continues(latest, entry) ? latest : null;
    }

    private static bool Continues(EventTrail trail, HistoryEntry entry)
    {
        if (entry.Step == HistoryStep.Accepted)
        {
            return entry.AcceptedAt == trail.AcceptedAt;
        }

        // Without both times, nothing shows that the id was reused.
        if (trail.Place != EventPlace.Gone || entry.AcceptedAt - trail.AcceptedAt is not { } difference)
        {
            return true;
        }

        return difference.Duration() <= TimeTolerance;
    }
}
