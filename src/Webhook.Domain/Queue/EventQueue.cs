using System.Collections.Immutable;
using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>All events that a subscription holds: the outbox and the parked ones, each by position.</summary>
/// <param name="Outbox">Undelivered and not parked, oldest first.</param>
/// <param name="Parked">Refused too often, or without the form that was asked for; never again sent by themselves.</param>
/// <param name="Positions">Event id to position, of both.</param>
/// <param name="Deferred">The outbox's events that are deferred, by when they are due again: a busy subscription may hold
/// thousands.</param>
/// <param name="Bytes">Payload bytes of both.</param>
public sealed record EventQueue(
    ImmutableSortedDictionary<long, QueuedEvent> Outbox,
    ImmutableSortedDictionary<long, QueuedEvent> Parked,
    ImmutableDictionary<string, long> Positions,
    ImmutableSortedSet<(DateTimeOffset Until, long Position)> Deferred,
    long Bytes)
{
    /// <summary>Nothing held.</summary>
    public static readonly EventQueue None = new(
        ImmutableSortedDictionary<long, QueuedEvent>.Empty,
        ImmutableSortedDictionary<long, QueuedEvent>.Empty,
        ImmutableDictionary.Create<string, long>(StringComparer.Ordinal),
        [],
        0);

    /// <summary>
    /// Numbers of the outbox's events that were never delivered or parked. Null as long as none is sent again: then all are, in
    /// this order.
    /// </summary>
    private ImmutableSortedSet<long>? Pending { get; init; }

    /// <summary>The lowest number of an event that was never delivered or parked; null for none.</summary>
    public long? FirstPending
    {
        get
        {
            if (Pending is not null)
            {
                return Pending.IsEmpty ? null : Pending.Min;
            }

            foreach (var (_, oldest) in Outbox)
            {
                return oldest.Number;
            }

            return null;
        }
    }

    /// <summary>How many events are held.</summary>
    public int Count => Positions.Count;

    /// <summary>The held event with this id, or null.</summary>
    public QueuedEvent? Find(string eventId) =>
        Positions.TryGetValue(eventId, out var position) ? Outbox.GetValueOrDefault(position) ?? Parked[position] : null;

    /// <summary>Whether the event with this id is held and parked.</summary>
    public bool IsParked(string eventId) => Positions.TryGetValue(eventId, out var position) && Parked.ContainsKey(position);

    /// <summary>
    /// Queues <paramref name="held"/> at its position; the same if its id is held already, as two nodes that write by turns
    /// (one was frozen and does not know yet that the other took over) can both have accepted it.
    /// </summary>
    public EventQueue Queue(QueuedEvent held) => Positions.ContainsKey(held.EventId) ? this : this with
    {
        Outbox = Outbox.Add(held.Position, held),
        Pending = held.IsReplayed ? Pending ?? PendingIn(Outbox) : Pending?.Add(held.Number),
        Positions = Positions.Add(held.EventId, held.Position),
        Bytes = Bytes + held.Payload.Length,
    };

    /// <summary>Removes the event with this id; the same if it is not held.</summary>
    public EventQueue Remove(string eventId)
    {
        if (Find(eventId) is not { } held)
        {
            return this;
        }

        return Count == 1 ? None : this with
        {
            Outbox = Outbox.Remove(held.Position),
            Pending = Pending?.Remove(held.Number),
            Parked = Parked.Remove(held.Position),
            Positions = Positions.Remove(eventId),
            Deferred = Without(Deferred, held),
            Bytes = Bytes - held.Payload.Length,
        };
    }

    /// <summary>
    /// Removes the events with these ids, as far as they are held: the trees that all stand in are changed once for all.
    /// </summary>
    public EventQueue RemoveAll(IReadOnlyList<EventDelivered> delivered)
    {
        if (delivered is [var only])
        {
            return Remove(only.Attempt.EventId);
        }

        var (outbox, parked, positions, deferred, bytes) = (Outbox.ToBuilder(), Parked, Positions.ToBuilder(), Deferred, Bytes);
        var pending = Pending;
        for (var i = 0; i < delivered.Count; i++)
        {
            var eventId = delivered[i].Attempt.EventId;
            if (!positions.TryGetValue(eventId, out var position))
            {
                continue;
            }

            var held = outbox.TryGetValue(position, out var undelivered) ? undelivered : parked[position];
            outbox.Remove(position);
            pending = pending?.Remove(held.Number);
            parked = parked.Remove(position);
            positions.Remove(eventId);
            deferred = Without(deferred, held);
            bytes -= held.Payload.Length;
        }

        return positions.Count == 0
            ? None
            : new EventQueue(outbox.ToImmutable(), parked, positions.ToImmutable(), deferred, bytes) { Pending = pending };
    }

    /// <summary>Counts a refusal of the event with this id.</summary>
    /// <param name="eventId">The id.</param>
    /// <param name="deferral">Until when it is deferred; null parks it.</param>
    /// <param name="delivered">How many events the subscription has delivered.</param>
    public EventQueue Refuse(string eventId, Backoff? deferral, long delivered)
    {
        if (!Positions.TryGetValue(eventId, out var position) || !Outbox.TryGetValue(position, out var held))
        {
            return this;
        }

        var refused = held with
        {
            Refusals = held.Refusals + 1,
            Deferral = deferral,
            DeliveredBefore = held.Refusals == 0 ? delivered : held.DeliveredBefore,
        };
        return deferral is { } wait
            ? this with
            {
                Outbox = Outbox.SetItem(position, refused),
                Deferred = Without(Deferred, held).Add((wait.Until, position)),
            }
            : Park(held, refused);
    }

    /// <summary>
    /// Parks the event with this id, though the endpoint did not refuse it; the same if it is not in the outbox.
    /// </summary>
    public EventQueue Park(string eventId) =>
        Positions.TryGetValue(eventId, out var position) && Outbox.TryGetValue(position, out var held)
            ? Park(held, held with { Deferral = null })
            : this;

    /// <summary>Lets deferred events be sent again at once, their refusals forgotten.</summary>
    /// <param name="only">Their ids; null for all.</param>
    public EventQueue EndDeferrals(IReadOnlySet<string>? only = null)
    {
        var ended = only is null
            ? Deferred
            : Deferred.Where(d => only.Contains(Outbox[d.Position].EventId)).ToImmutableSortedSet();
        return ended.IsEmpty
            ? this
            : this with
            {
                Outbox = Outbox.SetItems(
                    ended.Select(deferred =>
                        KeyValuePair.Create(
                            deferred.Position,
                            Outbox[deferred.Position] with
                            {
                                Refusals = 0,
                                Deferral = null,
                                DeliveredBefore = 0,
                            }))),
                Deferred = Deferred.Except(ended),
            };
    }

    /// <summary>Moves the parked event with this id to the end of the outbox, its refusals forgotten.</summary>
    /// <param name="eventId">Its id.</param>
    /// <param name="position">Its position.</param>
    /// <param name="payloadRecord">Number of the record that has its payload from now on.</param>
    public EventQueue Replay(string eventId, long position, long payloadRecord)
    {
        var held = Find(eventId);
        return held is null
            ? this
            : Remove(eventId)
                .Queue(
                    held with
                    {
                        Position = position,
                        PayloadRecord = payloadRecord,
                        Refusals = 0,
                        Deferral = null,
                        DeliveredBefore = 0,
                        IsReplayed = true,
                    });
    }

    // compat: 0.4
    /// <summary>Whether it holds events of an earlier version, which have no number.</summary>
    public bool HasUnnumbered => Outbox.Values.Concat(Parked.Values).Any(held => held.Number == 0);

    /// <summary>Numbers the events that have no number from <paramref name="last"/> + 1 on, by position.</summary>
    /// <returns>The events, and the last number.</returns>
    public (EventQueue Held, long Last) NumberFrom(long last)
    {
        var (outbox, parked) = (Outbox.ToBuilder(), Parked.ToBuilder());
        foreach (var held in Outbox.Values.Concat(Parked.Values).Where(held => held.Number == 0).OrderBy(held => held.Position))
        {
            (Outbox.ContainsKey(held.Position) ? outbox : parked)[held.Position] = held with { Number = ++last };
        }

        return (Restore(outbox.ToImmutable(), parked.ToImmutable()), last);
    }

    /// <summary>All that follows from the events themselves.</summary>
    public static EventQueue Restore(
        ImmutableSortedDictionary<long, QueuedEvent> outbox, ImmutableSortedDictionary<long, QueuedEvent> parked)
    {
        var all = outbox.Values.Concat(parked.Values);
        return new EventQueue(
            outbox,
            parked,
            all.ToImmutableDictionary(e => e.EventId, e => e.Position, StringComparer.Ordinal),
            [.. outbox.Values.Where(e => e.Deferral is not null).Select(e => (e.Deferral!.Until, e.Position))],
            all.Sum(e => (long)e.Payload.Length))
        {
            Pending = outbox.Values.Any(e => e.IsReplayed) ? PendingIn(outbox) : null,
        };
    }

    private EventQueue Park(QueuedEvent held, QueuedEvent parked) => this with
    {
        Outbox = Outbox.Remove(held.Position),
        Pending = Pending?.Remove(held.Number),
        Parked = Parked.Add(held.Position, parked),
        Deferred = Without(Deferred, held),
    };

    private static ImmutableSortedSet<long> PendingIn(ImmutableSortedDictionary<long, QueuedEvent> outbox) =>
        [.. outbox.Values.Where(e => !e.IsReplayed).Select(e => e.Number)];

    private static ImmutableSortedSet<(DateTimeOffset Until, long Position)> Without(
        ImmutableSortedSet<(DateTimeOffset Until, long Position)> deferred,
        QueuedEvent held
    ) => held.Deferral is { } deferral ? deferred.Remove((deferral.Until, held.Position)) : deferred;
}
