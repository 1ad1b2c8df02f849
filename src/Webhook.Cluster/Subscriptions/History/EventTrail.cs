using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>What has happened to one event, according to the entries that <see cref="EventTrails"/> has added.</summary>
internal sealed class EventTrail(HistoryEntry first, bool keepsPayload)
{
    private readonly List<AttemptRecord> _attempts = [];
    private readonly DateTimeOffset _firstWrittenAt = first.WrittenAt;
    private readonly List<QueuedPeriod> _endedPeriods = [];
    private readonly HistoryStep _firstStep = first.Step;
    private EventSummary _summary = first.Event;

    /// <summary>Null while the event is not queued. The minimum stands for its acceptance, whose record can expire.</summary>
    private DateTimeOffset? _queuedSince =
        first.Step == HistoryStep.Replayed || first.Event.IsFiltered ? null : DateTimeOffset.MinValue;

    private DateTimeOffset? _firstDeliveredAt;
    private DateTimeOffset? _parkedUntil = first.WasParked ? first.WrittenAt : null;

    /// <summary>The record that had queued the event when the trail starts.</summary>
    private long? _firstQueuedBy;

    public string EventId { get; } = first.EventId;

    /// <summary>The sequence number; 0 if no entry has it.</summary>
    public long Number { get; private set; }

    public DateTimeOffset? AcceptedAt { get; private set; }

    /// <summary>When the event was accepted or, if no entry says, when its first record was written.</summary>
    public DateTimeOffset At => AcceptedAt ?? _firstWrittenAt;

    /// <summary>Empty if no entry has the payload, if payloads are not kept, or once the event is dropped or erased.</summary>
    public ReadOnlyMemory<byte> Payload { get; private set; }

    /// <summary>The latest record with the payload; 0 if there is none.</summary>
    public long PayloadRecord { get; private set; }

    public IReadOnlyList<AttemptRecord> Attempts => _attempts;

    /// <summary>The latest successful attempt and its record; null if there is none, or only its summary.</summary>
    public (AttemptRecord Attempt, long Record)? Delivery { get; private set; }

    /// <summary>When the event was last delivered.</summary>
    public DateTimeOffset? DeliveredAt { get; private set; }

    public EventPlace Place { get; private set; }

    /// <summary>The record that dropped or erased the event; 0 if there is none.</summary>
    public long RemovalRecord { get; private set; }

    public bool IsRemoved => RemovalRecord > 0;

    /// <summary>
    /// How the event ended; null if it has not, or if no entry says. As in a delivery statement, dropping a replay does not undo
    /// the delivery.
    /// </summary>
    public string? Outcome => _summary.Outcome ?? (IsRemoved ? EventStates.Dropped : null);

    /// <summary>Set if the trail starts after the acceptance, so that it may lack the event's first delivery.</summary>
    public Queueing? Unproven => _firstStep is HistoryStep.Accepted or HistoryStep.Summarized or HistoryStep.Held
        ? null
        : new Queueing(Number, At, _firstQueuedBy ?? 0);

    /// <summary>
    /// Collects what <see cref="DelayRules"/> needs, given the event's current <paramref name="state"/>, and what an
    /// <see cref="EarlierOutcomeScan"/> has found for <see cref="Unproven"/>.
    /// </summary>
    public EventTimeline GetTimeline(
        string state, DateTimeOffset? completedAt, DateTimeOffset acceptedAt, DateTimeOffset now, EventSummary? earlier = null)
    {
        var isFiltered = _summary.IsFiltered || earlier is { IsFiltered: true };
        var isFromAcceptance = !isFiltered && (Unproven is null || earlier is not null);
        var isOnlyReplayed = isFiltered || (!isFromAcceptance && _firstStep == HistoryStep.Replayed);
        var firstDeliveredAt = earlier?.DeliveredAt ?? _firstDeliveredAt;
        var isHeld = state is EventFilter.Undelivered or EventFilter.Parked;
        var hasPendingReplay = isHeld && (isOnlyReplayed || firstDeliveredAt is not null);
        // A summary repeats a delivery's time, but only in milliseconds.
        var wasDeliveredAgain = DeliveredAt - firstDeliveredAt >= TimeSpan.FromMilliseconds(1);

        var periods = _endedPeriods.ToList();
        if (state == EventFilter.Undelivered && _queuedSince is { } since)
        {
            periods.Add(new(since, now));
        }

        periods.RemoveAll(period => !isFromAcceptance && period.Since < acceptedAt);
        return new EventTimeline(completedAt, acceptedAt)
        {
            DeliveredAt = isFromAcceptance ? firstDeliveredAt : null,
            ReplayDeliveredAt = isOnlyReplayed || wasDeliveredAgain ? DeliveredAt : null,
            UndeliveredAt = isHeld && !hasPendingReplay ? now : null,
            HasPendingReplay = hasPendingReplay,
            ParkedUntil = _parkedUntil,
            Queued = periods.ConvertAll(period => period.Since < acceptedAt ? FromAcceptance(period) : period),
            Attempts = _attempts,
        };

        QueuedPeriod FromAcceptance(QueuedPeriod period) =>
            period with { Since = acceptedAt, MayHideParking = _firstStep != HistoryStep.Accepted };
    }

    /// <summary>Returns false if the entry changes nothing.</summary>
    public bool Add(HistoryEntry entry, long record)
    {
        if (entry is { Step: HistoryStep.Held } or { Step: HistoryStep.Replayed, Payload.IsEmpty: false })
        {
            // A replay that read the payload before a drop queues the event again.
            RemovalRecord = 0;
        }

        // A drop has only an id. If this event had already left the subscription, then another event reused that id.
        if (IsRemoved || (entry.Step == HistoryStep.Dropped && Place == EventPlace.Gone))
        {
            return false;
        }

        _summary = _summary.With(entry.Event);
        (Number, Place) = (Math.Max(Number, entry.Event.Number), entry.Place ?? Place);
        if (entry.Step is HistoryStep.Dropped or HistoryStep.Erased)
        {
            (RemovalRecord, Payload, PayloadRecord, Delivery) = (record, default, 0, null);
            _attempts.Clear();
            return true;
        }

        AcceptedAt ??= entry.AcceptedAt;
        _firstQueuedBy ??= entry.Attempt?.PayloadRecord ?? record;
        TrackQueueing(entry);
        if (!entry.Payload.IsEmpty)
        {
            (Payload, PayloadRecord) = (keepsPayload ? entry.Payload : default, record);
        }

        if (entry.Attempt is { } attempt)
        {
            _attempts.Add(attempt);
        }

        if (entry.Event.DeliveredAt is { } deliveredAt)
        {
            DeliveredAt = entry.Attempt?.EndedAt ?? deliveredAt;
            _firstDeliveredAt ??= DeliveredAt;
            Delivery = entry.Attempt is null ? Delivery : (entry.Attempt, record);
        }

        return true;
    }

    private void TrackQueueing(HistoryEntry entry)
    {
        if (entry.WasParked && _queuedSince is not null)
        {
            // The record that parked the event has expired.
            _parkedUntil = entry.WrittenAt;
            _queuedSince = entry.WrittenAt;
        }
        else if (entry.Step == HistoryStep.Replayed)
        {
            _queuedSince ??= entry.WrittenAt;
        }
        else if (entry.Place is not (null or EventPlace.Queue) && _queuedSince is { } since)
        {
            _endedPeriods.Add(new(since, entry.Event.DeliveredAt ?? entry.WrittenAt));
            _queuedSince = null;
        }
    }
}
