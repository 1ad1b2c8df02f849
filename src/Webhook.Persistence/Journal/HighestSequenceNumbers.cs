using LinqToDB.Data;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Persistence.Journal;

/// <summary>Looks up actors' highest sequence numbers. Concurrent lookups share one query.</summary>
public sealed class HighestSequenceNumbers
{
    /// <summary>SQLite allows 500 terms in a compound <c>SELECT</c>.</summary>
    private const int BatchSize = 400;
    private const int BusyBatchSize = 5;

    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(10);

    private readonly Database _database;
    private readonly AdaptiveBatcher<Lookup> _lookups;

    public HighestSequenceNumbers(Database database)
    {
        _database = database;
        _lookups = new AdaptiveBatcher<Lookup>(RunAsync, BatchSize, BusyBatchSize, BusyDelay, TimeProvider.System);
    }

    /// <summary>The highest sequence number of <paramref name="persistenceId"/>; 0 if it has no records.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<long> GetAsync(string persistenceId)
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
            var highest = await QueryAsync([.. lookups.Select(lookup => lookup.PersistenceId).Distinct(StringComparer.Ordinal)]);
            foreach (var lookup in lookups)
            {
                lookup.SetResult(highest.GetValueOrDefault(lookup.PersistenceId));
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

    private Task<Dictionary<string, long>> QueryAsync(string[] persistenceIds) =>
        _database.Provider == DatabaseProvider.PostgreSql
            ? new JournalTable(_database).HighestAsync(persistenceIds, CancellationToken.None)
            : _database.ReadAsync(async connection =>
            {
                // One SELECT per id reads a single index entry. GROUP BY would read all of the actor's records, and MariaDB
                // caches correlated subqueries under a case-insensitive key.
                var sql = string.Join(
                    " UNION ALL ",
                    persistenceIds.Select((_, i) =>
                        $"SELECT {i}, COALESCE(MAX(sequence_number), 0) FROM journal WHERE persistence_id = @id{i}"));
                var rows = await connection.QueryToListAsync(
                    row => KeyValuePair.Create(persistenceIds[row.GetInt32(0)], row.GetInt64(1)),
                    sql,
                    [.. persistenceIds.Select((id, i) => DataParameter.VarChar($"id{i}", id))]);
                return rows.ToDictionary(StringComparer.Ordinal);
            });

    private sealed class Lookup(string persistenceId)
        : TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string PersistenceId => persistenceId;
    }
}
