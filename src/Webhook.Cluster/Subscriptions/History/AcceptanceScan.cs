using System.Buffers.Text;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Finds the outcomes of the events that were accepted before a time, without reading all later deliveries. An event is delivered
/// within <see cref="RetentionRules.LateAfter"/> of its acceptance or replay, or its delivery is a follow-up.
/// </summary>
/// <param name="journal">The journal reader.</param>
/// <param name="until">The exclusive end of the acceptance times.</param>
/// <param name="lastAcceptance">No later record has accepted such an event.</param>
/// <param name="followUps">The follow-ups after that record, oldest first.</param>
internal sealed class AcceptanceScan(
    JournalReader journal, DateTimeOffset until, long lastAcceptance, IReadOnlyList<RecordRange> followUps)
{
    /// <summary>A range with this many replays is assumed to have replayed a wanted event.</summary>
    private const int MaxCheckedReplays = 100;

    /// <summary>Pages are large, because hours of other deliveries can come first.</summary>
    private static readonly Paging Paging = Paging.BySize with { First = 50, Max = 500 };

    /// <summary>Less than the reader's margin for clock skew, because every payload within this margin is read.</summary>
    private static readonly TimeSpan AcceptanceMargin = TimeSpan.FromMinutes(5);

    /// <summary>How <see cref="AttemptRecord.PayloadRecord"/> is stored.</summary>
    private static ReadOnlySpan<byte> PayloadRecordKey => "\"payload_at\":"u8;

    /// <summary>Returns null unless the filter has an end for the acceptance time.</summary>
    public static async Task<AcceptanceScan?> CreateAsync(
        JournalReader journal, string id, GenerationStart start, EventFilter filter, CancellationToken cancellation)
    {
        if (filter is not { By: EventTime.Accepted, Until: { } until } || until.Year == DateTimeOffset.MaxValue.Year)
        {
            return null;
        }

        var (lowest, highest) = await journal.GetBoundsAsync(id, start.Record, cancellation);
        var last = await journal.FindLastBeforeAsync(id, new(lowest, highest), until + AcceptanceMargin, cancellation);
        var followUps = await new FollowUpScan(journal, id, start).GetRangesAsync(last + 1, cancellation);
        return new AcceptanceScan(journal, until, last, followUps);
    }

    /// <summary>Whether a delivery's event can have been accepted in time, before its payload has been read.</summary>
    public bool MayInclude(EventDelivered delivery) =>
        delivery.Late is { } late ? late.AcceptedAt < until : MayHaveQueued(delivery.Attempt.PayloadRecord);

    /// <summary>Rules out most records by their bytes, which is much faster than deserializing them.</summary>
    public bool MayInclude(JournalRow row)
    {
        ReadOnlySpan<byte> rest = row.Message;
        if (row.Manifest != JournalRecords.EventsDelivered || MayHaveQueued(row.Record))
        {
            return true;
        }

        while (rest.IndexOf(PayloadRecordKey) is >= 0 and var at)
        {
            rest = rest[(at + PayloadRecordKey.Length)..];
            if (!Utf8Parser.TryParse(rest, out long record, out _) || MayHaveQueued(record))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Splits a descending query into the parts that can have such an outcome, newest first.</summary>
    public async Task<List<JournalQuery>> NarrowAsync(JournalQuery query, CancellationToken cancellation)
    {
        var id = query.SubscriptionId;
        var parts = new List<JournalQuery>();
        var next = query.From;
        Add(query.From, await FindLastDeliveryAsync(query.From, until));
        foreach (var range in followUps.Where(range => range.First <= query.To))
        {
            Add(range.First, range.Last);
            if (await FindLastReplayAsync(id, range, cancellation) is { } replayedAt)
            {
                Add(range.Last, await FindLastDeliveryAsync(range.Last, replayedAt));
            }
        }

        parts.Reverse();
        return parts;

        Task<long> FindLastDeliveryAsync(long from, DateTimeOffset queuedAt) =>
            journal.FindLastUntilAsync(id, from, queuedAt + RetentionRules.LateAfter, cancellation);

        void Add(long first, long last)
        {
            var part = query with { From = Math.Max(first, next), To = Math.Min(last, query.To), Paging = Paging };
            if (part.From <= part.To)
            {
                parts.Add(part);
                next = part.To + 1;
            }
        }
    }

    private bool MayHaveQueued(long record) =>
        record <= lastAcceptance || followUps.Any(range => range.First <= record && record <= range.Last);

    /// <summary>Returns the time of a range's last replay; null if the range has replayed no wanted event.</summary>
    private async Task<DateTimeOffset?> FindLastReplayAsync(string id, RecordRange range, CancellationToken cancellation)
    {
        var query = new JournalQuery(id, range.First, range.Last, JournalRecords.Replays) { Descending = true, IsSparse = true };
        var replays = await journal.ReadAsync(query, cancellation)
            .Take(MaxCheckedReplays)
            .SelectMany(row => HistoryEntry.In(row))
            .ToListAsync(cancellation);
        var isWanted = replays.Count == MaxCheckedReplays || replays.Exists(e => e.AcceptedAt is null || e.AcceptedAt < until);
        return isWanted ? replays[0].WrittenAt : null;
    }
}
