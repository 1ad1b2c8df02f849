using Webhook.Domain.Events;

namespace Webhook.Domain.Verification;

/// <summary>
/// Accounts for each of a subscription's sequence numbers, by comparing the journal's history with the recovered state. A gap is
/// damage only where no retention sweep, failover or drop can explain it.
/// </summary>
/// <param name="retainedSince">Events accepted before this time may have expired without a trace.</param>
internal sealed class EventLedger(DateTimeOffset retainedSince)
{
    /// <summary>Bounds memory if many deliveries are missing. In a sound journal, the queue limit bounds open events.</summary>
    private const int MaxOpenEvents = 200_000;

    private const string Noun = "sequence number";

    private readonly NumberSet _seen = new();
    private readonly NumberSet _delivered = new();
    private readonly NumberSet _filtered = new();
    private readonly NumberSet _reused = new();

    /// <summary>Numbers whose acceptance records a failover may have lost.</summary>
    private readonly NumberSet _inFailover = new();

    /// <summary>Events accepted in unswept records that have no outcome so far: their sequence numbers by event id.</summary>
    private readonly Dictionary<string, long> _open = new(StringComparer.Ordinal);

    /// <summary>The lowest number from which all acceptance records must exist, because no sweep has reached them.</summary>
    private long _firstUnswept = long.MaxValue;

    /// <summary>The lowest number that is too recent to have expired.</summary>
    private long _firstRetained = long.MaxValue;

    private long _lastAccepted;
    private bool _isAfterFailover;

    /// <summary>The outcomes of events up to this number may have been lost in a failover.</summary>
    private long _openUntilFailover;

    // old data: 0.5
    /// <summary>Each explains one gap, because version 0.5.0 deleted dropped and erased events without a tombstone.</summary>
    private long _dropsWithoutTombstone;

    // old data: 0.4
    /// <summary>The outcomes of events that have no sequence number.</summary>
    private (long Delivered, long Removed) _unnumbered;

    /// <summary>Whether any event so far has a sequence number.</summary>
    public bool HasNumbered => _seen.Count > 0;

    /// <summary>Whether any event so far was accepted by a version without sequence numbers.</summary>
    public bool HasUnnumbered { get; private set; }

    /// <summary>Notes that the subscription was created empty. The previous owner's history is not kept completely.</summary>
    public void BeginGeneration()
    {
        MarkSwept();
        _firstRetained = long.MaxValue;
    }

    /// <summary>Notes that a sweep has deleted records up to here.</summary>
    public void MarkSwept()
    {
        (_firstUnswept, _dropsWithoutTombstone) = (long.MaxValue, 0);
        RemoveOpenEvents();
    }

    /// <summary>Notes that a failover lost the preceding records, which may have contained any open event's outcome.</summary>
    public void MarkFailover()
    {
        _openUntilFailover = _seen.Max;
        _isAfterFailover = true;
    }

    /// <summary>Adds one part of a journal record.</summary>
    /// <param name="part">The part.</param>
    /// <param name="isUnswept">Whether it is certain that no sweep has reached the record.</param>
    /// <param name="isRestored">Whether a node rewrote the record from memory after a failover.</param>
    public void Add(SubscriptionEvent part, bool isUnswept, bool isRestored)
    {
        switch (part)
        {
            case EventAccepted accepted:
                AddAccepted(accepted, isUnswept, isRestored);
                break;
            case EventsDelivered delivered:
                foreach (var delivery in delivered.Deliveries)
                {
                    var (wasOpen, number) = (_open.Remove(delivery.Attempt.EventId), delivery.Attempt.Number);
                    _unnumbered.Delivered += wasOpen && number == 0 ? 1 : 0;
                    See(number, acceptedAt: null, isDelivered: true);
                }

                break;
            case EventsSummarized summary:
                foreach (var e in summary.Events)
                {
                    See(e.Number, e.AcceptedAt, e.DeliveredAt is not null);
                    if (e.IsFiltered)
                    {
                        _filtered.Add(e.Number);
                    }
                }

                break;
            case DeliveredEventReplayed replayed:
                See(replayed.Number, acceptedAt: null, isDelivered: !_filtered.Contains(replayed.Number));
                break;
            case EventDropped dropped:
                Drop([dropped.EventId]);
                break;
            case EventsErased erased:
                Drop(erased.EventIds);
                break;
            case SubscriptionCreated { Generation: 1 }:
                _firstUnswept = 1;
                break;
            case SubscriptionRecreated:
                // The events may have expired during the cancellation, which leaves no record.
                _open.Clear();
                break;
            // old data: 0.4
            // This record assigns numbers that no acceptance record contains.
            case EventsNumbered:
                _open.Clear();
                _firstUnswept = long.MaxValue;
                break;
        }
    }

