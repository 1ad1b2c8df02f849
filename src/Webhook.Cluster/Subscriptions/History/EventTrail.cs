using Webhook.Domain;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Collects one event's payload and attempts from journal records, which must be added oldest first.</summary>
/// <param name="eventId">The event id.</param>
/// <param name="number">The sequence number, which tells apart events that reuse an id; 0 if unknown.</param>
internal sealed class EventTrail(string eventId, long number)
{
    private readonly List<AttemptRecord> _attempts = [];
    private long _dropRecord;

    /// <summary>From the oldest record with the payload. That may be a replay, if the acceptance record has expired.</summary>
    public EventAccepted? Accepted { get; private set; }

    public IReadOnlyList<AttemptRecord> Attempts => _attempts;

    /// <summary>The latest successful attempt and its record.</summary>
    public (AttemptRecord Attempt, long Record)? Delivery { get; private set; }

    public bool WasDropped => _dropRecord > 0;

    /// <summary>Whether the event is in the queue after the last added record, so that any later record may concern it.</summary>
    public bool IsQueued { get; set; }

    public void Add(JournalRow row)
    {
        foreach (var part in ReadParts(row))
        {
            if (RemovedEvents.KeysIn(part).Any(key => key.Matches(new EventKey(eventId, Accepted?.At))))
            {
                (Accepted, Delivery, IsQueued, _dropRecord) = (null, null, false, row.SequenceNumber);
                _attempts.Clear();
            }
            else
            {
                Add(part, row.SequenceNumber);
            }
        }
    }

    private void Add(SubscriptionEvent part, long record)
    {
        var (stored, attempt) = (FindPayload([part], eventId), FindAttempt(part, eventId));
        if (stored is null && attempt is null)
        {
            return;
        }

        IsQueued = part switch
        {
            EventsDelivered or TransformationFailed or EventRefused { Deferral: null } => false,
            _ => IsQueued || attempt is null,
        };
        var found = attempt?.Number ?? (part as DeliveredEventReplayed)?.Number ?? stored!.Number;
        if (number > 0 && found > 0 && found != number)
        {
            return;
        }

        if (Accepted is null && stored is not null)
        {
            Accepted = stored.At == default ? stored with { At = part.At } : stored;
        }

        // Ignore a POST that was in flight when the event was dropped and was recorded afterwards.
        if (attempt is not null && attempt.PayloadRecord > _dropRecord)
        {
            _attempts.Add(attempt);
            Delivery = attempt.Outcome == Outcome.Delivered ? (attempt, record) : Delivery;
        }
    }
}
