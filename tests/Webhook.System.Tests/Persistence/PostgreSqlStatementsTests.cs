using System.Xml.Linq;
using LinqToDB.Data;
using Npgsql;
using Webhook.Cluster.Security.Encryption;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

/// <summary>Statements with broken connections. These tests change the server's settings.</summary>
public sealed class PostgreSqlStatementsTests : IAsyncLifetime
{
    private PostgresServer _server = null!;
    private Database _database = null!;
    private JournalTable _table = null!;

    public async Task InitializeAsync()
    {
        _server = await PostgresServer.StartNewAsync();
        _database = Open(_server.Database);
        _table = new JournalTable(_database);
        await DatabaseSchema.CreateAsync(_database, []);
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Statements_succeed_after_the_server_closes_idle_connections()
    {
        for (var i = 1; i <= 5; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(n => _table.InsertAsync([Row($"subscription-{n}", i)])));
            await EndAsync("state = 'idle'");
            Assert.Equal(["subscription-3"], await ExistingIds.FindAsync(_database, ["subscription-3", "subscription-x"], CancellationToken.None));
            await EndAsync("state = 'idle'");
            Assert.Equal(i, (await _table.HighestAsync(["subscription-3"], CancellationToken.None))["subscription-3"]);
            await EndAsync("state = 'idle'");
        }
    }

