using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Selects a learner's events from one subscription's records, which must be added oldest first. Searches and erasures both use
/// it, so that they agree on which events are the learner's.
/// </summary>
internal sealed class LearnerTrails(LearnerKey learner, RecordFilter mentionsLearner)
{
    private readonly LearnerHash _hash = LearnerHash.From(learner);
    private readonly EventTrails _trails = new();
    private readonly Dictionary<EventTrail, LearnerMatch> _matches = [];

    /// <summary>The events that are not known to be delivered, dropped or held.</summary>
    private readonly HashSet<EventTrail> _open = [];

    /// <summary>Finds the attempts of open events, whose records do not mention the learner. Null if out of date.</summary>
    private RecordFilter? _mentionsOpen;

    public IReadOnlyCollection<LearnerMatch> Matches => _matches.Values;

    public bool HasOpenEvents => _open.Count > 0;

    /// <summary>Returns the latest of the learner's events that has this id.</summary>
    public EventTrail? Find(string eventId) => _trails.Find(eventId);

    /// <summary>Returns the record's entries, or none if the record cannot concern the learner.</summary>
    /// <exception cref="System.Runtime.Serialization.SerializationException">The record is corrupt.</exception>
    public IReadOnlyList<HistoryEntry> Add(JournalRow row)
    {
        if (!mentionsLearner.MayMatch(row)
            && !(HasOpenEvents && (_mentionsOpen ??= RecordFilter.ForEvents(_open.Select(e => e.EventId))).MayMatch(row)))
        {
            return [];
        }

        var entries = HistoryEntry.In(row).ToList();
        entries.ForEach(entry => Add(entry, row.SequenceNumber));
        return entries;
    }

    public void AddHeld(EventView held)
    {
        if (_trails.Add(HistoryEntry.From(held), record: 0) is { } trail)
        {
            var match = MatchOf(trail);
            (match.Held, match.Lesson) = (held, held.Lesson);
            match.Keys.Add(new EventKey(held.EventId, held.AcceptedAt));
            _open.Remove(trail);
        }
    }

    private void Add(HistoryEntry entry, long record)
    {
        // Summaries and drops have no payload, so they are matched by a 32-bit hash.
        var isMatch = entry.Payload.IsEmpty ? entry.Event.Learner.Matches(_hash) : learner.IsIn(entry.Payload);
        var changed = _trails.Add(entry, record, isMatch);
        if (isMatch)
        {
            var match = MatchOf(changed ?? _trails.Find(entry.EventId, entry.Event.Number)!);
            match.Keys.Add(new EventKey(entry.EventId, entry.AcceptedAt ?? entry.WrittenAt));
            match.Lesson = entry.Payload.IsEmpty ? match.Lesson : EventFields.FromPayload(entry.Payload).Lesson?.ForList();
        }

        if (changed is { Place: EventPlace.Gone })
        {
            _open.Remove(changed);
        }
        else if (changed is not null && _matches[changed].Held is null && _open.Add(changed))
        {
            _mentionsOpen = null;
        }
    }

    private LearnerMatch MatchOf(EventTrail trail) =>
        _matches.TryGetValue(trail, out var match) ? match : _matches[trail] = new LearnerMatch(trail);
}

/// <summary>One of a learner's accepted events.</summary>
internal sealed class LearnerMatch(EventTrail trail)
{
    public EventTrail Trail => trail;

    /// <summary>What an erasure deletes. An event has several keys if its records give different times.</summary>
    public HashSet<EventKey> Keys { get; } = [];

    public LessonSummary? Lesson { get; set; }

    /// <summary>The event as its subscription holds it; null if it is neither queued nor parked.</summary>
    public EventView? Held { get; set; }

    public DateTimeOffset At => Held?.AcceptedAt ?? trail.At;
}
