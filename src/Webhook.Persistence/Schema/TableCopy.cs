using System.Data.Common;
using System.Globalization;
using LinqToDB.Data;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>Streams SQLite's rows to a server. Each transaction first runs a precondition, which throws to abort it.</summary>
public sealed class TableCopy(ReadOnlyDatabase source, Database target, Func<DataConnection, Task> precondition)
{
    private const int MaxBatchRows = 500;
    private const int MaxBatchBytes = 1024 * 1024;

    /// <summary>Deleting millions of rows takes minutes, but <c>TRUNCATE</c> needs another privilege.</summary>
    private static readonly TimeSpan ClearTimeout = TimeSpan.FromHours(1);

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

        await WriteAsync($"DELETE FROM {table.Name}", [], ClearTimeout, cancellation);
        List<object?[]> batch = [];
        var bytes = 0L;
        var copied = 0L;
        await foreach (var row in source.QueryAsync($"{select} ORDER BY {keyList}", [], r => ReadRow(r, types), cancellation))
        {
            // A row above the byte limit, such as a full queue's snapshot, becomes a batch of its own.
            var size = row.Sum(value => (value as byte[])?.Length ?? (value as string)?.Length ?? 0);
            if (batch.Count == MaxBatchRows || bytes + size > MaxBatchBytes)
            {
                await FlushAsync();
            }

            batch.Add(row);
            bytes += size;
        }

        await FlushAsync();

        async Task FlushAsync()
        {
            if (batch.Count == 0)
            {
                return;
            }

            var (text, values) = SqlRows.Build(batch);
            var insert = $"INSERT INTO {table.Name} ({columnList}) VALUES {text} {onConflict}";
            await (target.Engine is MySqlEngine
                ? MySqlPacketLimit.ExecuteAsync(target, insert, values, precondition, cancellation)
                : WriteAsync(insert, values, target.Timeout, cancellation));
            copied += batch.Count;
            batch.Clear();
            bytes = 0;
            onProgress(copied);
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

    private Task WriteAsync(string sql, DataParameter[] values, TimeSpan timeout, CancellationToken token) => target.WriteAsync(
        async connection =>
        {
            await precondition(connection);
            connection.CommandTimeout = (int)timeout.TotalSeconds;
            await connection.ExecuteAsync(sql, token, values);
        },
        token);
}