    [Fact]
    public async Task Write_committed_before_its_connection_broke_succeeds_and_is_stored_once()
    {
        // Commits, then waits for a standby that does not exist. A busy server takes a moment to apply that setting.
        await SetAsync("synchronous_standby_names", "nobody");
        var last = 0;
        var write = Task.CompletedTask;
        await Eventually.TrueAsync(
            async () =>
            {
                write = write.IsCompleted ? _table.InsertAsync([Row("a", ++last), Row("b", last)]) : write;
                return await EndAsync("wait_event = 'SyncRep'") == 1;
            },
            "the commit waits");
        await SetAsync("synchronous_standby_names", "");
        await write;
        Assert.Equal(Enumerable.Range(1, last).Select(n => (long)n), await NumbersAsync("a"));
        Assert.Equal(Enumerable.Range(1, last).Select(n => (long)n), await NumbersAsync("b"));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task No_write_succeeds_without_the_synchronous_standby_whatever_the_server_defaults_to()
    {
        var keys = new DatabaseKeyRepository(Open(NodeDatabase.PostgreSql($"{_server.ConnectionString};Command Timeout=1")), _ => null);
        await ShortCommandTimeout.UntilResponseAsync(() => Task.FromResult(keys.ReadAll()));
        await SetAsync("synchronous_standby_names", "nobody");
        // A busy server takes a moment to apply that setting.
        var last = 0;
        var probe = Task.CompletedTask;
        await Eventually.TrueAsync(
            async () =>
            {
                probe = probe.IsCompleted ? _table.InsertAsync([Row("probe", ++last)]) : probe;
                return await EndAsync("wait_event = 'SyncRep'", "pg_cancel_backend") == 1;
            },
            "the commit waits");
        await AssertUnconfirmedAsync(probe);

        await SetAsync("synchronous_commit", "local");
        await SetAsync("client_min_messages", "error");
        var hurried = Open(NodeDatabase.PostgreSql($"{_server.ConnectionString};Command Timeout=1"));
        await Task.WhenAll(
            AssertUnconfirmedAsync(ShortCommandTimeout.UntilResponseAsync(
                () => new JournalTable(hurried).InsertAsync([Row("a", 1)]))),
            AssertUnconfirmedAsync(ShortCommandTimeout.UntilResponseAsync(() => hurried.WriteAsync(
                connection => connection.ExecuteAsync("DELETE FROM journal WHERE persistence_id = 'probe'")))),
            AssertUnconfirmedAsync(ShortCommandTimeout.UntilResponseAsync(
                () => Task.Run(() => keys.Add("key-1", new XElement("key"))))));

        static async Task AssertUnconfirmedAsync(Task write) => Assert.Contains(
            "standby", DatabaseFault.Describe(await Assert.ThrowsAsync<UnconfirmedCommitException>(() => write)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Retried_write_fails_if_another_writer_got_there_first()
    {
        await using var administration = await OpenAsync();
        await using var transaction = await administration.BeginTransactionAsync();
        await ExecuteAsync(administration, "LOCK TABLE journal IN EXCLUSIVE MODE");
        var write = _table.InsertAsync([Row("a", 1), Row("b", 1)]);
        await Eventually.TrueAsync(async () => await EndAsync("wait_event_type = 'Lock'") == 1, "the write waits");
        await ExecuteAsync(
            administration,
            "INSERT INTO journal (persistence_id, sequence_number, created, message, identifier, writer_uuid, deleted) VALUES ('a', 1, 1, '', 1, 'other', false)");
        await transaction.CommitAsync();
        Assert.Equal(PostgresErrorCodes.UniqueViolation, (await Assert.ThrowsAsync<PostgresException>(() => write)).SqlState);
        Assert.Empty(await NumbersAsync("b"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Single_records_and_batches_need_their_predecessor_and_are_read_back_unchanged(int count)
    {
        var records = Enumerable.Range(2, count).Select(number => Row("a", number)).ToList();
        var predecessor = new RecordKey("a", 1);
        await _table.InsertAsync([Row("b", 1)]);
        await Assert.ThrowsAsync<MissingRecordException>(() => _table.InsertAsync(records, predecessor));
        await _table.InsertAsync([Row("a", 1)]);
        await _table.InsertAsync(records, predecessor);
        var stored = new List<SerializedRecord>();
        await _table.ReplayAsync("a", 2, long.MaxValue, long.MaxValue, stored.Add);
        Assert.Equivalent(records, stored, strict: true);
    }

    [Fact]
    public async Task Write_survives_a_server_restart()
    {
        await _table.InsertAsync([Row("a", 1)]);
        await _server.StopAsync();
        var write = _table.InsertAsync([Row("a", 2)]);
        Assert.False(write.IsCompleted);
        await _server.StartAsync();
        await write;
        Assert.Equal([1L, 2], await NumbersAsync("a"));
    }

    [Fact]
    public async Task Persistently_failing_write_gives_up_within_the_command_timeout()
    {
        var hurried = Open(NodeDatabase.PostgreSql($"{_server.ConnectionString};Command Timeout=2"));
        await _server.SetReadOnlyAsync(true);
        var watch = new System.Diagnostics.Stopwatch();
        var refused = await Assert.ThrowsAsync<PostgresException>(() => ShortCommandTimeout.UntilResponseAsync(() =>
        {
            watch.Restart();
            return new JournalTable(hurried).InsertAsync([Row("a", 1)]);
        }));
        Assert.Equal(PostgresErrorCodes.ReadOnlySqlTransaction, refused.SqlState);
        Assert.InRange(watch.Elapsed.TotalSeconds, 0.5, 10);
    }

    [Theory]
    [InlineData(PoolMode.Transaction)]
    [InlineData(PoolMode.Session)]
    public async Task Behind_a_pooler_no_session_is_left_with_a_prepared_statement_or_a_setting(PoolMode mode)
    {
        await using var pooler = await PgBouncer.StartAsync(_server.Database, mode, connections: 1);
        var pooled = Open(NodeDatabase.PostgreSql($"{pooler.Database.ConnectionString};Maximum Pool Size=1"));
        await DatabaseSchema.CreateAsync(pooled, []);
        for (var i = 1; i <= 5; i++)
        {
            await new JournalTable(pooled).InsertAsync([Row("a", i)]);
        }

        await pooled.WriteAsync(connection => connection.ExecuteAsync("DELETE FROM journal WHERE sequence_number = 5"));
        await using var same = pooled.Connect();
        Assert.Equal(0, await same.ExecuteAsync<long>("SELECT count(*) FROM pg_prepared_statements"));
        Assert.Equal("0", await same.ExecuteAsync<string>("SHOW idle_in_transaction_session_timeout"));
        Assert.Equal("notice", await same.ExecuteAsync<string>("SHOW client_min_messages"));
        Assert.Equal([1L, 2, 3, 4], await NumbersAsync("a"));
    }

    private static Database Open(NodeDatabase database) => Database.Open(database.Provider, database.ConnectionString);

    private static SerializedRecord Row(string id, long number) => new(id, number, 1, [1], "m", 1, "writer");

    private static async Task<object?> ExecuteAsync(NpgsqlConnection connection, string statement)
    {
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync();
    }

    private async Task<List<long>> NumbersAsync(string id)
    {
        var rows = new List<SerializedRecord>();
        await _table.ReplayAsync(id, 1, long.MaxValue, long.MaxValue, rows.Add);
        return rows.ConvertAll(r => r.SequenceNumber);
    }

    private async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection($"{_server.ConnectionString};Pooling=false;Application Name=test");
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Terminates the node sessions that match <paramref name="condition"/> and returns their count.</summary>
    private async Task<long> EndAsync(string condition, string function = "pg_terminate_backend")
    {
        await using var connection = await OpenAsync();
        return (long)(await ExecuteAsync(
            connection,
            $"SELECT count({function}(pid)) FROM pg_stat_activity WHERE application_name = 'webhook' AND {condition}"))!;
    }

    private async Task SetAsync(string setting, string value)
    {
        await using var connection = await OpenAsync();
        await ExecuteAsync(connection, $"ALTER SYSTEM SET {setting} = '{value}'");
        await ExecuteAsync(connection, "SELECT pg_reload_conf()");
        await Eventually.TrueAsync(async () => await ExecuteAsync(connection, $"SHOW {setting}") is string now && now == value, $"{setting} is {value}");
    }
}
