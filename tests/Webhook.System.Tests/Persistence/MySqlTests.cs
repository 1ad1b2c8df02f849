using Akka.Actor;
using Akka.Persistence;
using LinqToDB.Data;
using MySqlConnector;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.MySql;

namespace Webhook.Tests.Persistence;

/// <summary>MySQL-specific behaviour, tested against a real MariaDB or MySQL server with a case-insensitive default collation.</summary>
[Trait("Category", "Gate")]
public sealed class MySqlTests(MySqlTests.OwnServer mariaDb) : IAsyncLifetime, IClassFixture<MySqlTests.OwnServer>
{
    private NodeDatabase _own = null!;

    public async Task InitializeAsync() => _own = await mariaDb.Server.NewDatabaseAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Concurrent_table_creation_succeeds_and_exactly_one_node_claims_the_bootstrap()
    {
        var nodes = Enumerable.Range(1, 8).Select(_ => Open(_own.ConnectionString)).ToList();
        await Task.WhenAll(nodes.Select(database => Task.Run(() => SchemaCreationService.CreateAsync(database, CancellationToken.None))));
        await using var connection = nodes[0].Connect();
        Assert.Equal(
            [
                "journal", "snapshot", "tags", "webhook_audit", "webhook_checkpoints", "webhook_contacts", "webhook_epoch",
                "webhook_hash_keys", "webhook_links", "webhook_members", "webhook_outages", "webhook_probe",
                "webhook_rejection_counts", "webhook_rejections", "webhook_replays", "webhook_sign_outs",
                "webhook_subscriptions", "webhook_sweeps", "webhook_totals"
            ],
            (await connection.QueryToListAsync<string>("SHOW TABLES")).Order(StringComparer.Ordinal));

        var claims = await Task.WhenAll(nodes.Index().Select(
            n => new MemberTable(n.Item).ClaimAsync($"akka.tcp://webhook@127.0.0.1:{n.Index}", $"{n.Index}", [], CancellationToken.None)));
        Assert.Single(claims, claimed => claimed);
    }

    [Fact]
    public async Task Each_record_is_written_once_while_the_server_keeps_killing_connections()
    {
        var database = Open(_own.ConnectionString);
        // Timing is the point: connections die before, during and after commits.
        const int LatestMomentMs = 10;
        var written = 1;
        await using (var first = await TestNode.StartAsync(database))
        {
            // All actors have recovered by now.
            await AddAsync(first, 1);
            await using var killer = new MySqlConnection($"{_own.ConnectionString};Pooling=false");
            await killer.OpenAsync();
            for (var ended = 0; ended < 200; written += 5)
            {
                var adding = AddAsync(first, 5);
                // Limit the kills per write: on a busy machine, every retry could be killed until the write times out.
                for (var i = 0; i < 3 && !adding.IsCompleted; i++)
                {
                    await Task.Delay(Random.Shared.Next(LatestMomentMs));
                    ended += await EndConnectionsAsync(killer);
                }

                await adding;
            }
        }

        await using var second = await TestNode.StartAsync(database);
        Assert.All(await AddAsync(second, 1), count => Assert.Equal(written + 1, count));

        static Task<int[]> AddAsync(TestNode node, int count) => Task.WhenAll(Enumerable.Range(0, 20).Select(i => node.AddAsync($"{i}", count)));
    }

    [Fact]
    public async Task Writes_and_recovery_succeed_after_the_server_closed_idle_connections()
    {
        await using var admin = Open($"{_own.ConnectionString};Pooling=false").Connect();
        await admin.ExecuteAsync("SET GLOBAL wait_timeout = 2");
        try
        {
            await using var node = await TestNode.StartAsync(Open(_own.ConnectionString));
            await node.AddAsync("a", 1);
            await Eventually.TrueAsync(
                async () => await admin.ExecuteAsync<long>("SELECT COUNT(*) FROM information_schema.processlist WHERE db = DATABASE()") == 1,
                "the server has closed the node's connections");
            Assert.Equal(2, await node.AddAsync("a", 1));
            Assert.Equal(1, await node.AddAsync("b", 1));
            Assert.DoesNotContain(TestNode.Failed.Keys, failed => failed.System == node.System);
        }
        finally
        {
            await admin.ExecuteAsync("SET GLOBAL wait_timeout = DEFAULT");
        }
    }

