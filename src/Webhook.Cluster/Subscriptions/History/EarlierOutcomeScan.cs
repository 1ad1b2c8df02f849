using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Finds out whether events had been delivered or filtered before they were last queued, because only a first delivery can be
/// late. It reads the same entries as a delivery statement. Use an instance for one request only.
/// </summary>
internal sealed class EarlierOutcomeScan(JournalReader journal, string id, long creationRecord)
{
    /// <summary>Enough for about 4,000 recent events, or 80,000 summarized events.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>What a binary search counts for.</summary>
    private const int BytesPerSearch = MaxBytes / 50;

    private static readonly string[] DeliveriesAndSummaries = [JournalRecords.EventsDelivered, .. JournalRecords.Summaries];

    private long _bytes;

    /// <summary>
    /// Returns each event's acceptance, with its first outcome if it had one, by sequence number. An event is omitted if its
    /// summary has expired, or if too many records follow its acceptance.
    /// </summary>
    public async Task<Dictionary<long, EventSummary>> FindAsync(IEnumerable<Queueing> events, CancellationToken cancellation)
    {
        var unseen = events.Where(e => e.Number > 0).DistinctBy(e => e.Number).ToDictionary(e => e.Number);
        var found = new Dictionary<long, EventSummary>();
        while (_bytes < MaxBytes && unseen.Values.MinBy(e => e.Number) is { } oldest)
        {
            await FollowAsync(oldest, unseen, found, cancellation);
            unseen.Remove(oldest.Number);
        }

        return found;
    }

    /// <summary>Follows one event from its acceptance, together with all wanted events that were accepted meanwhile.</summary>
    private async Task FollowAsync(
        Queueing oldest, Dictionary<long, Queueing> unseen, Dictionary<long, EventSummary> found, CancellationToken cancellation)
    {
        // The record up to which each accepted event still has to be followed.
        var open = new Dictionary<long, long> { [oldest.Number] = oldest.Record };
        var query = new JournalQuery(id, await FindStartAsync(oldest, cancellation), long.MaxValue, JournalRecords.WithSummaries);
        await foreach (var row in journal.ReadAsync(query with { Paging = Paging.BySize }, cancellation))
        {
            foreach (var (number, _) in open.Where(e => e.Value < row.Record).ToList())
            {
                open.Remove(number);
            }

            foreach (var entry in RecordSummaries.From(row, withLearners: false).Events)
            {
                Add(entry, row.Record);
            }

            _bytes += row.Message.Length;
            if (open.Count == 0 || _bytes >= MaxBytes)
            {
                open.Keys.ToList().ForEach(number => found.Remove(number));
                return;
            }
        }

        void Add(EventSummary entry, long record)
        {
            if (entry.AcceptedAt is not null && unseen.Remove(entry.Number, out var wanted) && record <= wanted.Record)
            {
                open[entry.Number] = wanted.Record;
                found[entry.Number] = entry;
            }

            if (entry.Outcome is not null && open.Remove(entry.Number) && found.TryGetValue(entry.Number, out var accepted))
            {
                found[entry.Number] = accepted.With(entry);
            }
        }
    }

    /// <summary>A summary has the time of its first record, so the acceptance can be in the summary before its time.</summary>
    private async Task<long> FindStartAsync(Queueing e, CancellationToken cancellation)
    {
        _bytes += BytesPerSearch;
        // A record's timestamp can be slightly earlier than its event's.
        var since = e.AcceptedAt.AddSeconds(-1);
        var before = await journal.FindLastBeforeAsync(id, new(creationRecord, e.Record), since, cancellation);
        var query = new JournalQuery(id, creationRecord, before, DeliveriesAndSummaries) { Descending = true };
        var previous = await journal.FirstAsync(query, cancellation);
        return previous is not null && JournalRecords.Summaries.Contains(previous.Manifest)
            ? previous.Record
            : Math.Max(before, creationRecord);
    }
}

/// <summary>An event, and the <paramref name="Record"/> that queued it: its acceptance or a replay.</summary>
internal sealed record Queueing(long Number, DateTimeOffset AcceptedAt, long Record);
