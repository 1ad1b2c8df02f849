using Microsoft.Data.Sqlite;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.Sqlite;

/// <summary>A connection that writes records and snapshots with prepared statements. Not thread-safe.</summary>
internal sealed class SqliteWriter : IDisposable
{
    // The columns follow Akka.Persistence.Sql's default table mapping.
    private const string InsertRecord = """
        INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
        VALUES ($1, $2, $3, $4, $5, $6, $7, 0)
        """;

    private const string FindRecord = "SELECT 1 FROM journal WHERE persistence_id = $1 AND sequence_number = $2";

    private const string StoreSnapshot = """
        INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id)
        VALUES ($1, $2, $3, $4, $5, $6)
        ON CONFLICT (persistence_id, sequence_number) DO UPDATE
        SET created = excluded.created, snapshot = excluded.snapshot, manifest = excluded.manifest,
          serializer_id = excluded.serializer_id
        """;

    private const string DeleteSnapshots = """
        DELETE FROM snapshot WHERE persistence_id = $1 AND sequence_number <= $2
        AND EXISTS (SELECT 1 FROM snapshot WHERE persistence_id = $1 AND sequence_number > $2)
        """;

    /// <summary>A 32 MiB page cache keeps the index in memory; each actor has its own index pages.</summary>
    private const string Settings = "PRAGMA cache_size=-32768";

    /// <summary>
    /// The timeout for truncating the WAL, in milliseconds. Kept short because journal writes are blocked meanwhile.
    /// </summary>
    private const int TruncateWalTimeout = 100;

    private readonly SqliteConnection _connection;
    private readonly SqliteCommand _insertRecord;
    private readonly SqliteCommand _findRecord;
    private readonly SqliteCommand _storeSnapshot;
    private readonly SqliteCommand _deleteSnapshots;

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

        _insertRecord = new SqliteCommand(InsertRecord, connection);
        _findRecord = new SqliteCommand(FindRecord, connection);
        _storeSnapshot = new SqliteCommand(StoreSnapshot, connection);
        _deleteSnapshots = new SqliteCommand(DeleteSnapshots, connection);
    }

    /// <summary>Inserts <paramref name="records"/> atomically.</summary>
    /// <exception cref="MissingRecordException">A required record is missing.</exception>
    public void Write(IReadOnlyList<SerializedRecord> records, params IReadOnlyList<RecordKey> required)
    {
        using var transaction = _connection.BeginTransaction();
        foreach (var key in required)
        {
            if (Bind(_findRecord, transaction, key.PersistenceId, key.SequenceNumber).ExecuteScalar() is null)
            {
                throw new MissingRecordException();
            }
        }

        foreach (var record in records)
        {
            Bind(
                _insertRecord, transaction, record.PersistenceId, record.SequenceNumber, record.Created, record.Message,
                record.Manifest, record.Identifier, record.Writer).ExecuteNonQuery();
        }

        transaction.Commit();
    }

    /// <summary>Throws if the last write was lost because the file or its WAL was deleted or replaced.</summary>
    public void CheckFile(SqliteConnections connections) => connections.CheckFile(_connection, wasWritten: true);

    public void Store(string persistenceId, SerializedSnapshot snapshot) =>
        Bind(
            _storeSnapshot, null, persistenceId, snapshot.SequenceNumber, snapshot.Created, snapshot.State, snapshot.Manifest,
            snapshot.Identifier).ExecuteNonQuery();

    public void DeleteUpTo(string persistenceId, long sequenceNumber) =>
        Bind(_deleteSnapshots, null, persistenceId, sequenceNumber).ExecuteNonQuery();

    /// <summary>Vacuums the file, because moving rows between pages leaves copies that survive deletion.</summary>
    /// <returns>False if the file was skipped because it is larger than <paramref name="maxBytes"/>.</returns>
    public bool TryVacuum(long maxBytes)
    {
        if (Get("PRAGMA page_count") * Get("PRAGMA page_size") > maxBytes)
        {
            return false;
        }

        Set("VACUUM");
        return true;
    }

    /// <summary>Checkpoints and truncates the WAL, which would otherwise keep deleted rows until they are overwritten.</summary>
    /// <returns>False if an open read blocked the checkpoint.</returns>
    public bool TruncateWal()
    {
        Set($"PRAGMA busy_timeout={TruncateWalTimeout}");
        var isBusy = Get("PRAGMA wal_checkpoint(TRUNCATE)");
        SqliteConnections.Apply(_connection);
        return isBusy == 0;
    }

    public void Dispose()
    {
        _insertRecord.Dispose();
        _findRecord.Dispose();
        _storeSnapshot.Dispose();
        _deleteSnapshots.Dispose();
        _connection.Dispose();
    }

    /// <summary>Sets the parameters <c>$1</c>, <c>$2</c>, … A command prepares its statement on first use.</summary>
    private static SqliteCommand Bind(SqliteCommand command, SqliteTransaction? transaction, params ReadOnlySpan<object> values)
    {
        command.Transaction = transaction;
        for (var i = 0; i < values.Length; i++)
        {
            if (i == command.Parameters.Count)
            {
                command.Parameters.Add(new SqliteParameter { ParameterName = $"${i + 1}" });
            }

            command.Parameters[i].Value = values[i];
        }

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
