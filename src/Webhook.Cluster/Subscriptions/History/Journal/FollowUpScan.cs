using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Finds a subscription's replays, late deliveries, drops and erasures, without reading the records between them. It has no time
/// limit, because a missed erasure would reveal an event id.
/// </summary>
/// <param name="journal">The journal reader.</param>
/// <param name="id">The subscription's id.</param>
/// <param name="start">The subscription's <see cref="SubscriptionState.FollowUps"/>, which may be outdated.</param>
internal sealed class FollowUpScan(JournalReader journal, string id, GenerationStart start)
{
    private static readonly string[] Drops = [JournalRecords.EventDropped, JournalRecords.EventsErased];

    /// <summary>Returns the events that were dropped or erased since record <paramref name="from"/>.</summary>
    public async Task<RemovedEvents> FindRemovedAsync(long from, CancellationToken cancellation)
    {
        var removed = new RemovedEvents();
        await AddRemovedAsync(removed, from, cancellation);
        return removed;
    }

    public async Task AddRemovedAsync(RemovedEvents removed, long from, CancellationToken cancellation)
    {
        await foreach (var row in ReadAsync(from, Drops, cancellation))
        {
            removed.Add(row);
        }
    }

    /// <summary>Streams the follow-ups since record <paramref name="from"/> that have these manifests, newest first.</summary>
    public async IAsyncEnumerable<JournalRow> ReadAsync(
        long from, IReadOnlyCollection<string> manifests, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var ranges = await GetRangesAsync(from, cancellation);
        var scan = new JournalScan(journal, id, TimeSpan.MaxValue);
        await foreach (var row in scan.ReadBackwardsAsync(ranges, manifests, bytes: null, cancellation))
        {
            yield return row;
        }
    }

    /// <summary>Returns disjoint ranges that cover every follow-up since record <paramref name="from"/>, oldest first.</summary>
    public async Task<List<RecordRange>> GetRangesAsync(long from, CancellationToken cancellation) =>
        GetRanges(start, new RecordRange(from, await journal.GetHighestAsync(id, cancellation)));

    /// <summary>
    /// Returns the parts of <paramref name="within"/> that can have follow-ups, disjoint and oldest first: those that
    /// <paramref name="start"/> lists, and all records that it does not account for. These are the records of former generations
    /// and older versions, and those written after the subscription replied.
    /// </summary>
    public static List<RecordRange> GetRanges(GenerationStart start, RecordRange within) =>
    [
        .. Candidates(start)
            .Select(range => new RecordRange(Math.Max(range.First, within.First), Math.Min(range.Last, within.Last)))
            .Where(range => range.First <= range.Last),
    ];

    private static IEnumerable<RecordRange> Candidates(GenerationStart start)
    {
        // old data: 0.5
        // Older versions do not track follow-ups, so any of their records may be one.
        if (start is not { FollowUpsFrom: { } trackedFrom, Latest: { } latest })
        {
            return [new RecordRange(1, long.MaxValue)];
        }

        return [new RecordRange(1, trackedFrom - 1), .. start.FollowUps ?? [], new RecordRange(latest + 1, long.MaxValue)];
    }
}
