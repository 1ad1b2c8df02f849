using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Turns acceptances and deliveries into delivery statement lines. They may arrive in any order and more than once. The
/// acceptance time alone decides whether an event is in range. An acceptance opens a line and the first delivery completes it,
/// so only undelivered events stay in memory.
/// </summary>
/// <param name="scope">The time range and the subscription's state.</param>
/// <param name="hasFullHistory">Whether no summary has expired since the subscription was created.</param>
internal sealed class StatementBuilder(StatementScope scope, bool hasFullHistory)
{
    /// <summary>Events in the range that have no line yet, and deliveries whose acceptance is unknown so far.</summary>
    private readonly Dictionary<long, EventSummary> _open = [];

    /// <summary>The sequence numbers accepted in the range, as a sparse bitmap.</summary>
    private readonly Dictionary<long, ulong> _inRange = [];

    private long _lastBefore;
    private long _firstAfter = long.MaxValue;
    private long _highest;

    /// <summary>The lowest sequence number in the range from which all later events are certain to be retained.</summary>
    private long _firstRetained = long.MaxValue;

    /// <summary>
    /// The lowest retained sequence number that is neither queued nor parked. Queued and parked events are excluded because they
    /// are kept after the events around them have expired.
    /// </summary>
    private long _firstSettled = long.MaxValue;

    /// <summary>Whether the builder has seen an event that was accepted after the end of the time range.</summary>
    public bool HasPassedRange => _firstAfter < long.MaxValue;

    /// <summary>Adds an acceptance or a delivery. Returns the event's CSV line once both are known; otherwise null.</summary>
    public StatementLine? Add(EventSummary entry)
    {
        var number = entry.Number;
        if (_open.Remove(number, out var known))
        {
            entry = known.With(entry);
        }
        else if (IsInRange(number))
        {
            return null;
        }

        if (entry.AcceptedAt is not { } acceptedAt)
        {
            if (number > _lastBefore && number < _firstAfter)
            {
                _open[number] = entry;
            }
        }
        else if (acceptedAt < scope.Since)
        {
            _lastBefore = Math.Max(_lastBefore, number);
        }
        else if (acceptedAt >= scope.Until)
        {
            _firstAfter = Math.Min(_firstAfter, number);
        }
        else
        {
            MarkInRange(number, acceptedAt);
            // A filtered event that has been replayed is queued or parked until it is delivered.
            if (entry.Outcome is { } outcome && (entry.DeliveredAt is not null || !scope.Held.ContainsKey(number)))
            {
                return new StatementLine(entry, outcome);
            }

            _open[number] = entry;
        }

        return null;
    }

    /// <summary>
    /// Returns the lines that <see cref="Add"/> has not completed: <c>undelivered</c> or <c>parked</c> if the subscription
    /// still has the event, and otherwise <c>removed</c> or <c>unknown</c>.
    /// </summary>
    public List<StatementLine> RemainingLines()
    {
        var held = new List<StatementLine>();
        foreach (var e in scope.Held.Values)
        {
            var summary = new EventSummary(e.Number, e.EventId).Accepted(e.AcceptedAt!.Value, default);
            var known = _open.GetValueOrDefault(e.Number);
            if (IsInRange(e.Number) ? known is not null : summary.AcceptedAt >= scope.Since && summary.AcceptedAt < scope.Until)
            {
                MarkInRange(e.Number, summary.AcceptedAt!.Value);
                known = _open[e.Number] = known?.With(summary) ?? summary;
                held.Add(new StatementLine(known, known.DeliveredAt is null ? e.State : EventFilter.Delivered));
            }
        }

        var others = _open.Keys.Where(IsInRange).Concat(Gaps()).Where(number => !scope.Held.ContainsKey(number)).Order();
        return [.. others.Select(LineFor), .. held];
    }

    private StatementLine LineFor(long number) => _open.GetValueOrDefault(number) switch
    {
        { Outcome: { } outcome } ended => new StatementLine(ended, outcome),
        // The event was accepted or delivered while the delivery statement was being read, so report it as undelivered.
        { EventId.Length: > 0 } queued when number > scope.CompleteUntil => new StatementLine(queued, EventFilter.Undelivered),
        // The tombstone of a dropped or erased event.
        { EventId.Length: 0 } => new StatementLine(new EventSummary(number, ""), EventStates.Removed),
        var accepted => LineWithoutOutcome(number, accepted),
    };

    private StatementLine LineWithoutOutcome(long number, EventSummary? accepted)
    {
        var state = EventStates.WithoutOutcome(number, scope.Start);
        var shown = state == EventStates.Unknown ? accepted : null;
        return new StatementLine(shown ?? new EventSummary(number, ""), state);
    }

    /// <summary>
    /// Returns the sequence numbers that have no acceptance record, because a failover lost it or version 0.5.0 dropped it. A gap
    /// appears in the delivery statement of the event before it or, if there is none, of the first event.
    /// </summary>
    private IEnumerable<long> Gaps()
    {
        var first = hasFullHistory || _lastBefore > 0 ? _firstRetained : _firstSettled;
        if (first == long.MaxValue)
        {
            yield break;
        }

        var after = hasFullHistory && scope.CreationRecord == 1 && _lastBefore == 0 ? 0 : Math.Max(first, _lastBefore);
        var last = Math.Min(_firstAfter - 1, Math.Max(_highest, scope.CompleteUntil));
        for (var number = after + 1; number <= last; number++)
        {
            if (!IsInRange(number))
            {
                yield return number;
            }
        }
    }

    private void MarkInRange(long number, DateTimeOffset acceptedAt)
    {
        _inRange[number / 64] = _inRange.GetValueOrDefault(number / 64) | (1UL << (int)(number % 64));
        _highest = Math.Max(_highest, number);
        if (acceptedAt >= scope.RetainedSince)
        {
            _firstRetained = Math.Min(_firstRetained, number);
            _firstSettled = scope.Held.ContainsKey(number) ? _firstSettled : Math.Min(_firstSettled, number);
        }
    }

    private bool IsInRange(long number) => (_inRange.GetValueOrDefault(number / 64) & (1UL << (int)(number % 64))) != 0;
}

/// <summary>Which events a delivery statement covers, and the subscription's state when it was requested.</summary>
/// <param name="SubscriptionId">The subscription.</param>
/// <param name="Since">Events accepted at or after this time.</param>
/// <param name="Until">Events accepted before this time.</param>
/// <param name="RetainedSince">Events accepted before this time may have expired from statements.</param>
/// <param name="Start">Where the subscription's records start, and which of them are follow-ups.</param>
/// <param name="CompleteUntil">The <c>webhook-complete-until</c> value, read before <paramref name="Held"/>.</param>
/// <param name="Held">Queued and parked events by sequence number.</param>
internal sealed record StatementScope(
    string SubscriptionId, DateTimeOffset Since, DateTimeOffset Until, DateTimeOffset RetainedSince, GenerationStart Start,
    long CompleteUntil, IReadOnlyDictionary<long, EventView> Held)
{
    /// <summary>The record that created the subscription. Earlier records belong to a previous owner of the id.</summary>
    public long CreationRecord => Start.Record;
}
