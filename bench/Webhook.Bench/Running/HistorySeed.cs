using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Bench.Running;

/// <summary>How much history each subscription has.</summary>
/// <param name="Events">For each subscription, the number of events with payloads.</param>
/// <param name="PayloadPeriod">The period that those events cover. It ends now.</param>
/// <param name="SummarizedPerEvent">How many times as many events are summarized, in the twelve weeks before.</param>
internal sealed record HistoryShape(IReadOnlyList<int> Events, TimeSpan PayloadPeriod, double SummarizedPerEvent)
{
    public const long EventsPerCustomer = 400;

    /// <summary>
    /// A platform with the default retention, just before a sweep: its oldest six hours of payloads have expired. Sizes follow
    /// Zipf's law, so subscription 0 is the largest.
    /// </summary>
    public static HistoryShape Grown(long events, long subscriptions)
    {
        var ranks = Enumerable.Range(1, (int)subscriptions).ToList();
        var largest = events / ranks.Sum(rank => 1.0 / rank);
        return new([.. ranks.Select(rank => Math.Max(1, (int)(largest / rank)))], TimeSpan.FromHours(84), SummarizedPerEvent: 24);
    }
}

/// <summary>Writes subscriptions and their delivered events straight into a database, in the node's formats.</summary>
internal static class HistorySeed
{
    public static async Task WriteAsync(
        Database database, HistoryShape shape, Func<long, SubscriptionSettings> settingsOf, CancellationToken cancellation)
    {
        await DatabaseSchema.CreateAsync(database, [SubscriptionListTable.Definition, SweepTable.Definition], cancellation);
        var now = DateTimeOffset.UtcNow;
        var customers = shape.Events.Select((_, index) => new SeededCustomer(index, shape, settingsOf(index), now)).ToList();
        await SeedRows.CopyAsync(database, Interleave(customers).Chunk(SeedRows.RecordsPerTransaction), cancellation);
        var snapshots = customers.Select(customer => SeedRows.FromSnapshot(customer.Id, customer.Snapshot()));
        await SeedRows.CopyAsync(database, snapshots.Chunk(SeedRows.SubscriptionsPerTransaction), cancellation);
        foreach (var rows in customers.Select(customer => customer.ListRow).Chunk(SeedRows.SubscriptionsPerTransaction))
        {
            await new SubscriptionListTable(database).UpsertAsync(rows, cancellation);
        }

        // What a server would have done in the background by now.
        string[] maintenance = database.Provider switch
        {
            DatabaseProvider.PostgreSql => ["VACUUM ANALYZE", "CHECKPOINT"],
            DatabaseProvider.MySql => ["ANALYZE TABLE journal, snapshot"],
            _ => [],
        };
        foreach (var statement in maintenance)
        {
            await database.RunAsync(statement, cancellation);
        }
    }

    /// <summary>Orders the records by time, as traffic does, so that each subscription is spread over the table.</summary>
    private static IEnumerable<JournalRecord> Interleave(List<SeededCustomer> customers)
    {
        var queue =
            new PriorityQueue<(string Id, IEnumerator<(long Number, SubscriptionEvent Record)> Records), DateTimeOffset>();
        customers.ForEach(c => EnqueueNext(c.Id, c.Records().GetEnumerator()));
        while (queue.TryDequeue(out var next, out _))
        {
            var (number, record) = next.Records.Current;
            yield return SeedRows.FromRecord(next.Id, number, record);
            EnqueueNext(next.Id, next.Records);
        }

        void EnqueueNext(string id, IEnumerator<(long Number, SubscriptionEvent Record)> records)
        {
            if (records.MoveNext())
            {
                queue.Enqueue((id, records), records.Current.Record.At);
            }
        }
    }
}
