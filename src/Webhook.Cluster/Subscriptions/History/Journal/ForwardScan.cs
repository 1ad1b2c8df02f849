using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors.Serialization;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Reads a subscription's records oldest first, and misses no event if a retention sweep runs meanwhile. A sweep moves events
/// into a summary with a lower record number, so after each statement the scan checks the summaries that it has just passed.
/// </summary>
/// <param name="journal">The journal reader.</param>
/// <param name="reread">The records to read again, from a changed summary on. It must select all summaries.</param>
/// <param name="seen">The summaries that the caller already has. The scan adds those that it returns.</param>
internal sealed class ForwardScan(JournalReader journal, JournalQuery reread, HashSet<SummaryVersion> seen)
{
    /// <summary>The last record that the scan has passed.</summary>
    public long Reached { get; set; }

    /// <summary>
    /// Streams the query's records after <see cref="Reached"/> in steps. A step is either the next record, or all records that
    /// must be read again. Those can repeat events, and the caller must not stop in the middle of them.
    /// </summary>
    public async IAsyncEnumerable<IReadOnlyList<JournalRow>> ReadAsync(
        JournalQuery query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var endsWithEmptyPage = true;
        await foreach (var (page, isFull) in journal.PagesAsync(query, cancellation))
        {
            if (await RereadAsync(cancellation) is [_, ..] passed)
            {
                yield return passed;
            }

            foreach (var row in page.Where(row => row.Record > Reached))
            {
                Reached = row.Record;
                Remember(row);
                yield return [row];
            }

            endsWithEmptyPage = isFull;
        }

        if (endsWithEmptyPage && await RereadAsync(cancellation) is [_, ..] rest)
        {
            yield return rest;
        }
    }

    private async Task<List<JournalRow>> RereadAsync(CancellationToken cancellation)
    {
        if (Reached < reread.From)
        {
            return [];
        }

        var summaries = await journal.GetLastSummariesAsync(reread.SubscriptionId, new(reread.From, Reached), cancellation);
        if (summaries.FindLast(summary => !seen.Contains(summary)) is not { } changed)
        {
            return [];
        }

        var query = reread with { From = changed.Record, To = Reached };
        var rows = await journal.ReadAsync(query, cancellation).ToListAsync(cancellation);
        rows.ForEach(Remember);
        return rows;
    }

    private void Remember(JournalRow row)
    {
        if (JournalRecords.Summaries.Contains(row.Manifest))
        {
            seen.Add(new SummaryVersion(row.Record, row.Message.Length));
        }
    }
}

/// <summary>Identifies a summary's contents by its size, which grows whenever a sweep adds to it.</summary>
internal sealed record SummaryVersion(long Record, int Bytes);
