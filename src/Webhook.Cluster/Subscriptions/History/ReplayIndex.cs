using System.Collections.Concurrent;
using System.Diagnostics;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain.Events;
using static Webhook.Cluster.Subscriptions.History.HistoryRecords;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Tells which delivered events were sent again, so that a list can leave out their earlier deliveries. For a while it remembers
/// what it read: a long list that is read page by page then costs one look at each record, and not one for every page.
/// </summary>
internal sealed class ReplayIndex(JournalReader journal)
{
    private const int SubscriptionsAtMost = 8;

    private static readonly TimeSpan RememberedFor = TimeSpan.FromMinutes(10);

    private static readonly string[] Replays = [JournalRecords.DeliveredEventReplayed, JournalRecords.NumberedEventReplayed];

    private readonly Lock _lock = new();

    /// <summary>One range for each subscription, that of the latest call last.</summary>
    private readonly List<KnownRange> _known = [];

    /// <summary>
    /// The events that were sent again, each with the number of the latest record that says so. Complete from the record
    /// <paramref name="from"/> on.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, long>> SinceAsync(
        string subscriptionId, long from, CancellationToken cancellation)
    {
        var (_, latest) = await journal.BoundsAsync(subscriptionId, from, cancellation);
        var (range, first, last) = RangeOf(subscriptionId, from, latest);
        for (var next = last + 1; next <= latest; next += JournalReader.Window)
        {
            await ReadAsync(range, next, Math.Min(latest, next + JournalReader.Window - 1), cancellation);
        }

        lock (_lock)
        {
            range.Last = Math.Max(range.Last, latest);
        }

        // Backwards, and noted on the way: a call after one that was given up continues from there.
        for (var end = first - 1; end >= from; end -= JournalReader.Window)
        {
            var begin = Math.Max(from, end - JournalReader.Window + 1);
            await ReadAsync(range, begin, end, cancellation);
            lock (_lock)
            {
                range.First = begin < range.First && range.First <= end + 1 ? begin : range.First;
            }
        }

        return range.Replayed;
    }

    /// <summary>
    /// The range that is known, or an empty one where <paramref name="from"/> lies beyond it: the records between may be more
    /// than those that follow.
    /// </summary>
    private (KnownRange Range, long First, long Last) RangeOf(string subscriptionId, long from, long latest)
    {
        lock (_lock)
        {
            _known.RemoveAll(r => Stopwatch.GetElapsedTime(r.Begun) >= RememberedFor);
            var range = _known.Find(r => r.SubscriptionId == subscriptionId && from <= r.Last + 1)
                ?? new KnownRange(subscriptionId) { First = latest + 1, Last = latest };
            _known.RemoveAll(r => r.SubscriptionId == subscriptionId);
            _known.Add(range);
            if (_known.Count > SubscriptionsAtMost)
            {
                _known.RemoveAt(0);
            }

            return (range, range.First, range.Last);
        }
    }

    private async Task ReadAsync(KnownRange range, long from, long to, CancellationToken cancellation)
    {
        await foreach (var row in journal.ReadAsync(range.SubscriptionId, from, to, Replays, descending: false, cancellation))
        {
            if (PartsOf(row) is [DeliveredEventReplayed replayed])
            {
                range.Replayed.AddOrUpdate(replayed.EventId, row.SequenceNumber, (_, known) =>
                    Math.Max(known, row.SequenceNumber));
            }
        }
    }

    /// <summary>What the records from <see cref="First"/> to <see cref="Last"/> say.</summary>
    private sealed class KnownRange(string subscriptionId)
    {
        public string SubscriptionId => subscriptionId;

        public long Begun { get; } = Stopwatch.GetTimestamp();

        public ConcurrentDictionary<string, long> Replayed { get; } = new(StringComparer.Ordinal);

        public long First { get; set; }

        public long Last { get; set; }
    }
}
