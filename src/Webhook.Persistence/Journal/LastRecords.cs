using System.Data.Common;
using LinqToDB.Data;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Journal;

/// <summary>Looks up actors' last records. Concurrent lookups share one query.</summary>
public sealed class LastRecords
{
    /// <summary>SQLite allows 500 terms in a compound <c>SELECT</c>.</summary>
    private const int BatchSize = 400;
    private const int BusyBatchSize = 5;

    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(10);

    private readonly Database _database;
    private readonly AdaptiveBatcher<Lookup> _lookups;

    public LastRecords(Database database)
    {
        _database = database;
        _lookups = new AdaptiveBatcher<Lookup>(RunAsync, BatchSize, BusyBatchSize, BusyDelay, TimeProvider.System);
    }

    /// <summary>The last record of <paramref name="persistenceId"/>; null if it has no records.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<LastRecord?> GetAsync(string persistenceId)
    {
        var lookup = new Lookup(persistenceId);
        _lookups.TryAdd(lookup);
        return lookup.Task;
    }

    private async Task RunAsync(IReadOnlyList<Lookup> lookups)
    {
        // SQLite's driver would block the calling actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            var found = await QueryAsync([.. lookups.Select(lookup => lookup.PersistenceId).Distinct(StringComparer.Ordinal)]);
            foreach (var lookup in lookups)
            {
                lookup.SetResult(found.GetValueOrDefault(lookup.PersistenceId));
            }
        }
        catch (Exception e)
        {
            foreach (var lookup in lookups)
            {
                lookup.TrySetException(e);
            }
        }
    }

    private Task<Dictionary<string, LastRecord>> QueryAsync(string[] persistenceIds) =>
        _database.Provider == DatabaseProvider.PostgreSql
            ? new JournalTable(_database).LastRecordsAsync(persistenceIds)
            : _database.ReadAsync(connection => QueryEachAsync(connection, persistenceIds, CancellationToken.None));

    /// <summary>Returns the last record of each distinct id that has any, on MySQL or SQLite.</summary>
    internal static async Task<Dictionary<string, LastRecord>> QueryEachAsync(
        DataConnection connection, IEnumerable<string> persistenceIds, CancellationToken cancellationToken)
    {
        var found = new Dictionary<string, LastRecord>(StringComparer.Ordinal);
        foreach (var ids in persistenceIds.Chunk(BatchSize))
        {
            // One SELECT per id reads a single index entry. GROUP BY or a semi-join can read all of the actor's records, and
            // MariaDB caches correlated subqueries under a case-insensitive key.
            var sql = string.Join(
                " UNION ALL ",
                ids.Select((_, i) =>
                    $"SELECT {i}, {LastRecord.Columns} FROM journal WHERE persistence_id = @id{i} AND sequence_number = "
                        + $"(SELECT MAX(sequence_number) FROM journal WHERE persistence_id = @id{i})"));
            var rows = await connection.QueryToListAsync(
                row => (Index: row.GetInt32(0), Record: LastRecord.Read(row)),
                sql,
                cancellationToken,
                [.. ids.Select((id, i) => DataParameter.VarChar($"id{i}", id))]);
            rows.ForEach(row => found[ids[row.Index]] = row.Record);
        }

        return found;
    }

    private sealed class Lookup(string persistenceId)
        : TaskCompletionSource<LastRecord?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string PersistenceId => persistenceId;
    }
}

/// <summary>The identifying columns of a <see cref="JournalRecord"/>.</summary>
public sealed record LastRecord(long SequenceNumber, string? Writer, long Created)
{
    internal const string Columns = "sequence_number, writer_uuid, created";

    /// <summary>Reads a row in which <see cref="Columns"/> follow the first column.</summary>
    internal static LastRecord Read(DbDataReader row) =>
        new(row.GetInt64(1), row.IsDBNull(2) ? null : row.GetString(2), row.GetInt64(3));
}
