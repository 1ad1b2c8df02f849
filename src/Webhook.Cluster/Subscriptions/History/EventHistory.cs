using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// What only the journal still knows: delivered events and attempts that the actor no longer holds. Reads beside the actor,
/// so that a long look back never holds up a delivery.
/// </summary>
/// <param name="journal">Reads the records.</param>
/// <param name="recordsAtMost">Most records that one search reads. The next page continues from there.</param>
public sealed class EventHistory(JournalReader journal, int recordsAtMost = 10_000)
{
    /// <summary>What is said of an event that nothing is left of.</summary>
    public const string PayloadGone =
        "No event with this id is held. If it was delivered, its payload has been deleted since: payloads are kept for a limited "
            + "time after the delivery.";

    private const int PageSize = 100;

    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Searches at a time on a node: the journal needs the database more.</summary>
    private static readonly SemaphoreSlim Searches = new(2);

    private static readonly string[] Deliveries =
    [
        JournalRecords.EventsDelivered,
        JournalRecords.EventAcceptedAfterDeliveries,
        JournalRecords.EventsAccepted,
    ];
    private static readonly string[] Drops = [JournalRecords.EventDropped, JournalRecords.EventsErased];
    private static readonly string[] All = [.. JournalRecords.WithPersonalData, .. Drops];

    private readonly ReplayIndex _replays = new(journal);

    /// <summary>
    /// Delivered events, each once, by its latest delivery, the newest first. One that is being sent again is missing until it is
    /// delivered.
    /// </summary>
    /// <param name="subscriptionId">The subscription.</param>
    /// <param name="start">Where its present generation begins.</param>
    /// <param name="filter">Which of them.</param>
    /// <param name="before">The page starts below this place; null for the newest.</param>
    /// <param name="limit">At least this many where there are so many; the events of one record stay together.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <returns>The page. It says how far back it looked when that took all the records or the time that one search may
    /// take.</returns>
    public async Task<EventList> DeliveredAsync(
        string subscriptionId, long start, EventFilter filter, long? before, int limit, CancellationToken cancellation)
    {
        await Searches.WaitAsync(cancellation);
        try
        {
            return await FindDeliveredAsync(subscriptionId, start, filter, (before ?? long.MaxValue) - 1, limit, cancellation);
        }
        finally
        {
            Searches.Release();
        }
    }

    /// <summary>
    /// Delivered events with their payloads, oldest first, whose delivery ended from <paramref name="since"/> to before
    /// <paramref name="until"/>.
    /// </summary>
    public IAsyncEnumerable<EventAccepted> DeliveredBetweenAsync(
        string subscriptionId, long start, DateTimeOffset since, DateTimeOffset until, CancellationToken cancellation) =>
        DeliveriesAsync(
            subscriptionId, start, since, until, (_, a) => a.EndedAt >= since && a.EndedAt < until, cancellation);

