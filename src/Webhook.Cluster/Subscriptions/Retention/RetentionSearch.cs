using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>
/// Finds subscriptions with expired journal records. It goes by record age, because a table of delivery times would cost a
/// write per event.
/// </summary>
public sealed class RetentionSearch(Database database, DeliveryPolicy policy)
{
    /// <summary>Only a subscription's oldest record matters, and each further row costs the database a page read.</summary>
    private const int RowsPerSubscription = 8;

    private const int MaxRowsPerQuery = 100;

    /// <summary>A busy subscription fills a query by itself, so a page needs many queries to offer parallel work.</summary>
    private const int MaxQueries = 64;

    private static readonly string IdPrefix = SubscriptionActor.PersistenceIdOf("");

    /// <summary>Finds the next subscriptions with records older than <paramref name="writtenBefore"/>.</summary>
    /// <returns>The subscription ids and the next cursor (a persistence id), which is null at the end.</returns>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<(IReadOnlyList<string> SubscriptionIds, string? Next)> PageAsync(
        string after, DateTimeOffset writtenBefore, CancellationToken cancellationToken)
    {
        var ids = new List<string>();
        string? next = after;
        var limit = RowsPerSubscription;
        for (var i = 0; i < MaxQueries && ids.Count < MaxQueries && next is not null; i++)
        {
            var found = await QueryAsync(next, limit, writtenBefore, cancellationToken);
            ids.AddRange(found.SubscriptionIds);
            next = found.Next;
            limit = Math.Min(found.SubscriptionsSeen * RowsPerSubscription, MaxRowsPerQuery);
        }

        return (ids, next);
    }

    /// <summary>A fully pruned subscription has only a marker row left, so one query can skip up to 100 of them.</summary>
    private async Task<(List<string> SubscriptionIds, string? Next, int SubscriptionsSeen)> QueryAsync(
        string after, int limit, DateTimeOffset writtenBefore, CancellationToken cancellationToken)
    {
        var summariesBefore = policy.SummariesBefore(writtenBefore).UtcTicks;
        await using var connection = await database.OpenAsync(cancellationToken);
        var page = await JournalRecord.ByKey(connection)
            .Where(r => r.PersistenceId.CompareTo(after) > 0)
            .Where(r => !JournalRecords.Summaries.Contains(r.Manifest) || r.Created < summariesBefore)
            .OrderBy(r => r.PersistenceId)
            .ThenBy(r => r.SequenceNumber)
            .Take(limit)
            .Select(r => new { r.PersistenceId, r.Created, r.Manifest })
            .ToListAsync(cancellationToken);
        var oldest = page.Where(r => r.Manifest != JournalRecords.Deleted).DistinctBy(r => r.PersistenceId).ToList();
        var ids = oldest
            .Where(r => r.Created < writtenBefore.UtcTicks && r.PersistenceId.StartsWith(IdPrefix, StringComparison.Ordinal))
            .Select(r => r.PersistenceId[IdPrefix.Length..])
            .ToList();
        var seen = page.DistinctBy(r => r.PersistenceId).Count();
        if (page.Count < limit)
        {
            return (ids, null, seen);
        }

        // The last subscription's oldest unpruned record may be on the next page.
        var last = page[^1].PersistenceId;
        var next = oldest.Exists(r => r.PersistenceId == last) ? last : page.Last(r => r.PersistenceId != last).PersistenceId;
        return (ids, next, seen);
    }
}
