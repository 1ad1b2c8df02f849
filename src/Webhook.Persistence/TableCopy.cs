using System.Data.Common;
using System.Globalization;
using LinqToDB.Data;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>Streams rows from SQLite into the same tables on a server.</summary>
/// <param name="source">The open SQLite file.</param>
/// <param name="target">The server.</param>
/// <param name="precondition">Runs first in each transaction, and throws to prevent it.</param>
public sealed class TableCopy(ReadOnlyDatabase source, Database target, Func<DataConnection, Task> precondition)
{
    private const int MaxBatchRows = 500;
    private const int MaxBatchBytes = 1024 * 1024;

    /// <summary>In seconds. Deleting millions of rows takes minutes, but <c>TRUNCATE</c> needs another privilege.</summary>
    private const int ClearTimeout = 3600;

    /// <summary>The journal's tables, which have the same columns and unique keys on every database.</summary>
    public static IReadOnlyList<TableDefinition> JournalTables => MySqlTables.All;

    /// <summary>Replaces the target's rows, and reports the number copied so far after each batch.</summary>
    public async Task ReplaceAsync(TableDefinition table, Action<long> onProgress, CancellationToken cancellation)
    {
        var key = table.GetShape(target.Engine).Key;
        var keyList = string.Join(", ", key);
        // The target generates the journal's ordering, so that its own counter stays ahead of the rows.
        var columns = await source.QueryAsync(
                "SELECT name FROM pragma_table_info(@p0) WHERE name <> 'ordering'", [table.Name], row => row.GetString(0),
                cancellation)
            .ToListAsync(cancellation);
        var columnList = string.Join(", ", columns);
        var select = $"SELECT {columnList} FROM {table.Name}";
        var types = await ReadTargetTypesAsync(select, cancellation);
        // A retried batch may already have committed.
        var onConflict = target.Engine.OnConflictUpdate(table.Name, keyList, columns.Except(key));

        await ClearAsync(table, cancellation);
        var rows = source.QueryAsync($"{select} ORDER BY {keyList}", [], row => ReadRow(row, types), cancellation);
        var copied = 0L;
        await foreach (var batch in BatchAsync(rows))
        {
            var (text, values) = SqlRows.Build(batch);
            await InsertAsync($"INSERT INTO {table.Name} ({columnList}) VALUES {text} {onConflict}", values, cancellation);
            copied += batch.Count;
            onProgress(copied);
        }
    }

    /// <summary>A row above the byte limit, such as a full queue's snapshot, is a batch of its own.</summary>
    private static async IAsyncEnumerable<List<object?[]>> BatchAsync(IAsyncEnumerable<object?[]> rows)
    {
        List<object?[]> batch = [];
        var bytes = 0L;
        await foreach (var row in rows)
        {
            var size = row.Sum(value => (value as byte[])?.Length ?? (value as string)?.Length ?? 0);
            if (batch.Count == MaxBatchRows || (batch.Count > 0 && bytes + size > MaxBatchBytes))
            {
                yield return batch;
                batch = [];
                bytes = 0;
            }

            batch.Add(row);
            bytes += size;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    /// <summary>SQLite stores Booleans as numbers, and times as text.</summary>
    private static object?[] ReadRow(DbDataReader row, Type[] types) =>
    [
        .. types.Select((type, i) => row.GetValue(i) switch
        {
            DBNull => null,
            long number when type == typeof(bool) => number != 0,
            string text when type == typeof(DateTime) =>
                DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).ToUniversalTime(),
            var value => value,
        }),
    ];

    private Task<Type[]> ReadTargetTypesAsync(string select, CancellationToken cancellation) => target.ReadAsync(
        async connection =>
        {
            await using var result = await connection.ExecuteReaderAsync($"{select} WHERE 1 = 0", cancellation);
            return Enumerable.Range(0, result.Reader!.FieldCount).Select(result.Reader.GetFieldType).ToArray();
        },
        cancellation);

    private Task ClearAsync(TableDefinition table, CancellationToken cancellation) => target.WriteAsync(
        async connection =>
        {
            await precondition(connection);
            connection.CommandTimeout = ClearTimeout;
            await connection.ExecuteAsync($"DELETE FROM {table.Name}", cancellation);
        },
        cancellation);

    private Task InsertAsync(string statement, DataParameter[] values, CancellationToken cancellation)
    {
        if (target.Engine is MySqlEngine)
        {
            return MySqlPacketLimit.ExecuteAsync(target, statement, values, precondition, cancellation);
        }

        return target.WriteAsync(
            async connection =>
            {
                await precondition(connection);
                await connection.ExecuteAsync(statement, cancellation, values);
            },
            cancellation);
    }
}
