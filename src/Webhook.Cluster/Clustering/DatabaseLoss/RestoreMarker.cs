using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using LinqToDB.Data;
using Microsoft.Data.Sqlite;
using Webhook.Persistence;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Tells a restored backup from the live database, until <c>database recover</c> clears that finding. The marker counts only for
/// the <see cref="DatabaseEpoch"/> that it names, because an older version changes the epoch without maintaining the marker.
/// A move by a dump looks like a restore.
/// </summary>
internal static class RestoreMarker
{
    private const string Table = DatabaseEpoch.Name;

    /// <summary>
    /// A restore creates the table again, so its OID changes, while physical replication, <c>pg_upgrade</c> and rewrites keep it.
    /// But two restores into fresh servers can assign the same OID. The row's transaction id then differs. A rewrite can change
    /// that id too, but also gives the table another file.
    /// </summary>
    private const string HasMoved = """
        (table_oid <> tableoid::bigint
          OR (row_xid <> xmin::text::bigint % 4294967296 AND pg_relation_filenode(tableoid) = tableoid))
        """;

    /// <summary>
    /// On MySQL, whatever a restore changes, a failover or a table rewrite changes too. So the manual's backup command appends a
    /// statement that stores this impossible time, and backups depend on it. An older version overwrites it with a new epoch.
    /// </summary>
    private const string MySqlMark = "created_at = -1";

    private const string HasMySqlMark = $"SELECT EXISTS (SELECT 1 FROM {Table} WHERE {MySqlMark})";

    private static readonly (string Name, string Type)[] PostgreSqlColumns =
        [("marked_epoch", "varchar(64) NULL"), ("table_oid", "bigint NULL"), ("row_xid", "bigint NULL")];

    /// <summary>The marker's own columns in the epoch's table. On SQLite, the marker is the file's <c>user_version</c>.</summary>
    public static (string Name, string Type)[] ColumnsFor(DatabaseEngine engine) =>
        engine.Provider == DatabaseProvider.PostgreSql ? PostgreSqlColumns : [];

    /// <summary>
    /// A live file is in WAL mode, and the output of <c>VACUUM INTO</c> is not. Call this before <see cref="Database.Open"/>,
    /// which switches the mode.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The file cannot be read or written.</exception>
    public static void MarkSqliteBackup(string file)
    {
        if (!File.Exists(file))
        {
            return;
        }

        var settings = new SqliteConnectionStringBuilder { DataSource = file, Mode = SqliteOpenMode.ReadWrite, Pooling = false };
        using var connection = new SqliteConnection(settings.ToString());
        connection.Open();
        if (Run("PRAGMA journal_mode") is not "wal" && HasTable("journal"))
        {
            var epoch = HasTable(Table) ? Run($"SELECT epoch FROM {Table}") as string : null;
            Run($"PRAGMA user_version = {ToUserVersion(epoch)}");
        }

        bool HasTable(string name) => Run($"SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = '{name}'") is not null;

        object? Run(string sql)
        {
            using var command = connection.CreateCommand();
            command.CommandText = sql;
            return command.ExecuteScalar();
        }
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task<bool> IsRestoredAsync(Database database, CancellationToken cancellationToken)
    {
        await database.EnsureAsync(DatabaseEpoch.Definition, cancellationToken);
        return await database.ReadAsync(
            connection => IsRestoredAsync(connection, database.Engine, cancellationToken), cancellationToken);
    }

    /// <summary>Call this before the transaction changes the epoch's row.</summary>
    public static async Task<bool> IsRestoredAsync(
        DataConnection connection, DatabaseEngine engine, CancellationToken cancellationToken) => engine.Provider switch
        {
            DatabaseProvider.PostgreSql => await connection.ExecuteAsync<bool>(
                $"SELECT EXISTS (SELECT FROM {Table} WHERE marked_epoch = epoch AND {HasMoved})", cancellationToken),
            DatabaseProvider.Sqlite => await connection.ExecuteAsync<int>("PRAGMA user_version", cancellationToken)
                == await ReadUserVersionOfEpochAsync(connection, cancellationToken),
            _ => await connection.ExecuteAsync<bool>(HasMySqlMark, cancellationToken),
        };

    /// <summary>Writes the marker for the current epoch. Every transaction that changes the epoch's row must do that.</summary>
    public static async Task WriteAsync(
        DataConnection connection, DatabaseEngine engine, bool isRestored, CancellationToken cancellationToken)
    {
        if (engine.Provider == DatabaseProvider.PostgreSql)
        {
            // No table has the OID 0.
            var oid = isRestored ? "0" : "tableoid::bigint";
            await connection.ExecuteAsync(
                $"UPDATE {Table} SET marked_epoch = epoch, table_oid = {oid}, row_xid = txid_current() % 4294967296",
                cancellationToken);
        }
        else if (engine.Provider == DatabaseProvider.Sqlite)
        {
            var version = isRestored ? await ReadUserVersionOfEpochAsync(connection, cancellationToken) : 0;
            await connection.ExecuteAsync($"PRAGMA user_version = {version}", cancellationToken);
        }
        else
        {
            var update = isRestored ? MySqlMark : $"created_at = NULL WHERE {MySqlMark}";
            await connection.ExecuteAsync($"UPDATE {Table} SET {update}", cancellationToken);
        }
    }

    /// <summary>Declares this database the live one.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static Task ClearAsync(Database database, CancellationToken cancellationToken) => database.WriteAsync(
        connection => WriteAsync(connection, database.Engine, isRestored: false, cancellationToken), cancellationToken);

    /// <summary>
    /// For a member that delivers. Its database is live, even if logical replication has moved the data to another table, an
    /// older member has replaced the epoch, or a MySQL replica that was seeded from a backup has been promoted.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task KeepCurrentAsync(Database database, CancellationToken cancellationToken)
    {
        const string IsOutdated = $"SELECT EXISTS (SELECT FROM {Table} WHERE marked_epoch IS DISTINCT FROM epoch OR {HasMoved})";
        if (database.Provider == DatabaseProvider.Sqlite)
        {
            return;
        }

        await database.EnsureAsync(DatabaseEpoch.Definition, cancellationToken);
        var query = database.Provider == DatabaseProvider.PostgreSql ? IsOutdated : HasMySqlMark;
        var isOutdated = await database.Reserved.ReadAsync(
            connection => connection.ExecuteAsync<bool>(query, cancellationToken), cancellationToken);
        if (isOutdated)
        {
            await ClearAsync(database.Reserved, cancellationToken);
        }
    }

    private static async Task<int> ReadUserVersionOfEpochAsync(DataConnection connection, CancellationToken cancellationToken) =>
        ToUserVersion(await connection.ExecuteAsync<string?>($"SELECT epoch FROM {Table}", cancellationToken));

    /// <summary>Positive, because 0 is the version of a live file.</summary>
    private static int ToUserVersion(string? epoch) =>
        (BinaryPrimitives.ReadInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(epoch ?? ""))) & int.MaxValue) | 1;
}