    [Theory]
    [InlineData('x', 2048)]
    // This record is oversized only once its quotes are escaped.
    [InlineData('\'', 600)]
    public async Task Oversized_record_fails_only_its_own_actor(char content, int kibibytes)
    {
        var usual = await ChangePacketAsync(1024 * 1024);
        try
        {
            // Connections keep the value that they were opened with, so use a separate pool.
            var database = Open($"{_own.ConnectionString};Application Name=small");
            await using var node = await TestNode.StartAsync(database, SharedBatch.OneWriter);
            var fitting = new TestNode.Add("fits", 1, new string('x', 1000 * 1024));
            Assert.Equal(1, await node.Region.Ask<int>(fitting, TimeSpan.FromSeconds(30)));

            var large = new Persistent(new string(content, kibibytes * 1024), 1, "large", writerGuid: "writer");
            var failure = SharedBatch.AssertFailsAlone(node.System, database.WriteGate, large);

            // The record was never sent, so the outcome does not depend on how the server ends the connection.
            Assert.IsType<StatementTooLargeException>(failure);
            Assert.Contains("max_allowed_packet", DatabaseFault.Describe(failure), StringComparison.Ordinal);
        }
        finally
        {
            await ChangePacketAsync(usual);
        }
    }

    [Fact]
    public async Task Large_snapshot_is_saved_if_it_fits_and_otherwise_fails_with_the_name_of_the_limit()
    {
        var usual = await ChangePacketAsync(1024 * 1024);
        try
        {
            await using var node = await TestNode.StartAsync(Open($"{_own.ConnectionString};Application Name=small"));
            var snapshots = Akka.Persistence.Persistence.Instance.Apply(node.System).SnapshotStoreFor("");
            Assert.IsType<SaveSnapshotSuccess>(await SaveAsync(1, 1000));
            var failure = Assert.IsType<SaveSnapshotFailure>(await SaveAsync(2, 2048));
            Assert.IsType<StatementTooLargeException>(failure.Cause.GetBaseException());
            Assert.Contains("max_allowed_packet", DatabaseFault.Describe(failure.Cause), StringComparison.Ordinal);
            await using var connection = node.Database.Connect();
            Assert.Equal([1], await connection.QueryToListAsync<long>("SELECT sequence_number FROM snapshot WHERE persistence_id = 'a'"));

            Task<object> SaveAsync(long number, int kibibytes) => snapshots.Ask(
                new SaveSnapshot(new SnapshotMetadata("a", number, DateTime.UtcNow), new string('x', kibibytes * 1024)), TimeSpan.FromSeconds(30));
        }
        finally
        {
            await ChangePacketAsync(usual);
        }
    }

    [Fact]
    public async Task Data_is_stored_unchanged_regardless_of_the_servers_session_defaults()
    {
        var transaction = MySqlServer.IsMariaDb ? "tx" : "transaction";
        string[] settings =
        [
            "autocommit = 0", "completion_type = 1", "sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PIPES_AS_CONCAT'", "sql_safe_updates = 1",
            "sql_select_limit = 1", "max_join_size = 1", $"{transaction}_read_only = 1", $"{transaction}_isolation = 'SERIALIZABLE'",
            "innodb_flush_log_at_trx_commit = 2",
        ];
        await SetAsync(settings);
        try
        {
            for (var start = 1; start <= 2; start++)
            {
                await using var node = await TestNode.StartAsync(Open(_own.ConnectionString));
                Assert.Equal(3 * start, await node.AddAsync("a", 3));
            }

            var database = Open(_own.ConnectionString);
            var (text, bytes) = ("\\ ' \" ` \n é 😀", Enumerable.Range(0, 256).Select(b => (byte)b).ToArray());
            await database.ExecuteAsync("CREATE TABLE kept (text varchar(100), bytes blob) CHARACTER SET utf8mb4", []);
            await database.ExecuteAsync("INSERT INTO kept VALUES (@text, @bytes)", [new DataParameter("text", text), new DataParameter("bytes", bytes)]);
            Assert.Equal(text, await database.ReadAsync(connection => connection.ExecuteAsync<string>("SELECT text FROM kept")));
            Assert.Equal(bytes, await database.ReadAsync(connection => connection.ExecuteAsync<byte[]>("SELECT bytes FROM kept")));

            // A session cannot override this setting.
            Assert.Equal("innodb_flush_log_at_trx_commit=2", await database.FindDurabilityRiskAsync(CancellationToken.None));
        }
        finally
        {
            await SetAsync(settings.Select(setting => $"{setting.Split(' ')[0]} = DEFAULT"));
        }

        Assert.Null(await Open(_own.ConnectionString).FindDurabilityRiskAsync(CancellationToken.None));

        async Task SetAsync(IEnumerable<string> to)
        {
            await using var connection = Open(_own.ConnectionString).Connect();
            await connection.ExecuteAsync($"SET {string.Join(", ", to.Select(setting => $"GLOBAL {setting}"))}");
        }
    }

