using System.Globalization;
using LinqToDB.Data;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>Asks a database how many rows it has read. A MySQL server counts for all its databases together.</summary>
internal sealed class RowCounter(Database database)
{
    /// <summary>SQLite counts only the instructions of its virtual machine. A row takes between 3 and 20.</summary>
    private const int InstructionsPerRow = 8;

    /// <summary>More than a node uses at the same time.</summary>
    private const int SqliteConnections = 32;

    private long _sqliteRows;

    public async Task<long> CountAsync(Func<Task> work)
    {
        if (database.Provider == DatabaseProvider.Sqlite)
        {
            await WatchPooledConnectionsAsync();
        }

        var before = await ReadAsync();
        await work();
        await FlushAsync();
        return await ReadAsync() - before;
    }

    /// <summary>Keeps earlier reads out of the next count. On PostgreSQL, this also discards cached plans.</summary>
    public Task FlushAsync() => database.Provider == DatabaseProvider.PostgreSql ? EndPooledSessionsAsync() : Task.CompletedTask;

    private string ConnectionString => database.Options.ConnectionOptions.ConnectionString!;

    private Task<long> ReadAsync() => database.Provider switch
    {
        DatabaseProvider.Sqlite => Task.FromResult(Interlocked.Read(ref _sqliteRows)),
        DatabaseProvider.PostgreSql => database.ReadAsync(connection => connection.ExecuteAsync<long>("""
            SELECT (sum(seq_tup_read) + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes))::bigint FROM pg_stat_user_tables
            """)),
        _ => database.ReadAsync(async connection => (await connection.QueryToListAsync(
            row => long.Parse(row.GetString(1), CultureInfo.InvariantCulture), "SHOW GLOBAL STATUS LIKE 'Handler_read%'")).Sum()),
    };

    /// <summary>Waits for busy connections, which return to the top of the pool and then get most of the work.</summary>
    private async Task WatchPooledConnectionsAsync()
    {
        var connections = Enumerable.Range(0, SqliteConnections).Select(_ => OpenWatched()).ToList();
        await Eventually.TrueAsync(
            () =>
            {
                connections.Add(OpenWatched());
                return connections.Count == SqlitePools.CountConnections(connections[0]);
            },
            "every pooled connection is watched");
        connections.ForEach(connection => connection.Dispose());

        SqliteConnection OpenWatched()
        {
            var connection = new SqliteConnection(ConnectionString);
            connection.Open();
            raw.sqlite3_progress_handler(connection.Handle, InstructionsPerRow, CountRow, null);
            return connection;
        }

        int CountRow(object _)
        {
            Interlocked.Increment(ref _sqliteRows);
            return 0;
        }
    }

    /// <summary>A PostgreSQL session may withhold its statistics until it ends.</summary>
    private async Task EndPooledSessionsAsync()
    {
        const string Sessions =
            "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'webhook'";
        var open = await ListAsync();
        database.Engine.ClearPool(ConnectionString);
        await Eventually.TrueAsync(async () => !(await ListAsync()).Intersect(open).Any(), "the node's sessions have ended");

        Task<List<int>> ListAsync() => database.ReadAsync(connection => connection.QueryToListAsync<int>(Sessions));
    }
}
