using System.Collections.Concurrent;
using System.Diagnostics;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Tracks which delivered events were replayed, so that lists can omit their earlier deliveries. Results are cached briefly, so
/// that paging through a long list scans each record once instead of once per page.
/// </summary>
public sealed class ReplayCache(JournalReader journal)
{
    private const int MaxSubscriptions = 8;

    private static readonly TimeSpan CacheTime = TimeSpan.FromMinutes(10);

    private static readonly string[] DeliveredEventReplays =
        [JournalRecords.DeliveredEventReplayed, JournalRecords.NumberedEventReplayed];

    private readonly Lock _lock = new();

    /// <summary>One cached range of records per subscription, least recently used first.</summary>
    private readonly List<CachedRange> _cache = [];

    /// <summary>Returns the replays in at least all records starting at <paramref name="from"/>.</summary>
    internal async Task<ReplayRecords> SinceAsync(
        string subscriptionId, long from, GenerationStart generation, CancellationToken cancellation)
    {
        var (_, latest) = await journal.GetBoundsAsync(subscriptionId, from, cancellation);
        var (range, first, last) = GetRange(subscriptionId, from, latest);
        foreach (var (start, end) in new RecordRange(last + 1, latest).Split(JournalReader.Window, descending: false))
        {
            await ReadAsync(range, start, end, cancellation);
        }

        lock (_lock)
        {
            range.Last = Math.Max(range.Last, latest);
        }

        var followUps = FollowUpScan.GetRanges(generation, new RecordRange(from, latest));
        // Scan backwards and save progress after each window, so that the next call can resume after a cancellation.
        foreach (var (start, end) in new RecordRange(from, first - 1).Split(JournalReader.Window, descending: true))
        {
            if (followUps.Exists(r => r.First <= end && r.Last >= start))
            {
                await ReadAsync(range, start, end, cancellation);
            }

            lock (_lock)
            {
                range.First = start < range.First && range.First <= end + 1 ? start : range.First;
            }
        }

        return range.Replayed;
    }

    /// <summary>A cached replay whose record the database has lost would hide the event's earlier delivery.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _cache.Clear();
        }
    }

    /// <summary>
    /// Returns the cached range, or a new empty range if <paramref name="from"/> is past its end. Filling that gap could cost
    /// more than starting over.
    /// </summary>
    private (CachedRange Range, long First, long Last) GetRange(string subscriptionId, long from, long latest)
    {
        lock (_lock)
        {
            _cache.RemoveAll(r => Stopwatch.GetElapsedTime(r.CreatedAt) >= CacheTime);
            var range = _cache.Find(r => r.SubscriptionId == subscriptionId && from <= r.Last + 1)
                ?? new CachedRange(subscriptionId) { First = latest + 1, Last = latest };
            _cache.RemoveAll(r => r.SubscriptionId == subscriptionId);
            _cache.Add(range);
            if (_cache.Count > MaxSubscriptions)
            {
                _cache.RemoveAt(0);
            }

            return (range, range.First, range.Last);
        }
    }

    private async Task ReadAsync(CachedRange range, long from, long to, CancellationToken cancellation)
    {
        await foreach (var row in journal.ReadAsync(new(range.SubscriptionId, from, to, DeliveredEventReplays), cancellation))
        {
            if (ReadParts(row) is [DeliveredEventReplayed replayed])
            {
                range.Replayed.Add(replayed.EventId, replayed.Number, row.Record);
            }
        }
    }

    /// <summary>The replays found in the records from <see cref="First"/> to <see cref="Last"/>.</summary>
    private sealed class CachedRange(string subscriptionId)
    {
        public string SubscriptionId => subscriptionId;

        public long CreatedAt { get; } = Stopwatch.GetTimestamp();

        public ReplayRecords Replayed { get; } = new();

        public long First { get; set; }

        public long Last { get; set; }
    }
}

/// <summary>The record of each event's latest replay. Thread-safe.</summary>
/// <remarks>Events of 0.4.0 or older have the sequence number 0, and are known only by their id.</remarks>
internal sealed class ReplayRecords
{
    private const long AnyNumber = -1;

    private readonly ConcurrentDictionary<(string EventId, long Number), long> _records = new();

    public void Add(string eventId, long number, long record)
    {
        _records.AddOrUpdate((eventId, number), record, (_, known) => Math.Max(known, record));
        _records.AddOrUpdate((eventId, AnyNumber), record, (_, known) => Math.Max(known, record));
    }

    /// <summary>Returns 0 if the event was not replayed.</summary>
    public long Find(string eventId, long number) => Math.Max(
        _records.GetValueOrDefault((eventId, number == 0 ? AnyNumber : number)), _records.GetValueOrDefault((eventId, 0)));
}