    /// <summary>Adds the balance and any findings to <paramref name="report"/>. Call once, after the last record.</summary>
    public void Close(SubscriptionState state, SubscriptionReport report)
    {
        if (_isAfterFailover)
        {
            _inFailover.Add(_seen.Max + 1, state.LastNumber);
        }

        var undelivered = _filtered.Except(_delivered);
        var (heldNumbered, heldAfterDelivery, filtered) = (0, 0, undelivered.Count);
        foreach (var held in state.Held.Queued.Values.Concat(state.Held.Parked.Values))
        {
            _open.Remove(held.EventId);
            heldAfterDelivery += _delivered.Contains(held.Number) ? 1 : 0;
            filtered -= undelivered.Contains(held.Number) ? 1 : 0;
            heldNumbered += held.Number > 0 ? 1 : 0;
            See(held.Number, acceptedAt: null, isDelivered: false);
        }

        if (state.IsCancelled)
        {
            RemoveOpenEvents();
        }

        var withoutOutcome = new NumberSet();
        foreach (var number in _open.Values.Where(number => number > 0 && !_delivered.Contains(number)))
        {
            withoutOutcome.Add(number);
        }

        var withoutRecord = _seen.GapsIn(Math.Min(_firstRetained, _firstUnswept), state.LastNumber);
        var missing = _seen.GapsIn(_firstUnswept, state.LastNumber).Except(_inFailover);
        var uncertain = withoutRecord.Except(missing);
        missing = UnlessDropped(missing);
        uncertain = UnlessDropped(uncertain);
        var vanished = withoutOutcome.Above(_openUntilFailover);
        var vanishedUnnumbered = _open.Values.Count(number => number == 0);

        Note(report.Damage, missing, "Accepted events have no record");
        Note(report.Damage, vanished, "Accepted events are neither delivered, queued, parked nor dropped");
        Note(report.Damage, _reused, "Several events have the same number");
        if (_seen.Max > state.LastNumber)
        {
            report.Damage.Add($"The journal has sequence number {_seen.Max}, but the state ends at {state.LastNumber}.");
        }

        Note(report.Warnings, uncertain, "Events have no record, probably after a failover or a drop by version 0.5.0");
        Note(report.Warnings, withoutOutcome.Except(vanished), "The outcome of events was lost in a failover");
        if (vanishedUnnumbered > 0)
        {
            report.Warnings.Add($"Events accepted by version 0.4.0 or older have no recorded outcome: {vanishedUnnumbered}.");
        }

        var delivered = _delivered.Count - heldAfterDelivery;
        var dropped = withoutRecord.Count - missing.Count - uncertain.Count;
        report.Balance = new EventBalance(
            delivered + _unnumbered.Delivered,
            state.Held.Queued.Count,
            state.Held.Parked.Count,
            _seen.Count - delivered - filtered - heldNumbered - withoutOutcome.Count + dropped + _unnumbered.Removed,
            _seen.GapsIn(1, state.LastNumber).Count - withoutRecord.Count,
            missing.Count + uncertain.Count + withoutOutcome.Count + vanishedUnnumbered)
        {
            Filtered = filtered,
        };
    }

    private static void Note(List<string> findings, NumberSet numbers, string problem)
    {
        if (numbers.Count > 0)
        {
            findings.Add($"{problem}: {numbers.Describe(Noun)}.");
        }
    }

    private NumberSet UnlessDropped(NumberSet gaps)
    {
        if (gaps.Count > _dropsWithoutTombstone)
        {
            return gaps;
        }

        _dropsWithoutTombstone -= gaps.Count;
        return new NumberSet();
    }

    private void AddAccepted(EventAccepted accepted, bool isUnswept, bool isRestored)
    {
        var number = accepted.Number;
        HasUnnumbered |= number == 0;
        if (_isAfterFailover)
        {
            _inFailover.Add(_seen.Max + 1, number - 1);
        }

        // A restored record can repeat the number of a replayed event.
        if (number > 0 && !isRestored)
        {
            if (number <= _lastAccepted)
            {
                _reused.Add(number);
            }

            _lastAccepted = number;
            _firstUnswept = isUnswept ? Math.Min(_firstUnswept, number) : _firstUnswept;
        }

        _isAfterFailover &= isRestored;
        See(number, accepted.At, isDelivered: false);
        if (accepted.IsFiltered)
        {
            _filtered.Add(number);
        }

        if (isUnswept && accepted.EventId.Length == 0)
        {
            _dropsWithoutTombstone--;
        }
        else if (isUnswept && !accepted.IsFiltered && _open.Count < MaxOpenEvents)
        {
            _open[accepted.EventId] = number;
        }
    }

    private void See(long number, DateTimeOffset? acceptedAt, bool isDelivered)
    {
        if (number <= 0)
        {
            return;
        }

        _seen.Add(number);
        if (isDelivered)
        {
            _delivered.Add(number);
        }

        if (acceptedAt >= retainedSince)
        {
            _firstRetained = Math.Min(_firstRetained, number);
        }
    }

    private void Drop(IReadOnlyList<string> eventIds)
    {
        _dropsWithoutTombstone += eventIds.Count;
        _unnumbered.Removed += eventIds.Count(id => _open.Remove(id, out var number) && number == 0);
    }

    private void RemoveOpenEvents()
    {
        _unnumbered.Removed += _open.Values.Count(number => number == 0);
        _open.Clear();
    }
}
