using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions.Retention;

/// <summary>Finds in the journal what has had its time.</summary>
/// <param name="database">The journal's database.</param>
/// <param name="policy">Says how long summaries are kept.</param>
public sealed class RetentionSearch(Database database, DeliveryPolicy policy)
{
    private const int RecordsAtOnce = 100;
    private static readonly string IdPrefix = SubscriptionActor.PersistenceIdOf("");

    // compat: 0.3
    /// <summary>
    /// Overwrites what version 0.3.0 deleted from an SQLite file, since it did not do so itself. Such a file is known by the
    /// absence of <see cref="SweepTable"/>, so call this before that is created.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The file cannot be written.</exception>
    public static async Task RewriteFileOfVersion030Async(Database database, CancellationToken cancellationToken)
    {
        if (database.Provider != DatabaseProvider.Sqlite)
        {
            return;
        }

        await using var connection = database.Connect();
        var tables = await connection
            .QueryToListAsync<string>(
                $"SELECT name FROM sqlite_master WHERE type = 'table' AND name IN ('journal', '{SweepTable.Name}')",
                cancellationToken);
        if (tables is ["journal"])
        {
            await connection.ExecuteAsync("VACUUM", cancellationToken);
        }
    }

    /// <summary>
    /// Looks for subscriptions with records from before <paramref name="writtenBefore"/>. One whose records were all deleted has
    /// a single row that says so; a hundred of those are passed at a time.
    /// </summary>
    /// <param name="after">Goes on behind this id of the journal.</param>
    /// <param name="writtenBefore">The age that matters.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Their ids, and where to go on; null at the end.</returns>
    /// <exception cref="System.Data.Common.DbException">The database does not answer.</exception>
    public async Task<(IReadOnlyList<string> SubscriptionIds, string? Next)> PageAsync(
        string after, DateTimeOffset writtenBefore, CancellationToken cancellationToken)
    {
        var summariesBefore = policy.SummariesBefore(writtenBefore).UtcTicks;
        await using var connection = database.Connect();
        var page = await connection.GetTable<JournalRecord>()
            .Where(r => r.PersistenceId.CompareTo(after) > 0)
            .Where(r => r.Manifest != JournalRecords.EventsSummarized || r.Created < summariesBefore)
            .OrderBy(r => r.PersistenceId)
            .ThenBy(r => r.SequenceNumber)
            .Take(RecordsAtOnce)
            .Select(r => new { r.PersistenceId, r.Created, r.Manifest })
            .ToListAsync(cancellationToken);
        var oldest = page.Where(r => r.Manifest != JournalRecords.Deleted).DistinctBy(r => r.PersistenceId).ToList();
        var ids = oldest
            .Where(r => r.Created < writtenBefore.UtcTicks && r.PersistenceId.StartsWith(IdPrefix, StringComparison.Ordinal))
            .Select(r => r.PersistenceId[IdPrefix.Length..])
            .ToList();
        if (page.Count < RecordsAtOnce)
        {
            return (ids, null);
        }

        // Of the last one, the record that matters may be on the next page.
        var last = page[^1].PersistenceId;
        return (ids, oldest.Exists(r => r.PersistenceId == last) ? last : page.Last(r => r.PersistenceId != last).PersistenceId);
    }
}
