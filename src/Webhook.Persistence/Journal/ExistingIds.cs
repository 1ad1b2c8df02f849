using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Journal;

/// <summary>Finds which persistence ids have journal records, including records marked as deleted.</summary>
public static class ExistingIds
{
    /// <summary>Returns the subset of <paramref name="persistenceIds"/> that have records.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task<HashSet<string>> FindAsync(
        Database database, string[] persistenceIds, CancellationToken cancellationToken)
    {
        if (database.Provider == DatabaseProvider.PostgreSql)
        {
            return await new JournalTable(database).ExistingAsync(persistenceIds, cancellationToken);
        }

        var found = await database.ReadAsync(
            connection => LastRecords.QueryEachAsync(connection, persistenceIds, cancellationToken), cancellationToken);
        return found.Keys.ToHashSet(StringComparer.Ordinal);
    }
}
