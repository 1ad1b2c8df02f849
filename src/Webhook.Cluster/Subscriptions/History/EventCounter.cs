using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Counts the events that a subscription accepted in consecutive periods. Sequence numbers have no gaps, so a count is the
/// difference between the numbers at two boundaries, which a binary search finds.
/// </summary>
public sealed class EventCounter(JournalReader journal, SubscriptionClient client, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>An event that was delivered late can have a summary of its own, after the summary of its neighbours.</summary>
    private const int MaxSummaries = 4;

    private static readonly string[] Numbered = [.. JournalRecords.Acceptances, .. JournalRecords.Summaries];

    /// <summary>Returns the periods between ascending <paramref name="boundaries"/>, except those that have expired.</summary>
    public async Task<Result<IReadOnlyList<PeriodCount>>> CountAsync(
        string id, IReadOnlyList<DateTimeOffset> boundaries, CancellationToken cancellation)
    {
        var start = await client.AskAsync(new GetGenerationStart(id), cancellation);
        if (start.IsRejected)
        {
            return start.Rejection;
        }

        var horizon = clock.GetUtcNow() - (policy.Statement > policy.Retention ? policy.Statement : policy.Retention);
        var (first, last) = await journal.GetBoundsAsync(id, start.Value.Record, cancellation);
        var counts = new List<PeriodCount>();
        var position = first - 1;
        (DateTimeOffset At, long Number)? previous = null;
        foreach (var boundary in boundaries.Where(boundary => boundary >= horizon))
        {
            position = await journal.FindLastBeforeAsync(id, new RecordRange(position + 1, last), boundary, cancellation);
            var number = await FindNumberAsync(id, new RecordRange(first, position), boundary, horizon, cancellation);
            if (previous is var (since, before))
            {
                counts.Add(new PeriodCount(since, Math.Max(0, number - before)));
            }

            previous = (boundary, number);
        }

        return counts;
    }

    /// <summary>Returns the sequence number of the last event before <paramref name="boundary"/>.</summary>
    private async Task<long> FindNumberAsync(
        string id, RecordRange earlier, DateTimeOffset boundary, DateTimeOffset horizon, CancellationToken cancellation)
    {
        long? before = null;
        long? after = null;
        await ReadAsync(new(id, earlier.First, earlier.Last, Numbered) { Descending = true }, 1);
        await ReadAsync(new(id, earlier.Last + 1, long.MaxValue, Numbered), 1);
        if (before is null || after != before + 1)
        {
            // The records of queued and parked events outlive their neighbours, which are then in a preceding summary.
            var near = await journal.GetWindowAsync(id, earlier, JournalReader.Window, descending: true, cancellation);
            await ReadAsync(new(id, near.First, near.Last, JournalRecords.Summaries) { Descending = true }, MaxSummaries);
        }

        return before ?? (after ?? 1) - 1;

        async Task ReadAsync(JournalQuery query, int records)
        {
            await foreach (var row in journal.ReadAsync(query with { Paging = new(1, 1) }, cancellation))
            {
                var events = RecordSummaries.From(row, withLearners: false).Events.Where(e => e.AcceptedAt is not null).ToList();
                // Beyond the horizon, a parked event may be followed by events of which no record is left.
                before = events.Where(e => e.AcceptedAt < boundary && e.AcceptedAt >= horizon)
                    .Select(e => (long?)e.Number).Append(before).Max();
                after = events.Where(e => e.AcceptedAt >= boundary).Select(e => (long?)e.Number).Append(after).Min();
                if (events.Count > 0 && --records == 0)
                {
                    return;
                }
            }
        }
    }
}

/// <summary>The number of events accepted in the period that begins at <paramref name="Start"/>.</summary>
public sealed record PeriodCount(DateTimeOffset Start, long Events);
