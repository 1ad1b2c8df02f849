using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads delivered and filtered events with their payloads from the journal, oldest first.</summary>
public sealed class PastEvents(JournalReader journal, ReplayCache replays)
{
    private const int PageSize = 100;

    /// <summary>
    /// Returns the events that were delivered in a time range, or filtered in it and not replayed since, oldest first. An event's
    /// payload is empty if it has expired. Deliveries for which <paramref name="hasPayload"/> is true are skipped.
    /// </summary>
    public async IAsyncEnumerable<ReplayableEvent> ReplayableAsync(
        string subscriptionId, GenerationStart start, ReplayRange range, Func<AttemptRecord, bool> hasPayload,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        ReplayRecords? replayed = null;
        await foreach (var (position, e) in OutcomesAsync(
            subscriptionId, start, range.Since, range.Until, range.OnlyFiltered,
            (_, attempt) => !range.OnlyFiltered && range.Includes(attempt.EndedAt) && !hasPayload(attempt),
            filtered => range.Includes(filtered.At), cancellation))
        {
            if (e.IsFiltered)
            {
                replayed ??= await replays.SinceAsync(subscriptionId, position.Record, start, cancellation);
                if (replayed.Find(e.EventId, e.Number) > position.Record)
                {
                    continue;
                }
            }

            yield return new ReplayableEvent(e, position);
        }
    }

    /// <summary>
    /// Returns the delivered and filtered events in a time range that retention has summarized.
    /// Erased events are omitted, and so are filtered events that were replayed. Only records older than
    /// <paramref name="writtenBefore"/> can have been summarized.
    /// </summary>
    public async IAsyncEnumerable<EventSummary> SummarizedBetweenAsync(
        string subscriptionId, GenerationStart generation, ReplayRange range, DateTimeOffset writtenBefore,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (start, since, until) = (generation.Record, range.Since, range.Until);
        // A summary has the time of its first record.
        var earliest = since.ToUniversalTime().AddTicks(-Math.Min(since.UtcTicks, DeliveryPolicy.MaxSummarySpan.Ticks));
        var query = new JournalQuery(
            subscriptionId, await journal.FindFirstSinceAsync(subscriptionId, start, earliest, cancellation),
            await journal.FindLastUntilAsync(subscriptionId, start, until < writtenBefore ? until : writtenBefore, cancellation),
            JournalRecords.Summaries);
        if (range.OnlyFiltered)
        {
            var withFiltered = query with { Manifests = [JournalRecords.EventsSummarizedWithFiltered], IsSparse = true };
            if (await journal.FirstAsync(withFiltered, cancellation) is not { } first)
            {
                yield break;
            }

            query = query with { From = first.Record };
        }

        // Filtered events come last, because a later summary may record their delivery.
        var filtered = new Dictionary<long, EventSummary>();
        ReplayRecords? replayed = null;
        await foreach (var row in journal.ReadAsync(query with { Paging = Paging.BySize }, cancellation))
        {
            foreach (var e in RecordSummaries.From(row).Events.Where(e => e.EventId.Length > 0))
            {
                if (e.Outcome != EventFilter.Filtered)
                {
                    filtered.Remove(e.Number);
                    if (!range.OnlyFiltered && range.Includes(e.DeliveredAt))
                    {
                        yield return e;
                    }
                }
                else if (range.Includes(e.AcceptedAt))
                {
                    replayed ??= await replays.SinceAsync(subscriptionId, row.Record, generation, cancellation);
                    if (replayed.Find(e.EventId, e.Number) == 0)
                    {
                        filtered[e.Number] = e;
                    }
                }
            }

            if (filtered.Count >= Replayer.MaxCount)
            {
                break;
            }
        }

        foreach (var e in filtered.Values)
        {
            yield return e;
        }
    }

    /// <summary>Whether every delivery since a time still has a record or a summary.</summary>
    public async Task<bool> ReachesBackToAsync(
        string subscriptionId, long start, DateTimeOffset since, CancellationToken cancellation) =>
        await journal.FirstAsync(new(subscriptionId, start, long.MaxValue), cancellation) is { } oldest
        && oldest.Manifest != JournalRecords.Deleted
        && (oldest.Record == start || (ReadParts(oldest) is [EventsSummarized summary] && summary.At <= since));

    /// <summary>
    /// Returns the given events with their payloads, in delivery order. Events that are no longer in the journal are omitted.
    /// <paramref name="events"/> maps each event id to the first record that may mention the event.
    /// </summary>
    public async IAsyncEnumerable<EventAccepted> DeliveredByIdAsync(
        string subscriptionId,
        IReadOnlyDictionary<string, long> events,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var from = events.Values.Min();
        var missing = events.ToDictionary(StringComparer.Ordinal);
        await foreach (var (_, delivered) in OutcomesAsync(
                subscriptionId, new GenerationStart(from), since: null, until: DateTimeOffset.MaxValue, onlyFiltered: false,
                (record, a) => record >= missing.GetValueOrDefault(a.EventId, long.MaxValue), _ => false, cancellation))
        {
            if (delivered.Payload.IsEmpty)
            {
                continue;
            }

            missing.Remove(delivered.EventId);
            yield return delivered;
            if (missing.Count == 0)
            {
                yield break;
            }
        }
    }

    /// <summary>Returns the events that were dropped or erased since record <paramref name="from"/>.</summary>
    internal Task<RemovedEvents> FindRemovedAsync(
        string subscriptionId, GenerationStart start, long from, CancellationToken cancellation) =>
        new FollowUpScan(journal, subscriptionId, start).FindRemovedAsync(from, cancellation);

