using System.Text;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.Sqlite;

/// <summary>A connection that writes records and snapshots with prepared statements. Not thread-safe.</summary>
internal sealed class SqliteWriter : IDisposable
{
    private const string StoreSnapshot = """
        INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id)
        VALUES ($id, $number, $created, $snapshot, $manifest, $serializer)
        ON CONFLICT (persistence_id, sequence_number) DO UPDATE
        SET created = excluded.created, snapshot = excluded.snapshot, manifest = excluded.manifest,
          serializer_id = excluded.serializer_id
        """;

    private const string DeleteSnapshots = """
        DELETE FROM snapshot WHERE persistence_id = $id AND sequence_number <= $number
        AND EXISTS (SELECT 1 FROM snapshot WHERE persistence_id = $id AND sequence_number > $number)
        """;

    /// <summary>A 32 MiB page cache keeps the index in memory; each actor has its own index pages.</summary>
    private const string Settings = "PRAGMA cache_size=-32768";

    /// <summary>Used to estimate WAL growth: each record dirties one index page, because each actor has its own pages.</summary>
    private const int PageSize = 4096;

    /// <summary>The largest file to vacuum, in bytes. This size takes about a second.</summary>
    private const long MaxVacuumSize = 256 * 1024 * 1024;

    /// <summary>
    /// The timeout for truncating the WAL, in milliseconds. Kept short because journal writes are blocked meanwhile.
    /// </summary>
    private const int TruncateWalTimeout = 100;

    private readonly SqliteConnection _connection;
    private readonly SqliteCommand _storeSnapshot;
    private readonly SqliteCommand _deleteSnapshots;
    private RecordInsert? _insert;
    private long _walBytes;

    /// <summary>Whether <c>synchronous</c> is <c>FULL</c>, as it is on a new connection.</summary>
    private bool _isSynced = true;

    /// <summary>Takes ownership of <paramref name="connection"/>, and closes it if the setup fails.</summary>
    public SqliteWriter(SqliteConnection connection)
    {
        _connection = connection;
        try
        {
            Set(Settings);
        }
        catch
        {
            connection.Dispose();
            throw;
        }

        _storeSnapshot = Prepare(StoreSnapshot);
        _storeSnapshot.Parameters.Add("$created", SqliteType.Integer);
        _storeSnapshot.Parameters.Add("$snapshot", SqliteType.Blob);
        _storeSnapshot.Parameters.Add("$manifest", SqliteType.Text);
        _storeSnapshot.Parameters.Add("$serializer", SqliteType.Integer);
        _deleteSnapshots = Prepare(DeleteSnapshots);
    }

    /// <summary>Inserts <paramref name="records"/> atomically.</summary>
    /// <exception cref="MissingRecordException">A required record is missing.</exception>
    public void Write(IReadOnlyList<SerializedRecord> records, params IReadOnlyList<RecordKey> required)
    {
        SetSynced(true);
        _insert ??= new RecordInsert(_connection);
        using var transaction = _connection.BeginTransaction();
        foreach (var key in required)
        {
            if (!_insert.Exists(key))
            {
                throw new MissingRecordException();
            }
        }

        foreach (var record in records)
        {
            _insert.Execute(record);
            _walBytes += PageSize + record.Message.Length;
        }

        transaction.Commit();
    }

    /// <summary>Throws if the last write was lost because the file or its WAL was deleted or replaced.</summary>
    public void CheckFile(SqliteConnections connections) => connections.CheckFile(_connection, wasWritten: true);

    public void Store(string persistenceId, SerializedSnapshot snapshot) =>
        ExecuteUnsynced(_storeSnapshot, persistenceId, snapshot.SequenceNumber, values =>
        {
            values["$created"].Value = snapshot.Created;
            values["$snapshot"].Value = snapshot.State;
            values["$manifest"].Value = snapshot.Manifest;
            values["$serializer"].Value = snapshot.Identifier;
            _walBytes += PageSize + snapshot.State.Length;
        });

    public void DeleteUpTo(string persistenceId, long sequenceNumber) =>
        ExecuteUnsynced(_deleteSnapshots, persistenceId, sequenceNumber, static _ => { });

    /// <summary>
    /// Vacuums the file, because moving rows between pages leaves copies that survive deletion. Skips large files, which would
    /// take too long.
    /// </summary>
    public void Vacuum()
    {
        if (Get("PRAGMA page_count") * Get("PRAGMA page_size") <= MaxVacuumSize)
        {
            Set("VACUUM");
        }
    }

    /// <summary>Checkpoints and truncates the WAL, which would otherwise keep deleted rows until they are overwritten.</summary>
    /// <returns>False if an open read blocked the checkpoint.</returns>
    public bool TruncateWal()
    {
        Set($"PRAGMA busy_timeout={TruncateWalTimeout}");
        var isBusy = Get("PRAGMA wal_checkpoint(TRUNCATE)");
        SqliteConnections.Apply(_connection);
        _isSynced = true;
        return isBusy == 0;
    }

