using System.Collections.Immutable;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>A subscription's queued and parked events, keyed by position.</summary>
/// <param name="Queued">Queued events, oldest first.</param>
/// <param name="Parked">
/// Events that were refused too often or failed their transformation. They are not retried automatically.
/// </param>
/// <param name="Positions">The position of each queued or parked event, by event id.</param>
/// <param name="Deferred">An index of deferred events by due time, since a busy subscription can have thousands.</param>
/// <param name="Bytes">The total payload size of queued and parked events.</param>
public sealed record EventQueue(
    ImmutableSortedDictionary<long, QueuedEvent> Queued,
    ImmutableSortedDictionary<long, QueuedEvent> Parked,
    ImmutableDictionary<string, long> Positions,
    ImmutableSortedSet<(DateTimeOffset Until, long Position)> Deferred,
    long Bytes)
{
    public static readonly EventQueue None = new(
        ImmutableSortedDictionary<long, QueuedEvent>.Empty,
        ImmutableSortedDictionary<long, QueuedEvent>.Empty,
        ImmutableDictionary.Create<string, long>(StringComparer.Ordinal),
        [],
        0);

    /// <summary>Null until an event is replayed, because until then the queue itself gives the order of live events.</summary>
    internal ReplayIndex? Replays { get; private init; }

    /// <summary>Whether any queued event was replayed.</summary>
    internal bool HasReplayed => Replays is not null && Replays.Live.Count < Queued.Count;

    /// <summary>The highest position in <see cref="Parked"/>, which could otherwise be found only by a scan; 0 if none.</summary>
    private long LastParkedPosition { get; init; }

    /// <summary>The parked event that was queued last; null if there is none.</summary>
    public QueuedEvent? LastParked => Parked.GetValueOrDefault(LastParkedPosition);

    /// <summary>The deferred event that is due last, and so was refused most recently; null if there is none.</summary>
    public QueuedEvent? LastDeferred => Deferred.IsEmpty ? null : Queued[Deferred.Max.Position];

    /// <summary>When the first event in the queue started waiting; null if nothing is queued.</summary>
    public DateTimeOffset? OldestQueuedAt => Queued.Values.FirstOrDefault() is { } e ? e.UnparkedAt ?? e.QueuedAt : null;

    /// <summary>The lowest sequence number of an event that was never delivered or parked; null if there is none.</summary>
    public long? FirstPending
    {
        get
        {
            if (Replays is not null)
            {
                return Replays.Live.IsEmpty ? null : Queued[Replays.Live.Min].Number;
            }

            foreach (var (_, oldest) in Queued)
            {
                return oldest.Number;
            }

            return null;
        }
    }

    /// <summary>The number of queued and parked events.</summary>
    public int Count => Positions.Count;

    /// <summary>Finds a queued or parked event by id.</summary>
    public QueuedEvent? Find(string eventId) =>
        Positions.TryGetValue(eventId, out var position) ? Queued.GetValueOrDefault(position) ?? Parked[position] : null;

    public bool IsParked(string eventId) => Positions.TryGetValue(eventId, out var position) && Parked.ContainsKey(position);

    /// <summary>
    /// Adds an event at its position. A known id is ignored: two nodes can both accept an event if one was frozen and has not yet
    /// noticed that the other took over.
    /// </summary>
    public EventQueue Enqueue(QueuedEvent held) => Positions.ContainsKey(held.EventId) ? this : this with
    {
        Queued = Queued.Add(held.Position, held),
        Replays = (held.IsReplayed ? Replays ?? ReplayIndex.Create(Queued) : Replays)?.Add(held),
        Positions = Positions.Add(held.EventId, held.Position),
        Bytes = Bytes + held.Payload.Length,
    };

    /// <summary>Removes a queued or parked event. An unknown id is ignored.</summary>
    public EventQueue Remove(string eventId)
    {
        if (Find(eventId) is not { } held)
        {
            return this;
        }

        var parked = Parked.Remove(held.Position);
        return Count == 1 ? None : this with
        {
            Queued = Queued.Remove(held.Position),
            Replays = Replays?.Remove(held),
            Parked = parked,
            LastParkedPosition = LastPositionIn(parked),
            Positions = Positions.Remove(eventId),
            Deferred = Without(Deferred, held),
            Bytes = Bytes - held.Payload.Length,
        };
    }

    /// <summary>Removes a batch of delivered events, rebuilding the immutable trees only once. Unknown ids are ignored.</summary>
    public EventQueue RemoveAll(IReadOnlyList<EventDelivered> delivered)
    {
        if (delivered is [var only])
        {
            return Remove(only.Attempt.EventId);
        }

        var (queued, parked, positions, deferred, bytes) = (Queued.ToBuilder(), Parked, Positions.ToBuilder(), Deferred, Bytes);
        var replays = Replays;
        for (var i = 0; i < delivered.Count; i++)
        {
            var eventId = delivered[i].Attempt.EventId;
            if (!positions.TryGetValue(eventId, out var position))
            {
                continue;
            }

            var held = queued.TryGetValue(position, out var undelivered) ? undelivered : parked[position];
            queued.Remove(position);
            replays = replays?.Remove(held);
            parked = parked.Remove(position);
            positions.Remove(eventId);
            deferred = Without(deferred, held);
            bytes -= held.Payload.Length;
        }

        return positions.Count == 0
            ? None
            : new EventQueue(queued.ToImmutable(), parked, positions.ToImmutable(), deferred, bytes)
            {
                Replays = replays,
                LastParkedPosition = LastPositionIn(parked),
            };
    }

    /// <summary>Counts a refusal, and defers or parks the event.</summary>
    /// <param name="eventId">The refused event.</param>
    /// <param name="deferral">How long to defer the event; null parks it.</param>
    /// <param name="delivered">The subscription's delivery count.</param>
    /// <param name="reason">The refused attempt.</param>
    public EventQueue Refuse(string eventId, Backoff? deferral, long delivered, AttemptRecord? reason = null)
    {
        if (!Positions.TryGetValue(eventId, out var position) || !Queued.TryGetValue(position, out var held))
        {
            return this;
        }

        var refused = held with
        {
            Refusals = held.Refusals + 1,
            Deferral = deferral,
            Reason = reason,
            DeliveredBefore = held.Refusals == 0 ? delivered : held.DeliveredBefore,
        };
        return deferral is { } wait
            ? this with
            {
                Queued = Queued.SetItem(position, refused),
                Deferred = Without(Deferred, held).Add((wait.Until, position)),
            }
            : Park(held, refused);
    }

    /// <summary>Parks a queued event without counting a refusal. An id that is not queued is ignored.</summary>
    public EventQueue Park(string eventId, AttemptRecord reason) =>
        Positions.TryGetValue(eventId, out var position) && Queued.TryGetValue(position, out var held)
            ? Park(held, held with { Deferral = null, Reason = reason })
            : this;

    /// <summary>Makes deferred events due immediately and resets their refusal counts.</summary>
    /// <param name="only">The event ids; null for all deferred events.</param>
    public EventQueue EndDeferrals(IReadOnlySet<string>? only = null)
    {
        var ended = only is null
            ? Deferred
            : Deferred.Where(d => only.Contains(Queued[d.Position].EventId)).ToImmutableSortedSet();
        return ended.IsEmpty
            ? this
            : this with
            {
                Queued = Queued.SetItems(
                    ended.Select(deferred =>
                        KeyValuePair.Create(
                            deferred.Position,
                            Queued[deferred.Position] with
                            {
                                Refusals = 0,
                                Deferral = null,
                                Reason = null,
                                DeliveredBefore = 0,
                            }))),
                Deferred = Deferred.Except(ended),
            };
    }

    /// <summary>Moves a parked event to the end of the queue and resets its refusal count.</summary>
    /// <param name="eventId">The parked event.</param>
    /// <param name="position">The event's new position.</param>
    /// <param name="payloadRecord">The number of the journal record that now contains the payload.</param>
    /// <param name="at">The time of the replay.</param>
    public EventQueue Replay(string eventId, long position, long payloadRecord, DateTimeOffset at)
    {
        var held = Find(eventId);
        return held is null
            ? this
            : Remove(eventId)
                .Enqueue(
                    held with
                    {
                        Position = position,
                        PayloadRecord = payloadRecord,
                        Refusals = 0,
                        Deferral = null,
                        Reason = null,
                        DeliveredBefore = 0,
                        IsReplayed = true,
                        UnparkedAt = at,
                    });
    }

    /// <summary>Removes the response excerpts of expired reasons. Returns this instance if there are none.</summary>
    public EventQueue WithoutExcerpts(Func<AttemptRecord, bool> hasExpired)
    {
        var (queued, parked) = (Strip(Queued), Strip(Parked));
        return queued == Queued && parked == Parked ? this : this with { Queued = queued, Parked = parked };

        ImmutableSortedDictionary<long, QueuedEvent> Strip(ImmutableSortedDictionary<long, QueuedEvent> events) =>
            events.Values.Where(e => e.Reason is { } reason && hasExpired(reason))
                .Aggregate(events, (all, e) => all.SetItem(e.Position, e with { Reason = e.Reason! with { Excerpt = null } }));
    }

    // old data: 0.4
    /// <summary>Whether any event lacks a sequence number, which versions up to 0.4 did not assign.</summary>
    public bool HasUnnumbered => Queued.Values.Concat(Parked.Values).Any(held => held.Number == 0);

    /// <summary>Assigns sequence numbers after <paramref name="last"/> to unnumbered events, in order of position.</summary>
    /// <returns>The updated queue and the last number assigned.</returns>
    public (EventQueue Held, long Last) NumberFrom(long last)
    {
        var (queued, parked) = (Queued.ToBuilder(), Parked.ToBuilder());
        foreach (var held in Queued.Values.Concat(Parked.Values).Where(held => held.Number == 0).OrderBy(held => held.Position))
        {
            (Queued.ContainsKey(held.Position) ? queued : parked)[held.Position] = held with { Number = ++last };
        }

        return (Restore(queued.ToImmutable(), parked.ToImmutable()), last);
    }

    /// <summary>Rebuilds the indexes and totals from the events.</summary>
    public static EventQueue Restore(
        ImmutableSortedDictionary<long, QueuedEvent> queued, ImmutableSortedDictionary<long, QueuedEvent> parked)
    {
        var all = queued.Values.Concat(parked.Values);
        return new EventQueue(
            queued,
            parked,
            all.ToImmutableDictionary(e => e.EventId, e => e.Position, StringComparer.Ordinal),
            [.. queued.Values.Where(e => e.Deferral is not null).Select(e => (e.Deferral!.Until, e.Position))],
            all.Sum(e => (long)e.Payload.Length))
        {
            Replays = queued.Values.Any(e => e.IsReplayed) ? ReplayIndex.Create(queued) : null,
            LastParkedPosition = parked.Keys.LastOrDefault(),
        };
    }

    private EventQueue Park(QueuedEvent held, QueuedEvent parked) => this with
    {
        Queued = Queued.Remove(held.Position),
        Replays = Replays?.Remove(held),
        Parked = Parked.Add(held.Position, parked),
        LastParkedPosition = Math.Max(LastParkedPosition, held.Position),
        Deferred = Without(Deferred, held),
    };

    /// <summary>The highest position in <paramref name="remaining"/>, a subset of <see cref="Parked"/>.</summary>
    private long LastPositionIn(ImmutableSortedDictionary<long, QueuedEvent> remaining) =>
        LastParkedPosition == 0 || remaining.ContainsKey(LastParkedPosition)
            ? LastParkedPosition
            : remaining.Keys.LastOrDefault();

    private static ImmutableSortedSet<(DateTimeOffset Until, long Position)> Without(
        ImmutableSortedSet<(DateTimeOffset Until, long Position)> deferred,
        QueuedEvent held
    ) => held.Deferral is { } deferral ? deferred.Remove((deferral.Until, held.Position)) : deferred;
}
