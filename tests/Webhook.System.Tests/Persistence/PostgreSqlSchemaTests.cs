using LinqToDB.Data;
using Npgsql;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

/// <summary>The tables on PostgreSQL, against a real server.</summary>
public sealed class PostgreSqlSchemaTests(SharedPostgres postgres) : IDisposable, IClassFixture<SharedPostgres>
{
    public void Dispose() => PostgresPools.ClearUnlessKept();

    [Fact]
    public async Task Concurrent_table_creation_succeeds_on_every_node()
    {
        var own = await postgres.NewDatabaseAsync();
        var nodes = Enumerable.Range(0, 8).Select(_ => Open(own)).ToList();
        await Task.WhenAll(nodes.Select(database => Task.Run(() => SchemaCreationService.CreateAsync(database, CancellationToken.None))));
        await using var connection = nodes[0].Connect();
        Assert.Equal(
            [
                "journal", "snapshot", "tags", "webhook_audit", "webhook_checkpoints", "webhook_contacts", "webhook_epoch",
                "webhook_hash_keys", "webhook_links", "webhook_members", "webhook_outages", "webhook_probe",
                "webhook_rejection_counts", "webhook_rejections", "webhook_replays", "webhook_sign_outs",
                "webhook_subscriptions", "webhook_sweeps", "webhook_totals"
            ],
            (await connection.QueryToListAsync<string>("SELECT tablename::text FROM pg_tables WHERE schemaname = 'public'")).Order(StringComparer.Ordinal));
        // The key that rejects a second writer of a subscription.
        Assert.Equal(
            "PRIMARY KEY (persistence_id, sequence_number)",
            await connection.ExecuteAsync<string>("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'PK_journal'"));
    }

    [Fact]
    public async Task Startup_migrates_the_tables_of_version_030()
    {
        var database = await NewAsync();
        await using var connection = database.Connect();
        await connection.ExecuteAsync("CREATE TABLE webhook_members (address varchar(300) NOT NULL PRIMARY KEY, seen_at bigint NOT NULL)");
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        Assert.Equal(0, await connection.ExecuteAsync<long>("SELECT count(process) FROM webhook_members"));
    }

    [Fact]
    public async Task Startup_on_existing_tables_is_not_blocked_by_a_running_backup()
    {
        var own = await postgres.NewDatabaseAsync();
        await SchemaCreationService.CreateAsync(Open(own), CancellationToken.None);
        // The server would end an idle transaction on one of the node's own connections, and release its locks.
        await using var backup = new NpgsqlConnection(own.ConnectionString);
        await backup.OpenAsync();
        await using var reading = await backup.BeginTransactionAsync();
        await using var command = new NpgsqlCommand(
            "SELECT string_agg(tablename, ', ') FROM pg_tables WHERE schemaname = 'public'", backup);
        command.CommandText = $"LOCK TABLE {await command.ExecuteScalarAsync()} IN ACCESS SHARE MODE";
        await command.ExecuteNonQueryAsync();

        await SchemaCreationService.CreateAsync(Open(own), CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(60));

        // This fails if the locks were lost meanwhile.
        await reading.CommitAsync();
    }

    [Fact]
    public async Task Startup_on_existing_tables_needs_no_create_privilege()
    {
        var own = await postgres.NewDatabaseAsync();
        var owner = Open(own);
        await SchemaCreationService.CreateAsync(owner, CancellationToken.None);
        await using var connection = owner.Connect();
        await connection.ExecuteAsync(
            "CREATE ROLE limited LOGIN PASSWORD 'limited'; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO limited");
        var limited = Database.Open(
            own.Provider,
            new NpgsqlConnectionStringBuilder(own.ConnectionString) { Username = "limited", Password = "limited" }.ToString());
        await Assert.ThrowsAsync<PostgresException>(() => limited.EnsureAsync(new TableDefinition("another", _ => "id int")));
        await SchemaCreationService.CreateAsync(limited, CancellationToken.None);
    }

    [Fact]
    public async Task Startup_tunes_empty_untuned_tables_and_leaves_tables_in_use_alone()
    {
        var database = await NewAsync();
        await CreateUntunedAsync(database);
        await new JournalTable(database).InsertAsync([Row("a", 1)]);
        await DatabaseSchema.CreateAsync(database, []);
        Assert.Contains("journal_uq", await IndexesAsync(database), StringComparison.Ordinal);
        await using (var connection = await database.OpenPostgreSqlAsync())
        {
            await using var command = new NpgsqlCommand("DELETE FROM journal", connection);
            await command.ExecuteNonQueryAsync();
        }

        await DatabaseSchema.CreateAsync(database, []);
        await AssertTunedAsync(database);
    }

    [Fact]
    public async Task Journal_has_one_index_and_uses_lz4_compression()
    {
        var database = await NewAsync();
        await DatabaseSchema.CreateAsync(database, []);
        await AssertTunedAsync(database);
    }

    private static Database Open(NodeDatabase own) => Database.Open(own.Provider, own.ConnectionString);

    private async Task<Database> NewAsync() => Open(await postgres.NewDatabaseAsync());

    /// <summary>Creates the tables as Akka.Persistence.Sql would.</summary>
    private static Task CreateUntunedAsync(Database database) =>
        database.WriteAsync(connection => DatabaseSchema.CreateLibraryTablesAsync(connection, database.Engine, CancellationToken.None));

    private static async Task<string> IndexesAsync(Database database)
    {
        await using var connection = await database.OpenPostgreSqlAsync();
        await using var command = new NpgsqlCommand("SELECT string_agg(indexname, ' ') FROM pg_indexes WHERE tablename = 'journal'", connection);
        return (string)(await command.ExecuteScalarAsync())!;
    }

    private static async Task AssertTunedAsync(Database database)
    {
        await using var connection = await database.OpenPostgreSqlAsync();
        await using var command = new NpgsqlCommand(
            """
            SELECT string_agg(indexname, ' ' ORDER BY indexname),
                (SELECT string_agg(format('%s.%s %s', attrelid::regclass, attname, attcompression), ', ' ORDER BY attrelid::regclass::text)
                 FROM pg_attribute WHERE (attrelid, attname) IN (('snapshot'::regclass, 'snapshot'), ('journal'::regclass, 'message'))),
                (SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'PK_journal'),
                (SELECT cache_size FROM pg_sequences WHERE format('%I.%I', schemaname, sequencename) = pg_get_serial_sequence('journal', 'ordering')),
                (SELECT string_agg(format('%s.%s %s %s', attrelid::regclass, attname, format_type(atttypid, atttypmod), attcollation::regcollation), ', ' ORDER BY attrelid::regclass::text)
                 FROM pg_attribute WHERE (attrelid, attname) IN (('snapshot'::regclass, 'persistence_id'), ('journal'::regclass, 'persistence_id')))
            FROM pg_indexes WHERE tablename IN ('journal', 'snapshot')
            """,
            connection);
        await using var reader = await command.ExecuteReaderAsync();
        Assert.True(await reader.ReadAsync());
        Assert.Equal(
            (
                "PK_journal PK_snapshot",
                "journal.message l, snapshot.snapshot l",
                "PRIMARY KEY (persistence_id, sequence_number)",
                100L,
                """journal.persistence_id text "C", snapshot.persistence_id text "C" """.TrimEnd()),
            (reader.GetString(0), reader.GetString(1), reader.GetString(2), reader.GetInt64(3), reader.GetString(4)));
    }

    private static SerializedRecord Row(string id, long number) => new(id, number, 1, [1], "m", 1, "writer");
}
