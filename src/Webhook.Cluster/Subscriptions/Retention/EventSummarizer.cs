using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Summarizes records before they are deleted, so that delivery statements do not change. A summary keeps each event's sequence
/// number, id and times, in delivery order.
/// </summary>
/// <remarks>
/// Every acceptance stays in the journal in one of three forms: its own record (recent, queued or parked events), a tombstone
/// (dropped or erased events), or an entry in a summary (all other events).
/// </remarks>
/// <param name="journal">The journal reader.</param>
/// <param name="deletion">The deletion in progress.</param>
/// <param name="held">The queued and parked events, by the record that contains their payload. These records are kept.</param>
/// <param name="erased">The events whose ids are left out.</param>
internal sealed class EventSummarizer(
    JournalReader journal, PayloadDeletion deletion, ILookup<long, QueuedEvent> held, RemovedEvents erased)
{
    /// <summary>A quiet subscription's summaries are merged until they have this many events or cover a week.</summary>
    private const int MaxMergedEvents = 1_000;

    /// <summary>Summarizes a range of records that contains no other summary. Returns null if no summary is needed.</summary>
    /// <param name="records">The record numbers, oldest first.</param>
    /// <param name="firstWrittenAt">When the first record was written.</param>
    /// <param name="summariesBefore">Summaries older than this have expired.</param>
    public async Task<StoredSummary?> SummarizeAsync(
        IReadOnlyList<long> records, DateTimeOffset firstWrittenAt, DateTimeOffset summariesBefore)
    {
        if (records[0] < deletion.CreationRecord)
        {
            return null;
        }

        var id = deletion.SubscriptionId;
        var entries = new List<EventSummary>();
        var times = new List<DateTimeOffset>();
        await foreach (var row in journal.ReadAsync(new(id, records[0], records[^1], JournalRecords.WithSummaries)))
        {
            if (!JournalRecords.Summaries.Contains(row.Manifest))
            {
                var record = RecordSummaries.From(row, erased);
                var staying = held[row.Record].Select(e => e.Number).ToHashSet();
                entries.AddRange(record.Events.Where(e => e.DeliveredAt is not null || !staying.Contains(e.Number)));
                times.Add(record.At);
            }
        }

        if (entries.Count == 0)
        {
            // Replace the creation record with an empty summary. Delivery statements take it as proof that no event has expired.
            return records[0] == deletion.CreationRecord && firstWrittenAt >= summariesBefore
                ? new StoredSummary(records[0], new EventsSummarized([], firstWrittenAt))
                : null;
        }

        // The summary takes the number of the first record that will be deleted. If all records are kept, it takes an
        // earlier number, which belongs to a deleted record or to the previous summary.
        var position = records.FirstOrDefault(number => !held.Contains(number), records[0]);
        while (held.Contains(position))
        {
            position--;
        }

        var previous = await journal.FirstAsync(
            new(id, deletion.CreationRecord, records[0] - 1, JournalRecords.Summaries) { Descending = true });
        if (previous is not null && ReadParts(previous) is [EventsSummarized earlier])
        {
            var merged = EventSummary.Merge(earlier.Events.Concat(entries));
            if (previous.Record == position
                || (merged.Count <= MaxMergedEvents && times.Max() - earlier.At < DeliveryPolicy.MaxSummarySpan))
            {
                return new StoredSummary(previous.Record, earlier with { Events = merged });
            }
        }

        return new StoredSummary(position, new EventsSummarized(EventSummary.Merge(entries), times[0]));
    }
}

/// <summary>A summary that replaces a range of records, stored under the record number <paramref name="Position"/>.</summary>
internal sealed record StoredSummary(long Position, EventsSummarized Record);
