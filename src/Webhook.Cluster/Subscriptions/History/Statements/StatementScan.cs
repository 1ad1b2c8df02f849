using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Verification;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Reads the part of the journal that one delivery statement needs.</summary>
internal sealed class StatementScan(JournalReader journal, StatementScope scope)
{
    // old data: 0.5
    /// <summary>
    /// How many summaries to read before the time range. One is not enough, because version 0.5.0 could store summaries out of
    /// order. Sixteen cover 90 days of a quiet subscription.
    /// </summary>
    private const int SummariesBeforeRange = 16;

    // old data: 0.5
    /// <summary>Limits <see cref="SummariesBeforeRange"/> for a busy subscription, whose summaries are large.</summary>
    private const int SummarizedEventsBeforeRange = 16_000;

    // old data: 0.5
    /// <summary>
    /// How many consecutive records past the time range end the scan. One is not enough, because in version 0.5.0 a summary can
    /// be followed by the record of an older parked event.
    /// </summary>
    private const int RecordsAfterRange = 2;

    private readonly StatementRecords _records = new(journal, scope);

    private string Id => scope.SubscriptionId;

    /// <summary>Finds the record at which to start reading.</summary>
    public async Task<long> FindStartAsync(CancellationToken cancellation)
    {
        var first = await journal.FindFirstSinceAsync(Id, scope.CreationRecord, scope.Since, cancellation);
        // An earlier summary can cover events in the range, so search backwards.
        var (summaries, summarized) = (0, 0);
        await foreach (var row in _records.ReadAsync(scope.CreationRecord, first - 1, descending: true, cancellation))
        {
            var (at, events) = RecordSummaries.From(row, withLearners: false);
            var hasDeliveries = row.Manifest == JournalRecords.EventsDelivered || events.Any(e => e.Outcome is not null);
            if (events.Any(e => e.AcceptedAt >= scope.Since || e.DeliveredAt >= scope.Since))
            {
                first = row.Record;
            }
            else if (hasDeliveries && JournalRecords.Summaries.Contains(row.Manifest))
            {
                // Deliveries are stored in order, so the search ends at summaries whose deliveries all precede the range.
                (summaries, summarized) = (summaries + 1, summarized + events.Count);
                if (summaries >= SummariesBeforeRange || summarized >= SummarizedEventsBeforeRange)
                {
                    break;
                }
            }
            else if (hasDeliveries && scope.Since - at >= JournalReader.ClockMargin)
            {
                // Sweeps work oldest first and keep no deliveries. No sweep has reached this record, or therefore the range.
                break;
            }
        }

        return first;
    }

    /// <summary>Estimates the number of lines from the sequence numbers at both ends of the range.</summary>
    public async Task<long> EstimateCountAsync(long first, CancellationToken cancellation)
    {
        var after = await journal.FindFirstSinceAsync(Id, first, scope.Until, cancellation);
        if (await FindAsync(first, long.MaxValue, descending: false, e => e.AcceptedAt >= scope.Since, cancellation)
            is not { } lowest)
        {
            return 0;
        }

        var highest = await FindAsync(after, long.MaxValue, descending: false, e => e.AcceptedAt >= scope.Until, cancellation)
            ?? await FindAsync(first, long.MaxValue, descending: true, e => e.AcceptedAt >= scope.Since, cancellation);
        return (highest ?? lowest).Number - lowest.Number;
    }

