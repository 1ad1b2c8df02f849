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
    private const int RowsPerQuery = 100;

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
        for (var i = 0; i < MaxQueries && ids.Count < MaxQueries && next is not null; i++)
        {
            (var found, next) = await QueryAsync(next, writtenBefore, cancellationToken);
            ids.AddRange(found);
        }

        return (ids, next);
    }

    /// <summary>A fully pruned subscription has only a marker row left, so one query can skip up to 100 of them.</summary>
    private async Task<(List<string> SubscriptionIds, string? Next)> QueryAsync(
        string after, DateTimeOffset writtenBefore, CancellationToken cancellationToken)
    {
        var summariesBefore = policy.SummariesBefore(writtenBefore).UtcTicks;
        await using var connection = await database.OpenAsync(cancellationToken);
        var page = await connection.GetTable<JournalRecord>()
            .Where(r => r.PersistenceId.CompareTo(after) > 0)
            .Where(r => !JournalRecords.Summaries.Contains(r.Manifest) || r.Created < summariesBefore)
            .OrderBy(r => r.PersistenceId)
            .ThenBy(r => r.SequenceNumber)
            .Take(RowsPerQuery)
            .Select(r => new { r.PersistenceId, r.Created, r.Manifest })
            .ToListAsync(cancellationToken);
        var oldest = page.Where(r => r.Manifest != JournalRecords.Deleted).DistinctBy(r => r.PersistenceId).ToList();
        var ids = oldest
            .Where(r => r.Created < writtenBefore.UtcTicks && r.PersistenceId.StartsWith(IdPrefix, StringComparison.Ordinal))
            .Select(r => r.PersistenceId[IdPrefix.Length..])
            .ToList();
        if (page.Count < RowsPerQuery)
        {
            return (ids, null);
        }

        // The last subscription's oldest unpruned record may be on the next page.
        var last = page[^1].PersistenceId;
        return (ids, oldest.Exists(r => r.PersistenceId == last) ? last : page.Last(r => r.PersistenceId != last).PersistenceId);
    }
}