    /// <summary>
    /// Returns matching deliveries and filtered events, oldest first, except for events that were dropped later. A deleted
    /// payload is empty. The scan begins at <paramref name="start"/> or at time <paramref name="since"/>, whichever is later.
    /// </summary>
    private async IAsyncEnumerable<(ReplayPosition Position, EventAccepted Event)> OutcomesAsync(
        string subscriptionId, GenerationStart start, DateTimeOffset? since, DateTimeOffset until, bool onlyFiltered,
        Func<long, AttemptRecord, bool> matches, Func<EventAccepted, bool> matchesFiltered,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var first = since is { } time
            ? await journal.FindFirstSinceAsync(subscriptionId, start.Record, time, cancellation)
            : start.Record;
        // A drop hides all earlier acceptances and replays of the event, even if their POST completed after the drop.
        var dropped = await FindRemovedAsync(subscriptionId, start, first, cancellation);
        var checkedUpTo = start.Latest ?? first;
        var query = new JournalQuery(subscriptionId, first, long.MaxValue, WithOutcomes);
        if (onlyFiltered)
        {
            var last = await journal.FindLastUntilAsync(subscriptionId, first, until, cancellation);
            query = query with { To = last, Manifests = WithFiltered, IsSparse = true };
        }

        await foreach (var (page, _) in journal.PagesAsync(query, cancellation))
        {
            // Deliveries are recorded within seconds, so no later record can be in range.
            var records = page.Select(row => (row.Record, Parts: ReadParts(row)))
                .TakeWhile(r => r.Parts[0].At - JournalReader.ClockMargin < until)
                .ToList();
            var known = records.ToDictionary(r => r.Record, r => r.Parts);
            // A record can hold many deliveries, so their payloads are read in chunks.
            foreach (var chunk in records.SelectMany(r => OutcomesIn(r.Record, r.Parts)).Where(IsWanted).Chunk(PageSize))
            {
                var missing = chunk.Where(o => o.Copy is null).Select(o => o.PayloadRecord).Where(n => !known.ContainsKey(n));
                var read = await ReadPayloadRecordsAsync(subscriptionId, [.. missing.Distinct()], cancellation);
                var knowsRemovals = false;
                // The caller may have received an earlier outcome of the same event meanwhile.
                foreach (var outcome in chunk.Where(IsWanted))
                {
                    var parts = known.GetValueOrDefault(outcome.PayloadRecord)
                        ?? read.GetValueOrDefault(outcome.PayloadRecord)?.Value;
                    var found = outcome.ToEvent(parts ?? []);
                    if (found.Payload.IsEmpty && !knowsRemovals)
                    {
                        // The payload may not have expired, but have been erased since the scan began.
                        await CatchUpWithRemovalsAsync();
                        knowsRemovals = true;
                    }

                    if (!dropped.Contains(found.EventId, found.At, outcome.PayloadRecord))
                    {
                        yield return (new(outcome.Record, outcome.Offset, outcome.Attempt?.EndedAt ?? found.At), found);
                    }
                }
            }

            if (records.Count < page.Count)
            {
                yield break;
            }
        }

        bool IsWanted(PastOutcome outcome) =>
            outcome.Attempt is { } attempt ? matches(outcome.Record, attempt) : matchesFiltered(outcome.Copy!);

        async Task CatchUpWithRemovalsAsync()
        {
            var highest = await journal.GetHighestAsync(subscriptionId, cancellation);
            if (highest > checkedUpTo)
            {
                await new FollowUpScan(journal, subscriptionId, start).AddRemovedAsync(dropped, checkedUpTo + 1, cancellation);
                checkedUpTo = highest;
            }
        }
    }

    private static IEnumerable<PastOutcome> OutcomesIn(long record, IReadOnlyList<SubscriptionEvent> parts) =>
        parts.OfType<EventsDelivered>().SelectMany(d => d.Deliveries)
            .Select((d, index) => new PastOutcome(record, int.MinValue + index, d.Attempt, GetLateCopy(d)))
            .Concat(FilteredIn(parts).Select(e => new PastOutcome(record, e.Number, Attempt: null, e)));

    /// <summary>A record is parsed on first use, because an earlier replay's copy of a payload is usually not needed.</summary>
    private async Task<Dictionary<long, Lazy<IReadOnlyList<SubscriptionEvent>>>> ReadPayloadRecordsAsync(
        string subscriptionId, IReadOnlyCollection<long> numbers, CancellationToken cancellation)
    {
        var rows = numbers.Count == 0 ? [] : await journal.RowsAsync(subscriptionId, numbers, cancellation);
        return rows.Where(row => JournalRecords.WithPayloads.Contains(row.Manifest))
            .ToDictionary(row => row.Record, row => new Lazy<IReadOnlyList<SubscriptionEvent>>(() => ReadParts(row)));
    }

    /// <param name="Record">The record of the outcome.</param>
    /// <param name="Offset">Negative for deliveries, which come first. Filtered events follow by their sequence number.</param>
    /// <param name="Attempt">The delivery; null for a filtered event.</param>
    /// <param name="Copy">The event, if that record contains its payload.</param>
    private sealed record PastOutcome(long Record, long Offset, AttemptRecord? Attempt, EventAccepted? Copy)
    {
        public long PayloadRecord => Attempt?.PayloadRecord ?? Record;

        public EventAccepted ToEvent(IReadOnlyList<SubscriptionEvent> payloadRecord)
        {
            if (Attempt is null)
            {
                return Copy!;
            }

            var found = Copy ?? FindPayload(payloadRecord, Attempt.EventId) ?? new(Attempt.EventId, default, default);
            return found with { Number = Attempt.Number };
        }
    }
}