    /// <summary>
    /// Streams the lines: delivered and filtered events as they ended, then removed events, then queued and parked events.
    /// </summary>
    public async IAsyncEnumerable<StatementLine> ReadAsync(long first, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // The history is complete unless the creation record's summary, which is always the first to expire, has been deleted.
        var oldest = await journal.FirstAsync(new(Id, scope.CreationRecord, scope.CreationRecord), cancellation);
        var builder = new StatementBuilder(scope, hasFullHistory: oldest is { Manifest: not JournalRecords.Deleted });
        if (await FindAsync(scope.CreationRecord, first - 1, descending: true, e => e.AcceptedAt < scope.Since, cancellation)
            is { } previous)
        {
            // Add the last event before the range, so that the builder can ignore deliveries of older events.
            builder.Add(previous);
        }

        var erased = await _records.FollowUps.FindRemovedAsync(first, cancellation);
        var recordsAfter = 0;
        HashSet<long>? awaited = null;
        Dictionary<long, DateTimeOffset>? replayed = null;
        await foreach (var (row, record) in _records.ReadRelevantAsync(first, erased, () => builder.HasPassedRange, cancellation))
        {
            if (replayed is null && record.Events.Any(IsFilteredInRange))
            {
                replayed = await FindDeliveriesOfFilteredAsync(row.Record, cancellation);
            }

            foreach (var entry in record.Events)
            {
                var isReplayed = entry.Outcome == EventFilter.Filtered && replayed?.ContainsKey(entry.Number) == true;
                if (builder.Add(isReplayed ? entry.Delivered(replayed![entry.Number]) : entry) is { } line)
                {
                    awaited?.Remove(entry.Number);
                    yield return line;
                }
            }

            recordsAfter = record.At - scope.Until >= JournalReader.ClockMargin ? recordsAfter + 1 : 0;
            if (recordsAfter >= RecordsAfterRange && builder.HasPassedRange)
            {
                awaited ??= await MayBeDeliveredLaterAsync(builder.RemainingLines(), first, cancellation);
                if (awaited.Count == 0)
                {
                    break;
                }
            }
        }

        foreach (var line in builder.RemainingLines())
        {
            yield return line;
        }
    }

    private bool IsFilteredInRange(EventSummary e) =>
        e.Outcome == EventFilter.Filtered && e.AcceptedAt >= scope.Since && e.AcceptedAt < scope.Until;

    /// <summary>
    /// Finds when replays delivered the range's filtered events, by sequence number. Reading ahead lets their lines be streamed;
    /// otherwise every filtered event would stay in memory until the end of the journal.
    /// </summary>
    private async Task<Dictionary<long, DateTimeOffset>> FindDeliveriesOfFilteredAsync(long from, CancellationToken cancellation)
    {
        var (filtered, deliveries) = (new NumberSet(), new Dictionary<long, DateTimeOffset>());
        await foreach (var (_, record) in _records.ReadRelevantAsync(from, erased: null, maySkip: () => true, cancellation))
        {
            foreach (var e in record.Events)
            {
                if (IsFilteredInRange(e))
                {
                    filtered.Add(e.Number);
                }
                else if (e.DeliveredAt is { } at && filtered.Contains(e.Number))
                {
                    deliveries.TryAdd(e.Number, at);
                }
            }
        }

        return deliveries;
    }

    /// <summary>
    /// Returns the undelivered lines for which a later record may contain a delivery. For a queued or parked event, that is
    /// possible only if the event was replayed.
    /// </summary>
    private async Task<HashSet<long>> MayBeDeliveredLaterAsync(
        List<StatementLine> lines, long first, CancellationToken cancellation)
    {
        var numbers = lines.Where(line => line.Event.DeliveredAt is null).Select(line => line.Event.Number).ToHashSet();
        var neverReplayed = scope.Held.Values.Where(e => numbers.Contains(e.Number))
            .ToDictionary(e => e.EventId, e => e.Number, StringComparer.Ordinal);
        if (neverReplayed.Count > 0)
        {
            await foreach (var row in _records.FollowUps.ReadAsync(first, JournalRecords.Replays, cancellation))
            {
                foreach (var replayed in ReadParts(row).SelectMany(PayloadsIn))
                {
                    neverReplayed.Remove(replayed.EventId);
                }
            }
        }

        numbers.ExceptWith(neverReplayed.Values);
        return numbers;
    }

    /// <summary>
    /// Finds the first record with a match and returns its lowest-numbered match, or its highest when descending.
    /// </summary>
    private async Task<EventSummary?> FindAsync(
        long from, long to, bool descending, Func<EventSummary, bool> matches, CancellationToken cancellation)
    {
        await foreach (var row in _records.ReadAsync(from, to, descending, cancellation))
        {
            var events = RecordSummaries.From(row, withLearners: false).Events;
            if (events.Where(matches).MinBy(e => descending ? -e.Number : e.Number) is { } found)
            {
                return found;
            }
        }

        return null;
    }
}
