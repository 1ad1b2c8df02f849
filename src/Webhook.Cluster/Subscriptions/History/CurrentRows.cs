using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain.Commands;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Selects the deliveries that the event list shows: at most one for each event, and none for an erased event.</summary>
/// <remarks>
/// A replay normally hides the earlier deliveries, because the event is then listed as queued, parked or delivered again. If the
/// replay was dropped, or the list is filtered by delivery date, only a later delivery in that range hides an earlier one.
/// <paramref name="lastInRange"/> is the last record that can have such a delivery.
/// </remarks>
internal sealed class CurrentRows(JournalReader journal, string id, GenerationStart start, EventFilter filter, long lastInRange)
{
    private RemovedEvents _removed = new();
    private long _removedFrom = long.MaxValue;

    /// <summary>Filters one page of rows. Pages must come newest first.</summary>
    public async Task<List<ListedEvent>> SelectAsync(
        List<ListedEvent> rows, ReplayRecords replayed, CancellationToken cancellation)
    {
        await ReadRemovalsAsync(rows, cancellation);
        var current = rows.Where(row => !IsErased(row) && (LastReplayOf(row) < row.View.Place || OutlivesReplay(row))).ToList();
        var redelivered = await FindRedeliveredAsync(current.FindAll(MayBeRedelivered), LastReplayOf, cancellation);
        return current.FindAll(row => !redelivered.Contains(row));

        long LastReplayOf(ListedEvent row) => replayed.Find(row.View.EventId, row.View.Number);

        bool MayBeRedelivered(ListedEvent row) => LastReplayOf(row) > row.View.Place && row.View.Place < lastInRange;
    }

    private static bool LacksPayload(ListedEvent row) => row.View is { State: EventFilter.Delivered, Bytes: null };

    private bool IsErased(ListedEvent row) => LacksPayload(row) && _removed.HidesId(row.View.EventId, null, row.PayloadRecord);

    private bool IsDroppedReplay(ListedEvent row) =>
        LacksPayload(row) && _removed.IsDroppedReplay(row.View.EventId, null, row.PayloadRecord);

    private bool OutlivesReplay(ListedEvent row) =>
        row.View.State == EventFilter.Delivered && (filter.SelectsDeliveries || IsDroppedReplay(row));

    private async Task ReadRemovalsAsync(List<ListedEvent> rows, CancellationToken cancellation)
    {
        var oldest = rows.Where(LacksPayload).Select(row => row.PayloadRecord).DefaultIfEmpty(long.MaxValue).Min();
        if (oldest < _removedFrom)
        {
            // Reading further back than necessary lets the next pages use the result too.
            _removedFrom = Math.Max(start.Record, oldest - JournalReader.Window);
            _removed = await new FollowUpScan(journal, id, start).FindRemovedAsync(_removedFrom, cancellation);
        }
    }

    /// <summary>Returns the rows whose event has a later delivery in the range.</summary>
    private async Task<HashSet<ListedEvent>> FindRedeliveredAsync(
        List<ListedEvent> rows, Func<ListedEvent, long> lastReplayOf, CancellationToken cancellation)
    {
        var found = new HashSet<ListedEvent>();
        if (rows.Count == 0)
        {
            return found;
        }

        var byId = rows.ToLookup(row => row.View.EventId, StringComparer.Ordinal);
        // Nothing is delivered after a replay that was dropped.
        var last = Math.Min(lastInRange, rows.Max(row => IsDroppedReplay(row) ? lastReplayOf(row) : long.MaxValue));
        var query = EventMentions.Query(id, last, [.. byId.Select(group => group.Key)]) with
        {
            From = rows.Min(row => row.View.Place) + 1,
            Manifests = WithOutcomes,
        };
        await foreach (var record in journal.ReadAsync(query, cancellation))
        {
            foreach (var (attempt, _) in ReadDeliveries(record).Where(d => filter.MayIncludeDelivery(d.Attempt.EndedAt)))
            {
                var earlier = byId[attempt.EventId].Where(row => row.View.Place < record.Record);
                found.UnionWith(earlier.Where(row => IsSame(row, attempt.Number)));
            }

            if (found.Count == rows.Count)
            {
                break;
            }
        }

        return found;

        // old data: 0.4
        // An old event gets its sequence number when it is replayed.
        static bool IsSame(ListedEvent row, long number) => row.View.Number == number || row.View.Number == 0;
    }
}