    [Fact]
    public async Task A_binary_log_that_is_not_synced_with_each_commit_is_a_risk()
    {
        await using var server = await MySqlServer.StartNewAsync("--log-bin", "--sync-binlog=0");
        var database = Open((await server.NewDatabaseAsync()).ConnectionString);
        Assert.Equal("sync_binlog=0", await database.FindDurabilityRiskAsync(default));
        await database.ExecuteAsync("SET GLOBAL sync_binlog = 100, GLOBAL innodb_flush_log_at_trx_commit = 0", []);
        Assert.Equal("innodb_flush_log_at_trx_commit=0 and sync_binlog=100", await database.FindDurabilityRiskAsync(default));
        await database.ExecuteAsync("SET GLOBAL sync_binlog = 1, GLOBAL innodb_flush_log_at_trx_commit = 1", []);
        Assert.Null(await database.FindDurabilityRiskAsync(default));
    }

    [Fact]
    public async Task MariaDB_that_syncs_at_prepare_and_at_commit_is_no_risk_even_with_an_unsynced_binary_log()
    {
        await using var server = await MySqlServer.StartNewAsync(
            "--log-bin", "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=3");
        var database = Open((await server.NewDatabaseAsync()).ConnectionString);

        // MySQL lowers the value to 2.
        var expected = MySqlServer.IsMariaDb ? null : "innodb_flush_log_at_trx_commit=2 and sync_binlog=0";
        Assert.Equal(expected, await database.FindDurabilityRiskAsync(default));
    }

    [Fact]
    public async Task Heartbeats_and_snapshot_deletions_do_not_wait_for_another_nodes_open_transaction()
    {
        var database = Open(_own.ConnectionString);
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        await using var node = await TestNode.StartAsync(database);
        await using var connection = database.Connect();
        const string InsertSnapshots = "INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot) VALUES ";
        await connection.ExecuteAsync(InsertSnapshots + "('a', 1, 0, ''), ('a', 2, 0, '')");
        await using var frozen = database.Connect();
        // A node's session settings would let the server end this transaction after a few seconds.
        await frozen.ExecuteAsync("SET wait_timeout = 600 /*M! , idle_transaction_timeout = 0 */");
        await using var transaction = await frozen.BeginTransactionAsync();
        await frozen.ExecuteAsync(InsertSnapshots + "('b', 1, 0, '')");
        await frozen.ExecuteAsync("INSERT INTO webhook_members (address, seen_at) VALUES ('frozen', 0)");

        var members = new MemberTable(database);
        await members.HeartbeatAsync("akka.tcp://webhook@127.0.0.1:1", "1");
        await members.ForgetAsync("1", CancellationToken.None);
        var snapshots = Akka.Persistence.Persistence.Instance.Apply(node.System).SnapshotStoreFor("");
        Assert.IsType<DeleteSnapshotsSuccess>(
            await snapshots.Ask(new DeleteSnapshots("a", new SnapshotSelectionCriteria(1)), TimeSpan.FromSeconds(30)));
        Assert.Equal([2], await connection.QueryToListAsync<long>("SELECT sequence_number FROM snapshot WHERE persistence_id = 'a'"));
    }