    /// <summary>
    /// The delivered events with these ids and their payloads, the one that was delivered first first. Those are missing that the
    /// journal tells nothing of any more.
    /// </summary>
    /// <param name="subscriptionId">The subscription.</param>
    /// <param name="events">Ids, each with the number of the first record that may tell of it.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public async IAsyncEnumerable<EventAccepted> DeliveredByIdAsync(
        string subscriptionId,
        IReadOnlyDictionary<string, long> events,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var from = events.Values.Min();
        var missing = events.ToDictionary(StringComparer.Ordinal);
        await foreach (var delivered in DeliveriesAsync(
                subscriptionId, from, since: null, until: DateTimeOffset.MaxValue,
                (record, a) => record >= missing.GetValueOrDefault(a.EventId, long.MaxValue), cancellation))
        {
            missing.Remove(delivered.EventId);
            yield return delivered;
            if (missing.Count == 0)
            {
                yield break;
            }
        }
    }

    /// <summary>
    /// Which events were dropped for good, or erased, since the record <paramref name="from"/>, with the number of the record
    /// that says so.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, long>> DroppedAsync(
        string subscriptionId, long from, CancellationToken cancellation)
    {
        var dropped = new Dictionary<string, long>(StringComparer.Ordinal);
        await foreach (var row in journal.ReadRareAsync(subscriptionId, from, Drops, cancellation))
        {
            foreach (var eventId in DroppedIn(PartsOf(row)[0]))
            {
                dropped[eventId] = row.SequenceNumber;
            }
        }

        return dropped;
    }

    /// <summary>All that is known of one event, but for the command; null when it is neither held nor in the journal.</summary>
    internal async Task<EventDetail?> DetailAsync(
        string subscriptionId, string eventId, EventFound found, CancellationToken cancellation)
    {
        // The first that the journal still has: where it was sent again, that record outlives the one that accepted it.
        EventAccepted? first = null;
        var attempts = new List<AttemptRecord>();
        DateTimeOffset? deliveredAt = null;
        var droppedAt = 0L;
        await foreach (var row in
            journal.ReadAsync(subscriptionId, found.PayloadRecord, long.MaxValue, All, descending: false, cancellation))
        {
            foreach (var happened in PartsOf(row))
            {
                if (first is null && PayloadIn([happened], eventId) is { } stored)
                {
                    first = stored.At == default ? stored with { At = happened.At } : stored;
                }

                if (DroppedIn(happened).Contains(eventId))
                {
                    (first, deliveredAt, droppedAt) = (null, null, row.SequenceNumber);
                    attempts.Clear();
                }

                // A POST that was under way as its event was dropped may have ended later.
                if (AttemptOf(happened, eventId) is { } attempt && attempt.PayloadRecord > droppedAt)
                {
                    attempts.Add(attempt);
                    deliveredAt = attempt.Outcome == Outcome.Delivered ? attempt.EndedAt : deliveredAt;
                }
            }
        }

        var payload = found.Held is null ? first?.Payload ?? default : found.Payload;
        var acceptedAt = found.Held?.AcceptedAt ?? first?.At;
        if (payload.IsEmpty || acceptedAt is null || (found.Held is null && deliveredAt is null))
        {
            return null;
        }

        using var document = JsonDocument.Parse(payload);
        return new EventDetail(
            eventId, found.Held?.State ?? "delivered", acceptedAt.Value, found.Held is null ? deliveredAt : null,
            found.Held?.Refusals ?? 0, found.Held?.NextDueAt, document.RootElement.Clone(), attempts, Curl: "")
        {
            Number = found.Held?.Number ?? attempts[^1].Number,
        };
    }

    /// <summary>
    /// Wanted deliveries with their payloads, oldest first, but for events that were dropped since. The search begins at the
    /// record <paramref name="start"/>, and at <paramref name="since"/>.
    /// </summary>
    private async IAsyncEnumerable<EventAccepted> DeliveriesAsync(
        string subscriptionId, long start, DateTimeOffset? since, DateTimeOffset until, Func<long, AttemptRecord, bool> isWanted,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        // What was accepted or sent again before it was dropped counts no longer, though its POST may have ended later.
        var dropped = await DroppedAsync(subscriptionId, start, cancellation);
        var first = since is { } time ? await journal.FirstSinceAsync(subscriptionId, start, time, cancellation) : start;
        // Events that were accepted together are most often delivered one after the other: their record is read once.
        (long At, IReadOnlyList<SubscriptionEvent> Parts) accepted = (0, []);
        await foreach (var row in
            journal.ReadAsync(subscriptionId, first, long.MaxValue, Deliveries, descending: false, cancellation))
        {
            var parts = PartsOf(row);
            if (parts[0].At - JournalReader.ClockMargin >= until)
            {
                // Deliveries are recorded within seconds, and so are all that follow.
                yield break;
            }

            foreach (var delivery in parts.OfType<EventsDelivered>().SelectMany(d => d.Deliveries)
                    .Where(d =>
                        isWanted(row.SequenceNumber, d.Attempt)
                        && d.Attempt.PayloadRecord > dropped.GetValueOrDefault(d.Attempt.EventId)))
            {
                var at = delivery.Attempt.PayloadRecord;
                var late = LateIn(delivery);
                if (late is null && accepted.At != at)
                {
                    accepted = (at, await AcceptedAtAsync(subscriptionId, at, cancellation));
                }

                if ((late ?? PayloadIn(accepted.Parts, delivery.Attempt.EventId)) is { } found)
                {
                    yield return found with { Number = delivery.Attempt.Number };
                }
            }
        }
    }

    private async Task<EventList> FindDeliveredAsync(
        string subscriptionId, long start, EventFilter filter, long to, int limit, CancellationToken cancellation)
    {
        var events = new List<EventView>();
        var began = Stopwatch.GetTimestamp();
        var pageSize = filter.Search is null ? Math.Min(limit, PageSize) : PageSize;
        for (var read = pageSize; ; read += pageSize)
        {
            var page = await journal.PageAsync(subscriptionId, start, to, Deliveries, descending: true, pageSize, cancellation);
            if (page.Count == 0)
            {
                return new EventList(events, null);
            }

            var accepted = await AcceptancesAsync(subscriptionId, page, cancellation);
            var replayed = await _replays.SinceAsync(subscriptionId, page[^1].SequenceNumber, cancellation);
            foreach (var row in page)
            {
                foreach (var attempt in DeliveriesIn(row).Select(d => d.Attempt)
                        .Where(a => replayed.GetValueOrDefault(a.EventId) < row.SequenceNumber)
                        .Reverse())
                {
                    var acceptance = accepted.GetValueOrDefault((attempt.PayloadRecord, attempt.EventId));
                    if (filter.Finds(attempt.EventId, attempt.Number, acceptance?.Learner, attempt.EndedAt))
                    {
                        events.Add(
                            new EventView(
                                attempt.EventId, EventFilter.Delivered, acceptance?.At, attempt.EndedAt, acceptance?.Bytes, 0,
                                null, row.SequenceNumber)
                            {
                                Learner = acceptance?.Learner?.ForList(),
                                Number = attempt.Number,
                            });
                    }
                }

                if (events.Count >= limit)
                {
                    return new EventList(events, row.SequenceNumber);
                }
            }

            if (page.Count < pageSize)
            {
                return new EventList(events, null);
            }

            to = page[^1].SequenceNumber - 1;
            var recordedAt = PartsOf(page[^1])[0].At;
            if (recordedAt < filter.Since - JournalReader.ClockMargin)
            {
                return new EventList(events, null);
            }

            if (read >= recordsAtMost || Stopwatch.GetElapsedTime(began) > SearchTimeout)
            {
                return new EventList(events, page[^1].SequenceNumber) { SearchedBackTo = recordedAt };
            }

            // What is left out, most often after a long replay, comes in a row.
            pageSize = PageSize;
        }
    }

    /// <summary>
    /// What lists show of the payloads that a page's deliveries name, by record and event. The payloads themselves could fill the
    /// memory.
    /// </summary>
    private async Task<Dictionary<(long PayloadRecord, string EventId), Acceptance>> AcceptancesAsync(
        string subscriptionId, IReadOnlyList<JournalRow> page, CancellationToken cancellation)
    {
        var found = new Dictionary<(long, string), Acceptance>();
        var wanted = new HashSet<(long PayloadRecord, string EventId)>();
        foreach (var delivery in page.SelectMany(DeliveriesIn))
        {
            var key = (delivery.Attempt.PayloadRecord, delivery.Attempt.EventId);
            if (LateIn(delivery) is { } late)
            {
                found[key] = Acceptance.Of(late);
            }
            else
            {
                wanted.Add(key);
            }
        }

        // Mostly they are on the same page.
        Take(page);
        foreach (var numbers in wanted.Select(w => w.PayloadRecord).Distinct().Except(page.Select(row => row.SequenceNumber))
                .Chunk(PageSize)
                .ToList())
        {
            Take(await journal.RowsAsync(subscriptionId, numbers, cancellation));
        }

        return found;

        void Take(IReadOnlyList<JournalRow> rows)
        {
            var events = wanted.ToLookup(w => w.PayloadRecord, w => w.EventId);
            foreach (var row in rows.Where(r => events.Contains(r.SequenceNumber)))
            {
                var parts = PartsOf(row);
                foreach (var eventId in events[row.SequenceNumber])
                {
                    if (PayloadIn(parts, eventId) is { } accepted)
                    {
                        found[(row.SequenceNumber, eventId)] = Acceptance.Of(accepted);
                    }
                }
            }
        }
    }

    private async Task<IReadOnlyList<SubscriptionEvent>> AcceptedAtAsync(
        string subscriptionId,
        long at,
        CancellationToken cancellation
    ) =>
        (await journal.PageAsync(subscriptionId, at, at, JournalRecords.WithPayloads, descending: false, limit: 1, cancellation))
            .Select(PartsOf).FirstOrDefault([]);

    /// <summary>What lists show of a payload; no time where only that of a replay is known.</summary>
    private sealed record Acceptance(DateTimeOffset? At, int Bytes, Learner? Learner)
    {
        public static Acceptance Of(EventAccepted accepted) =>
            new(accepted.At == default ? null : accepted.At, accepted.Payload.Length, Learner.In(accepted.Payload));
    }
}
