using System.Data.Common;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using MySqlConnector;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>A service whose tenants each have a schema with its own <c>lesson_outbox</c>.</summary>
public sealed class StrayTablesTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const string Insert = "(subscription_id, event_id, payload) VALUES ('a', 'stray', '{}')";

    private readonly FakeLogger _log = new();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Running_outbox_reports_a_tenants_events_and_keeps_sending()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql);
        await AddTenantsAsync(database, "school");
        await database.ExecuteAsync($"INSERT INTO school.lesson_outbox {Insert}");
        var cluster = new FakeLessonEventSender();

        await using var service = await ServiceHost.StartAsync(database.Connect, cluster);

        await Eventually.TrueAsync(() => service.Log.Exists(line => line.Level == LogLevel.Error), "the table is reported");
        var error = Assert.Single(service.Log, line => line.Level == LogLevel.Error);
        Assert.Equal("school.lesson_outbox", error.GetStructuredStateValue("Tables"));
        var name = error.GetStructuredStateValue("Database")!;
        await Eventually.TrueAsync(
            () => OutboxGauges.Read(name).GetValueOrDefault("webhook.outbox.stray_tables {table}") == 1, "the gauge counts it");
        await database.CommitAsync(service.Outbox, Lessons.Sample("a", "event-1"));
        await database.UntilHandedOverAsync();
        Assert.Equal("event-1", Assert.Single(cluster.Rendered).EventId);
    }

    [Fact]
    public async Task Only_events_without_a_dispatcher_count_on_PostgreSQL_until_the_runbook_moves_them()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql);
        await CheckAsync(database, "\"School; 'A'\"");
    }

    [Fact]
    public async Task Only_events_without_a_dispatcher_count_on_MySQL_until_the_runbook_moves_them()
    {
        await using var server = await MySqlServer.StartNewAsync();
        await new ServiceDatabase(() => new MySqlConnection(server.Database.ConnectionString))
            .ExecuteAsync("CREATE DATABASE public");
        var database = new ServiceDatabase(() => new MySqlConnection($"{server.Database.ConnectionString};Database=public"));
        await new LessonOutbox(database.Connect).CreateTableAsync();
        await CheckAsync(database, "`School; ``A```");
    }

    [Fact]
    public async Task Unreadable_tables_are_named_with_their_grants_and_count_only_if_they_have_stray_rows()
    {
        await using var server = await PostgresServer.StartNewAsync();
        // A session publishes its statistics when it ends.
        var unpooled = $"{server.ConnectionString};Pooling=false";
        var owner = new ServiceDatabase(() => new NpgsqlConnection(unpooled));
        await new LessonOutbox(owner.Connect).CreateTableAsync();
        string[] tenants = ["emptied", "no_select", "no_usage", "secured", "served"];
        await AddTenantsAsync(owner, [.. tenants, "unused"]);
        await owner.ExecuteAsync(string.Concat(tenants.Select(tenant => $"INSERT INTO {tenant}.lesson_outbox {Insert};")) + """
            CREATE ROLE relay LOGIN PASSWORD 'relay';
            GRANT USAGE ON SCHEMA no_select, secured TO relay;
            GRANT SELECT ON no_usage.lesson_outbox, secured.lesson_outbox TO relay;
            ALTER TABLE secured.lesson_outbox ENABLE ROW LEVEL SECURITY;
            DELETE FROM emptied.lesson_outbox
            """);
        var served = new OutboxTable(() => new NpgsqlConnection($"{unpooled};Search Path=served"));
        Assert.True(await served.TryLeaseAsync("another relay", default));
        await Eventually.TrueAsync(
            async () => await owner.ReadAsync(
                "SELECT schemaname::text FROM pg_stat_user_tables WHERE n_tup_upd + n_tup_del > 0 AND schemaname <> 'public'")
                is [_, _],
            "the statistics are current");
        var relay = new OutboxDatabase(() => new NpgsqlConnection($"{unpooled};Username=relay;Password=relay"));
        var strays = new StrayTables(relay);

        await strays.SearchAsync(_log, default);
        await strays.SearchAsync(_log, default);

        var lines = _log.Collector.GetSnapshot(clear: true);
        Assert.Equal([LogLevel.Error, LogLevel.Warning], lines.Select(line => line.Level));
        Assert.Equal(["no_select", "no_usage", "secured"], SchemasIn(lines[0]));
        Assert.Equal(tenants, SchemasIn(lines[1]));
        Assert.Equal(3, strays.Count);

        await owner.ExecuteAsync(lines[1].GetStructuredStateValue("Grants")!);
        await new StrayTables(relay).SearchAsync(_log, default);

        Assert.Equal(SchemasIn(lines[0]), SchemasIn(Assert.Single(_log.Collector.GetSnapshot())));

        static IEnumerable<string> SchemasIn(FakeLogRecord line) =>
            line.GetStructuredStateValue("Tables")!.Split(", ").Select(table => table.Split('.')[0]).Order();
    }

    [Fact]
    public async Task Unreadable_MySQL_table_is_named_with_a_grant_that_lets_it_count()
    {
        await using var server = await MySqlServer.StartNewAsync();
        var owner = new ServiceDatabase(() => new MySqlConnection(server.Database.ConnectionString));
        await new LessonOutbox(owner.Connect).CreateTableAsync();
        await AddTenantsAsync(owner, "school");
        await owner.ExecuteAsync($"""
            INSERT INTO school.lesson_outbox {Insert};
            CREATE USER 'relay@eu' IDENTIFIED BY 'relay'; GRANT ALL ON webhook.* TO 'relay@eu';
            GRANT INSERT ON school.lesson_outbox TO 'relay@eu'
            """);
        var strays = new OutboxTable(
            () => new MySqlConnection($"{server.Database.ConnectionString};User ID=relay@eu;Password=relay")).StrayTables;

        await strays.SearchAsync(_log, default);

        Assert.Equal((0, LogLevel.Warning), (strays.Count, _log.LatestRecord.Level));
        Assert.Equal("`school`.lesson_outbox", _log.LatestRecord.GetStructuredStateValue("Tables"));

        await owner.ExecuteAsync(_log.LatestRecord.GetStructuredStateValue("Grants")!);
        await strays.SearchAsync(_log, default);

        Assert.Equal(1, strays.Count);
    }

    [Fact]
    public async Task Search_yields_to_a_migration_and_keeps_its_last_result_and_the_connections_settings()
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql);
        await AddTenantsAsync(database, "school");
        await database.ExecuteAsync($"INSERT INTO school.lesson_outbox {Insert}");
        await using var connection = await database.OpenAsync();
        var strays = new StrayTables(new OutboxDatabase(() => new KeptOpen(connection)));
        await strays.SearchAsync(_log, default);
        await using var show = OutboxDatabase.CreateCommand(connection, null, "SHOW lock_timeout", []);
        Assert.Equal("0", await show.ExecuteScalarAsync());

        await using var migration = await database.OpenAsync();
        await using var locking = OutboxDatabase.CreateCommand(migration, null, "BEGIN; LOCK school.lesson_outbox", []);
        await locking.ExecuteNonQueryAsync();
        await strays.SearchAsync(_log, default);

        Assert.Equal(1, strays.Count);
        Assert.Equal(LogLevel.Warning, _log.LatestRecord.Level);
        Assert.Contains(PostgresErrorCodes.LockNotAvailable, _log.LatestRecord.Message, StringComparison.Ordinal);
    }

    private static async Task AddTenantsAsync(ServiceDatabase database, params string[] schemas)
    {
        await using var connection = database.Connect();
        var like = connection is NpgsqlConnection ? "(LIKE lesson_outbox INCLUDING ALL)" : "LIKE lesson_outbox";
        await database.ExecuteAsync(
            string.Concat(schemas.Select(schema => $"CREATE SCHEMA {schema}; CREATE TABLE {schema}.lesson_outbox {like};")));
    }

    private async Task CheckAsync(ServiceDatabase database, string school)
    {
        // These need more than one query.
        var emptied = Enumerable.Range(0, 25).Select(i => $"emptied_{i}").ToArray();
        await AddTenantsAsync(database, [school, "unused", "served", "zoo", .. emptied]);
        await database.ExecuteAsync(string.Concat(
            emptied.Select(schema => $"INSERT INTO {schema}.lesson_outbox {Insert}; DELETE FROM {schema}.lesson_outbox;")));
        await database.ExecuteAsync($"""
            INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES ('a', 'own', '');
            INSERT INTO served.lesson_outbox {Insert}; UPDATE served.lesson_outbox SET id = 0;
            INSERT INTO served.lesson_outbox {Insert};
            CREATE SCHEMA unrelated; CREATE TABLE unrelated.lesson_outbox (note text);
            INSERT INTO unrelated.lesson_outbox VALUES ('')
            """);
        var strays = new OutboxTable(database.Connect).StrayTables;
        Assert.True(strays.IsSearchDue);
        await strays.SearchAsync(_log, default);
        Assert.Empty(_log.Collector.GetSnapshot());
        Assert.Equal((0, false), (strays.Count, strays.IsSearchDue));

        await database.ExecuteAsync($"INSERT INTO {school}.lesson_outbox {Insert}; INSERT INTO zoo.lesson_outbox {Insert}");
        await strays.SearchAsync(_log, default);
        await strays.SearchAsync(_log, default);

        var error = Assert.Single(_log.Collector.GetSnapshot());
        Assert.Equal((LogLevel.Error, 2), (error.Level, strays.Count));
        Assert.Contains($"{school}.lesson_outbox", error.Message, StringComparison.Ordinal);
        Assert.Contains("zoo", error.Message, StringComparison.Ordinal);

        var runbook = Repository.Read("docs", "monitoring.md").Split("### WebhookOutboxStrayTable")[1].Split("```")[1];
        foreach (var schema in (string[])[school, "zoo"])
        {
            await database.ExecuteAsync(runbook["sql".Length..].Replace("school", schema, StringComparison.Ordinal));
        }

        await strays.SearchAsync(_log, default);

        Assert.Equal((LogLevel.Information, 0), (_log.LatestRecord.Level, strays.Count));
        Assert.Equal(["own", "stray", "stray"], await database.ReadAsync("SELECT event_id FROM lesson_outbox ORDER BY id"));
    }

    /// <summary>Stands in for a pool that does not reset its connections.</summary>
    private sealed class KeptOpen(DbConnection connection) : IConnectionScope
    {
        public DbConnection Connect() => connection;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