    [Fact]
    public void Table_creation_lock_has_the_same_name_as_in_version_0_4()
    {
        // The result of CONCAT('webhook ', MD5(DATABASE())). MySQL 9.6 no longer has that function.
        Assert.Equal("webhook 2ff80e9159b517704ce43f0f74e6e247", MySqlTables.GetLockName("webhook"));
    }

    [Theory]
    [InlineData(1665, "", false, "binlog_format")]
    [InlineData(
        1105, "Percona-XtraDB-Cluster prohibits use of GET_LOCK with pxc_strict_mode = ENFORCING", false,
        "pxc_strict_mode")]
    [InlineData(1226, "", true, "ALTER USER")]
    [InlineData(1047, "", true, "not ready")]
    [InlineData(1792, "", true, "read-only")]
    [InlineData(1969, "", true, "max_statement_time")]
    [InlineData(4031, "", true, "wait_timeout")]
    [InlineData(3032, "", true, "offline_mode")]
    [InlineData(1836, "", true, "read-only")]
    [InlineData(1159, "", true, "manual")]
    [InlineData(3100, "", true, "manual")]
    [InlineData(3169, "", true, "manual")]
    [InlineData(4094, "", true, "manual")]
    [InlineData(1153, "", false, "max_allowed_packet")]
    [InlineData(1234, "", false, "manual")]
    public async Task Transient_errors_are_recognized_and_descriptions_name_the_setting(int error, string message, bool passes, string expected)
    {
        await using var connection = Open(_own.ConnectionString).Connect();
        var refusal = await Assert.ThrowsAsync<MySqlException>(
            () => connection.ExecuteAsync($"SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = {error}, MESSAGE_TEXT = '{message}'"));
        Assert.Matches($"{expected}.*MySQL error {error}", DatabaseFault.Describe(refusal));
        Assert.Equal(passes, DatabaseRetry.IsTransient(refusal));
    }

    [Fact]
    public void Multiple_hosts_default_to_failover_unless_configured_otherwise()
    {
        Assert.Equal(MySqlLoadBalance.FailOver, Completed("Server=a,b").LoadBalance);
        Assert.Equal(MySqlLoadBalance.Random, Completed("Server=a,b;Load Balance=Random").LoadBalance);

        static MySqlConnectionStringBuilder Completed(string text) => new(MySqlConnections.ApplyDefaults(text));
    }

