using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.Sqlite;

namespace Webhook.Tests.Persistence;

/// <summary>The single SQLite writer.</summary>
[Collection(nameof(WholeProcess))]
public sealed class SqliteWriteQueueTests : IDisposable
{
    private const string Tables = """
        CREATE TABLE snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id, PRIMARY KEY (persistence_id, sequence_number));
        CREATE TABLE journal (persistence_id, sequence_number UNIQUE, created, message, manifest, identifier, writer_uuid, deleted)
        """;

    private const int Large = 1024 * 1024;

    private readonly TempFolder _folder = new();
    private readonly Database _database;
    private readonly SqliteWriteQueue _writes;

    public SqliteWriteQueueTests()
    {
        _database = Database.Open(DatabaseProvider.Sqlite, $"Data Source={File}");
        Execute(Tables);
        // The pool's own connection would keep the file open. This closes other tests' pools too, so the class runs alone.
        SqliteConnection.ClearAllPools();
        _writes = new SqliteWriteQueue(_database, idle: TimeSpan.FromMilliseconds(50));
    }

    private string File => Path.Combine(_folder.Path, "webhook.db");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public async Task Wipe_warns_once_if_the_file_is_too_large_to_rewrite(long maxMebibytes, int warnings)
    {
        using var log = new LogLines();
        var wipe = new SqliteWipe(_writes, () => log, maxMebibytes);
        await wipe.RunAsync();
        await wipe.RunAsync();
        Assert.Equal(warnings, log.Count(line => line.Contains("VACUUM", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Finishing_wipes_rewrites_the_file_once_after_a_start()
    {
        var wipe = new SqliteWipe(_writes, () => NullLogger.Instance);
        var before = CountRewrites();
        await wipe.FinishAsync();
        await wipe.FinishAsync();
        Assert.Equal(before + 1, CountRewrites());

        long CountRewrites()
        {
            using var connection = _database.OpenSqlite();
            using var command = new SqliteCommand("PRAGMA schema_version", connection);
            return (long)command.ExecuteScalar()!;
        }
    }

    [Fact]
    public async Task Records_are_written_before_snapshots_and_each_queue_keeps_its_order()
    {
        var order = new List<string>();
        using var isHeld = new ManualResetEventSlim();
        var held = _writes.RunAsync(_ => isHeld.Wait(), CancellationToken.None);
        var writes = new List<Task> { held };
        for (var i = 1; i <= 3; i++)
        {
            var number = i;
            writes.Add(_writes.RunAsync(_ => order.Add($"snapshot {number}"), CancellationToken.None));
            writes.Add(_writes.InsertAsync([Row(number)], _ => true));
            writes.Add(_writes.RunAsync(_ => order.Add($"{Numbers("journal").Count} records"), CancellationToken.None));
        }

        isHeld.Set();
        await Task.WhenAll(writes);
        Assert.Equal(["snapshot 1", "3 records", "snapshot 2", "3 records", "snapshot 3", "3 records"], order);
    }

    [Fact]
    public async Task Idle_writer_closes_its_connection_and_the_next_write_reopens_it()
    {
        for (var i = 1; i <= 3; i++)
        {
            await _writes.RunAsync(writer => { StoreWith(writer, i); Assert.Equal(2, OpenFiles().Count(File.Equals)); }, CancellationToken.None);
            await WriterClosedAsync();
        }

        Assert.Equal(["1", "2", "3"], Numbers("snapshot"));
    }

    [Fact]
    public async Task Duplicate_record_keeps_the_connection_open_and_other_errors_close_it()
    {
        var writes = new SqliteWriteQueue(_database, idle: TimeSpan.FromMinutes(1));
        var first = await WriterAsync(writes);
        await writes.InsertAsync([Row(1)], Harms);
        await Assert.ThrowsAsync<SqliteException>(() => writes.InsertAsync([Row(2), Row(1)], Harms));
        Assert.Same(first, await WriterAsync(writes));
        Assert.Equal(["1"], Numbers("journal"));

        Execute("ALTER TABLE journal RENAME TO elsewhere");
        await Assert.ThrowsAsync<SqliteException>(() => writes.InsertAsync([Row(3)], Harms));
        Assert.NotSame(first, await WriterAsync(writes));
        await Assert.ThrowsAsync<InvalidOperationException>(() => writes.RunAsync(_ => throw new InvalidOperationException(), CancellationToken.None));
        await writes.CloseAsync();

        static bool Harms(Exception e) => e is not SqliteException { SqliteErrorCode: 19 };
    }

    [Theory]
    [InlineData("webhook.db", false)]
    [InlineData("webhook.db", true)]
    [InlineData("webhook.db-wal", false)]
    public async Task Writes_fail_once_the_file_or_its_WAL_is_deleted_or_replaced(string name, bool isReplaced)
    {
        Linux.RequireOnWindows("deleting an open file");
        var writes = new SqliteWriteQueue(_database, idle: TimeSpan.FromMinutes(1));
        await writes.InsertAsync([Row(1)], _ => true);
        var path = Path.Combine(_folder.Path, name);
        System.IO.File.Copy(path, $"{path}.copy");
        System.IO.File.Delete(path);
        if (isReplaced)
        {
            System.IO.File.Move($"{path}.copy", path);
        }

        for (var number = 2; number <= 3; number++)
        {
            var failure = await Assert.ThrowsAsync<SqliteException>(() => writes.InsertAsync([Row(number)], _ => true));
            Assert.Contains("deleted or replaced", DatabaseFault.Describe(failure), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Writes_fail_if_the_file_was_replaced_while_the_writer_was_idle()
    {
        await _writes.InsertAsync([Row(1)], _ => true);
        await WriterClosedAsync();
        System.IO.File.Copy(File, $"{File}.copy");
        System.IO.File.Move($"{File}.copy", File, overwrite: true);

        await Assert.ThrowsAsync<SqliteException>(() => _writes.InsertAsync([Row(2)], _ => true));
    }

    [Fact]
    public async Task WAL_that_grew_during_a_long_read_shrinks_again()
    {
        var log = new FileInfo($"{File}-wal");
        // Keep a connection open: the idle writer closes its own, and closing the last connection deletes the WAL.
        using var reader = _database.OpenSqlite();
        using (var reading = reader.BeginTransaction(deferred: true))
        {
            using var command = reader.CreateCommand();
            (command.CommandText, command.Transaction) = ("SELECT count(*) FROM journal", reading);
            command.ExecuteScalar();
            for (var i = 1; i <= 12; i++)
            {
                await _writes.InsertAsync([Row(i) with { Message = new byte[8 * Large] }], _ => true);
            }
        }

        log.Refresh();
        Assert.InRange(log.Length, 96L * Large, 200L * Large);
        var number = 100;
        await Eventually.TrueAsync(
            async () =>
            {
                await _writes.InsertAsync([Row(number++)], _ => true);
                log.Refresh();
                return log.Length <= 72L * Large;
            },
            "the log has its usual size");
    }

    [Fact]
    public async Task Documented_backup_completes_under_load_and_contains_all_earlier_records()
    {
        await _writes.InsertAsync([.. Enumerable.Range(1, 20).Select(i => Row(i) with { Message = new byte[Large] })], _ => true);
        using var end = new CancellationTokenSource();
        var arriving = Task.Run(async () =>
        {
            for (var i = 21; !end.IsCancellationRequested; i++)
            {
                await _writes.InsertAsync([Row(i)], _ => true);
            }
        });
        var copy = Path.Combine(_folder.Path, "copy.db");
        await Task.Run(() => Execute($"VACUUM INTO '{copy}'")).WaitAsync(TimeSpan.FromSeconds(20));
        await end.CancelAsync();
        await arriving;

        using var connection = new SqliteConnection($"Data Source={copy};Pooling=false");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM journal WHERE sequence_number <= 20 AND length(message) = 1048576";
        Assert.Equal(20L, command.ExecuteScalar());
    }

    [Fact]
    public async Task Close_flushes_pending_writes_and_later_writes_still_succeed()
    {
        var before = StoreAsync(1);
        var closed = _writes.CloseAsync();
        var after = StoreAsync(2);
        await Task.WhenAll(before, closed, after);
        Assert.Equal(["1", "2"], Numbers("snapshot"));
    }

    [Fact]
    public async Task Cancelled_snapshot_is_not_saved()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _writes.RunAsync(writer => StoreWith(writer, 1), new CancellationToken(canceled: true)));
        Assert.Empty(Numbers("snapshot"));
    }

    [Fact]
    public void Commits_are_synced_to_disk()
    {
        using var connection = _database.OpenSqlite();
        using var writer = new SqliteWriter(connection);
        StoreWith(writer, 1);
        writer.Write([Row(1)]);
        using var command = new SqliteCommand("PRAGMA synchronous", connection);
        Assert.Equal(2L, command.ExecuteScalar());
    }

    [Fact]
    public void Record_is_stored_unchanged()
    {
        using var writer = new SqliteWriter(_database.OpenSqlite());
        var longId = new string('é', 300);
        writer.Write([new SerializedRecord(longId, 1, long.MaxValue, [], "", int.MaxValue, "w\0w")]);
        using var connection = _database.OpenSqlite();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT persistence_id, created, message, manifest, identifier, writer_uuid, deleted FROM journal";
        using var reader = command.ExecuteReader();
        Assert.True(reader.Read());
        Assert.Equal(
            (longId, long.MaxValue, "", int.MaxValue, "w\0w", 0),
            (reader.GetString(0), reader.GetInt64(1), reader.GetString(3), reader.GetInt32(4), reader.GetString(5),
                reader.GetInt32(6)));
        Assert.Equal([], reader.GetFieldValue<byte[]>(2));
    }

    private Task WriterClosedAsync() =>
        Eventually.TrueAsync(() => OpenFiles().Count(File.Equals) == 1, "the writer has closed its connection");

    private static async Task<SqliteWriter> WriterAsync(SqliteWriteQueue writes)
    {
        SqliteWriter? found = null;
        await writes.RunAsync(writer => found = writer, CancellationToken.None);
        return found!;
    }

    private static IEnumerable<string> OpenFiles()
    {
        Linux.Require("/proc");
        return Directory.EnumerateFileSystemEntries("/proc/self/fd").Select(descriptor => new FileInfo(descriptor).LinkTarget ?? "");
    }

    private static void StoreWith(SqliteWriter writer, long number) => writer.Store("a", new SerializedSnapshot(number, 1, [1], "m", 1));

    private static SerializedRecord Row(long number) => new("a", number, 1, [1], "m", 1, "w");

    private Task StoreAsync(long number) => _writes.RunAsync(writer => StoreWith(writer, number), CancellationToken.None);

    private void Execute(string statement)
    {
        using var connection = _database.OpenSqlite();
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        command.ExecuteNonQuery();
    }

    private List<string> Numbers(string table)
    {
        using var connection = _database.OpenSqlite();
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT sequence_number FROM {table} ORDER BY 1";
        using var reader = command.ExecuteReader();
        var numbers = new List<string>();
        while (reader.Read())
        {
            numbers.Add(reader.GetString(0));
        }

        return numbers;
    }
}
