using System.Data.Common;
using System.Runtime.InteropServices;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Webhook.Persistence.Sqlite;

/// <summary>
/// Applies per-connection settings to every SQLite connection. Also checks that the file still exists: writes to a deleted file
/// succeed while it is open, but are eventually lost.
/// </summary>
internal sealed class SqliteConnections : ConnectionInterceptor
{
    /// <summary>SQLite's extended error code <c>SQLITE_READONLY_DBMOVED</c>.</summary>
    public const int Moved = 1032;

    private const int ReadOnly = 8;

    // secure_delete: overwrite deleted content, which may be personal data.
    // synchronous=FULL: fsync the WAL on every commit, so that accepted events survive a power failure.
    // fullfsync: on macOS, fsync alone leaves the data in the drive's cache. Other systems ignore this.
    // busy_timeout: let SQLite poll for the write lock every few milliseconds; the driver would sleep for 150 ms.
    // wal_autocheckpoint: checkpoint at 72 MiB. Large checkpoints are cheaper, because each actor has its own index pages.
    // journal_size_limit: truncate the WAL to 72 MiB after a long read has made it grow.
    private const string Settings =
        "PRAGMA secure_delete=ON; PRAGMA synchronous=FULL; PRAGMA fullfsync=ON; PRAGMA busy_timeout=5000; "
            + "PRAGMA wal_autocheckpoint=18432; PRAGMA journal_size_limit=75497472";

    /// <summary>
    /// Whether the file was deleted or replaced. Never reset, because a replacement file lacks the state that this node has in
    /// memory.
    /// </summary>
    private volatile bool _isMoved;

    public override void ConnectionOpening(ConnectionEventData eventData, DbConnection connection) => ThrowIfMoved();

    public override async Task ConnectionOpeningAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken)
    {
        // The driver is synchronous. Yield, or a commit would block the journal's stream.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        ThrowIfMoved();
    }

    public override void ConnectionOpened(ConnectionEventData eventData, DbConnection connection)
    {
        Apply(connection);
        CheckFile((SqliteConnection)connection, wasWritten: false);
    }

    public override Task ConnectionOpenedAsync(
        ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken)
    {
        ConnectionOpened(eventData, connection);
        return Task.CompletedTask;
    }

    /// <summary>Applies the per-connection settings.</summary>
    public static void Apply(DbConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = Settings;
        command.ExecuteNonQuery();
    }

    /// <summary>Checks that the database file and its WAL have not been deleted or replaced.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="wasWritten">Whether the connection has written, in which case a WAL must exist.</param>
    /// <exception cref="SqliteException">This check or an earlier check failed.</exception>
    public void CheckFile(SqliteConnection connection, bool wasWritten)
    {
        const int HasMoved = 20;
        var isMoved = 0;
        _ = FileControl(connection.Handle!, "main", HasMoved, ref isMoved);
        _isMoved |= isMoved != 0 || (wasWritten && !File.Exists($"{connection.DataSource}-wal"));
        ThrowIfMoved();
    }

    /// <summary>Throws if an earlier check found that the file was deleted or replaced.</summary>
    public void ThrowIfMoved()
    {
        if (_isMoved)
        {
            throw new SqliteException("The file was deleted or replaced.", ReadOnly, Moved);
        }
    }

    [DllImport("e_sqlite3", EntryPoint = "sqlite3_file_control")]
    private static extern int FileControl(
        sqlite3 connection, [MarshalAs(UnmanagedType.LPUTF8Str)] string database, int operation, ref int value);
}