    [Fact]
    public async Task List_row_is_replaced_only_by_a_newer_row_and_ids_are_case_sensitive()
    {
        var database = Open(_own.ConnectionString);
        await DatabaseSchema.CreateAsync(database, []);
        var list = new SubscriptionListTable(database);
        var due = new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.FromHours(2));
        await list.UpsertAsync([Row("b", "Idle", 1, 5, null), Row("a", "Waiting", 1, 5, due), Row("B", "Paused", 1, 1, null)]);
        await list.UpsertAsync([Row("a", "Old", 1, 4, null), Row("b", "Suspended", 2, 1, null)]);
        await list.UpsertAsync([Row("b", "Old", 1, 9, null)]);
        var rows = await new SubscriptionListSearch(list).PageAsync(new SubscriptionListFilter(), after: "A", before: null, 10);
        Assert.Equal([("B", "Paused", null), ("a", "Waiting", due), ("b", "Suspended", null)], rows.Select(r => (r.Id, r.Phase, r.DueAt)));
        Assert.Equal(1, (await new SubscriptionListCounter(list, new DeliveryOptions(), TimeProvider.System).CountAsync()).For(Phase.Suspended).Undelivered);
    }

    [Fact]
    public async Task Errors_give_a_fix_without_host_or_user_names()
    {
        await FailsAsync("authentication failed.*1045", own => own.Password = "wrong");
        await FailsAsync("does not exist.*1049", own => own.Database = "elsewhere");
        await FailsAsync("cannot connect.*Server, Port", own => own.Port = (uint)Ports.Free());
        // The MariaDB server has no certificate, and MySQL creates a self-signed one.
        await FailsAsync("TLS.*SSL Mode", own => own.SslMode = MySqlServer.IsMariaDb ? MySqlSslMode.Required : MySqlSslMode.VerifyFull);
        await using var connection = Open(_own.ConnectionString).Connect();
        await connection.ExecuteAsync(
            $"CREATE USER limited IDENTIFIED BY 'limited'; GRANT SELECT ON {new MySqlConnectionStringBuilder(_own.ConnectionString).Database}.* TO limited");
        await FailsAsync(
            "database migrate.*1142",
            own => (own.UserID, own.Password) = ("limited", "limited"));
        await connection.ExecuteAsync("CREATE USER blocked IDENTIFIED BY 'blocked' ACCOUNT LOCK");
        await FailsAsync("locked.*ALTER USER", own => (own.UserID, own.Password) = ("blocked", "blocked"));
    }

    [Theory]
    [InlineData(1114, "The table is full", true)]
    [InlineData(1026, "Error writing file binlog.000001 (Errcode: 28 \"No space left on device\")", true)]
    [InlineData(1026, "Error writing file binlog.000028 (Errcode: 5 \"Input/output error\")", false)]
    public async Task A_full_disk_is_named_whichever_file_cannot_be_written(int number, string message, bool isFull)
    {
        await using var connection = Open(_own.ConnectionString).Connect();
        var error = await Assert.ThrowsAsync<MySqlException>(
            () => connection.ExecuteAsync($"SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = {number}, MESSAGE_TEXT = '{message}'"));
        Assert.Equal(isFull, DatabaseFault.IsDiskFull(error));
        Assert.Equal(isFull, DatabaseFault.Describe(error).Contains("disk is full", StringComparison.Ordinal));
    }

    private async Task<long> ChangePacketAsync(long bytes)
    {
        await using var connection = Open(_own.ConnectionString).Connect();
        var before = await connection.ExecuteAsync<long>("SELECT @@GLOBAL.max_allowed_packet");
        await connection.ExecuteAsync($"SET GLOBAL max_allowed_packet = {bytes}");
        return before;
    }

    private static Database Open(string connectionString) => Database.Open(DatabaseProvider.MySql, connectionString);

    private static SubscriptionListRow Row(string id, string phase, int generation, long sequence, DateTimeOffset? due) =>
        new(id, "example.com", phase, 1, 0, due, generation, sequence);

    private async Task FailsAsync(string expected, Action<MySqlConnectionStringBuilder> spoil)
    {
        var spoilt = new MySqlConnectionStringBuilder(_own.ConnectionString);
        spoil(spoilt);
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => DatabaseSchema.CreateAsync(Open(spoilt.ConnectionString), []));
        var description = DatabaseFault.Describe(failure);
        Assert.Matches(expected, description);
        Assert.DoesNotContain(spoilt.Server, description, StringComparison.Ordinal);
        // The advice names the product's folder, which has the same name as the user.
        Assert.DoesNotMatch($"(?<!/etc/){spoilt.UserID}", description);
    }

    /// <summary>Kills all other connections to the database and returns their count.</summary>
    private static async Task<int> EndConnectionsAsync(MySqlConnection connection)
    {
        var ids = new List<long>();
        await using (var list = new MySqlCommand("SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND id <> CONNECTION_ID()", connection))
        await using (var reader = await list.ExecuteReaderAsync())
        {
            while (await reader.ReadAsync())
            {
                ids.Add(reader.GetInt64(0));
            }
        }

        foreach (var id in ids)
        {
            try
            {
                await using var kill = new MySqlCommand($"KILL {id}", connection);
                await kill.ExecuteNonQueryAsync();
            }
            catch (MySqlException e) when (e.ErrorCode == MySqlErrorCode.NoSuchThread)
            {
                // The connection has already closed.
            }
        }

        return ids.Count;
    }

    /// <summary>A separate server, because these tests change global settings.</summary>
    public sealed class OwnServer : IAsyncLifetime
    {
        public MySqlServer Server { get; private set; } = null!;

        public async Task InitializeAsync() => Server = await MySqlServer.StartNewAsync();

        public async Task DisposeAsync()
        {
            if (Server is not null)
            {
                await Server.DisposeAsync();
            }
        }
    }
}