    /// <summary>Returns the approximate number of bytes written to the WAL since the last call.</summary>
    public long TakeWalBytes()
    {
        var bytes = _walBytes;
        _walBytes = 0;
        return bytes;
    }

    public void Dispose()
    {
        _insert?.Dispose();
        _storeSnapshot.Dispose();
        _deleteSnapshots.Dispose();
        _connection.Dispose();
    }

    /// <summary>
    /// Commits without fsync, because a snapshot is only an optimization. The WAL is sequential, so the later deletion of the
    /// records that the snapshot covers cannot become durable before the snapshot does.
    /// </summary>
    private void ExecuteUnsynced(
        SqliteCommand command, string persistenceId, long sequenceNumber, Action<SqliteParameterCollection> fill)
    {
        command.Parameters["$id"].Value = persistenceId;
        command.Parameters["$number"].Value = sequenceNumber;
        fill(command.Parameters);
        SetSynced(false);
        command.ExecuteNonQuery();
    }

    /// <summary>Sets whether commits fsync. If the pragma fails, the mode is unknown, so it is treated as unsynced.</summary>
    private void SetSynced(bool isSynced)
    {
        if (_isSynced == isSynced)
        {
            return;
        }

        _isSynced = false;
        Set($"PRAGMA synchronous={(isSynced ? "FULL" : "NORMAL")}");
        _isSynced = isSynced;
    }

    private SqliteCommand Prepare(string statement)
    {
        var command = _connection.CreateCommand();
        command.CommandText = statement;
        command.Parameters.Add("$id", SqliteType.Text);
        command.Parameters.Add("$number", SqliteType.Integer);
        return command;
    }

    private long Get(string pragma)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = pragma;
        return (long)command.ExecuteScalar()!;
    }

    private void Set(string pragma)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = pragma;
        command.ExecuteNonQuery();
    }
}

/// <summary>
/// Prepared statements that find and insert journal records through SQLite's native API. The driver's commands create a reader
/// per row, which costs as much as the insert.
/// </summary>
internal sealed class RecordInsert : IDisposable
{
    /// <summary>The columns follow Akka.Persistence.Sql's default table mapping.</summary>
    private const string Statement = """
        INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
        VALUES (?, ?, ?, ?, ?, ?, ?, 0)
        """;

    private const string Find = "SELECT 1 FROM journal WHERE persistence_id = ? AND sequence_number = ?";

    private readonly sqlite3 _database;
    private readonly sqlite3_stmt _statement;
    private readonly sqlite3_stmt _find;

    /// <exception cref="SqliteException">The journal table is missing.</exception>
    public RecordInsert(SqliteConnection connection)
    {
        _database = connection.Handle!;
        Check(raw.sqlite3_prepare_v2(_database, Statement, out _statement));
        Check(raw.sqlite3_prepare_v2(_database, Find, out _find));
    }

    public bool Exists(RecordKey key)
    {
        Bind(_find, 1, key.PersistenceId);
        Check(raw.sqlite3_bind_int64(_find, 2, key.SequenceNumber));
        var outcome = raw.sqlite3_step(_find);
        raw.sqlite3_reset(_find);
        if (outcome is raw.SQLITE_ROW or raw.SQLITE_DONE)
        {
            return outcome == raw.SQLITE_ROW;
        }

        Check(outcome);
        return false;
    }

    public void Execute(SerializedRecord record)
    {
        Bind(_statement, 1, record.PersistenceId);
        Check(raw.sqlite3_bind_int64(_statement, 2, record.SequenceNumber));
        Check(raw.sqlite3_bind_int64(_statement, 3, record.Created));
        Check(raw.sqlite3_bind_blob(_statement, 4, record.Message));
        Bind(_statement, 5, record.Manifest);
        Check(raw.sqlite3_bind_int64(_statement, 6, record.Identifier));
        Bind(_statement, 7, record.Writer);
        var outcome = raw.sqlite3_step(_statement);
        // Reset for the next row, even after an error. The return value only repeats the result of the step.
        raw.sqlite3_reset(_statement);
        Check(outcome);
    }

    public void Dispose()
    {
        _statement.Dispose();
        _find.Dispose();
    }

    private void Bind(sqlite3_stmt statement, int index, string value)
    {
        Span<byte> bytes = stackalloc byte[512];
        // An empty span would be bound as NULL.
        Check(Encoding.UTF8.TryGetBytes(value, bytes, out var length) && length > 0
            ? raw.sqlite3_bind_text(statement, index, bytes[..length])
            : raw.sqlite3_bind_text(statement, index, value));
    }

    private void Check(int outcome) => SqliteException.ThrowExceptionForRC(outcome, _database);
}
