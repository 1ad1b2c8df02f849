using System.Net;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Harness.Network;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.PostgreSql;
using Webhook.Tests.Released;

namespace Webhook.Tests.Clustering;

/// <summary>A node stays off a restored database until it is recovered, and never off a database that was not restored.</summary>
public sealed class RestoreMarkerTests : IAsyncLifetime, IDisposable
{
    private const string Refusal = "restored from a backup";
    private const string Id = "former";
    private const string Oid = "SELECT 'webhook_epoch'::regclass::bigint";
    private const string CurrentMarker = "webhook_epoch WHERE marked_epoch = epoch AND table_oid = tableoid::bigint";

    private readonly TempFolder _folder = new();
    private readonly List<PostgresServer> _servers = [];
    private StoredNode _node = null!;

    private string SqliteFile => Path.Combine(_node.Folder, "webhook.db");

    public async Task InitializeAsync()
    {
        _node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        Use(NodeDatabase.Sqlite(SqliteFile));
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [Trait("Category", "Gate")]
    public async Task Node_on_a_backup_delivers_nothing_until_a_recovery_has_succeeded(string provider)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await UseAsync(provider);
        await StartWithoutDeliveryAsync();
        await _node.CreateSubscriptionAsync(Id, endpoint.UrlOf(Id));
        await _node.HandOverUntilAcceptedAsync(Id, "result");
        await RestoreAsync();

        await _node.StartAsync(Refusal);
        Assert.Matches("(?s)^Unhealthy.*database recover.*Delivery:Enabled", await _node.UntilHealthAsync(Refusal));
        await _node.StartAsync(Refusal);
        await StartWithoutDeliveryAsync();
        await _node.StartAsync(Refusal);
        Assert.Empty(endpoint.All);

        await _node.StopAsync();
        await _node.RunAsync(0, "recover");
        await _node.StartAsync();
        await Eventually.TrueAsync(() => endpoint.Has(Id, "result"), "the queued event is delivered");
    }

    [Fact]
    public async Task Recovery_without_the_learners_who_were_erased_leaves_a_backup_unrecovered()
    {
        await _node.StartAsync();
        await RestoreAsync();
        var audit = Path.Combine(_folder.Path, "audit.json");
        var erasure = new { id = 1, at = DateTimeOffset.UtcNow, by = "ops", change = Webhook.Domain.AuditNames.EraseLearner };
        await File.WriteAllTextAsync(audit, System.Text.Json.JsonSerializer.Serialize(new { changes = new[] { erasure } }));

        await _node.RunAsync(1, "recover", "--audit", audit);

        await _node.StartAsync(Refusal);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    public async Task Migration_and_killed_recovery_leave_a_backup_unrecovered(string provider)
    {
        await UseAsync(provider);
        await _node.StartAsync();
        await RestoreAsync();
        await _node.RunAsync(0, "migrate");
        using var recovery = new NodeProcess(_node.Setup with { Command = ["database", "recover", "--keep-running"] });

        await StartRecoveryAsync();
        recovery.Kill();
        await recovery.ExitedAsync();
        await _node.ExecuteAsync("DELETE FROM webhook_members");
        await _node.StartAsync(Refusal);

        await _node.StopAsync();
        await StartRecoveryAsync(run: 2);
        recovery.Terminate();
        Assert.Equal(0, await recovery.ExitedAsync());
        await _node.StartAsync();

        async Task StartRecoveryAsync(int run = 1)
        {
            await recovery.StartAsync(untilReady: false);
            await Eventually.TrueAsync(
                () => recovery.Output.Split("Make your corrections").Length > run, () => recovery.Output, seconds: 120);
        }
    }

    [Fact]
    public async Task Second_restore_into_a_fresh_server_is_found_although_the_table_gets_the_same_OID()
    {
        var original = await UsePostgreSqlAsync();
        await _node.StartAsync();
        var first = await RestoreIntoFreshServerAsync(original);
        await _node.RunAsync(0, "recover");

        var second = await RestoreIntoFreshServerAsync(first);

        Assert.Equal(await RunAsync(first, Oid), await RunAsync(second, Oid));
        await _node.StartAsync(Refusal);

        async Task<PostgresServer> RestoreIntoFreshServerAsync(PostgresServer source)
        {
            await _node.StopAsync();
            await source.BackUpAsync(_folder.File);
            var fresh = await UsePostgreSqlAsync();
            await fresh.RestoreAsync(_folder.File);
            return fresh;
        }
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    public async Task Crash_raises_no_alarm(string provider)
    {
        await UseAsync(provider);
        using var crashed = new NodeProcess(_node.Setup);
        await crashed.StartAsync();

        crashed.Kill();
        await crashed.ExitedAsync();
        foreach (var server in _servers)
        {
            await server.KillAsync();
            await server.StartAsync();
        }

        await crashed.StartAsync();
    }

    [Fact]
    public async Task Failover_while_no_node_is_running_raises_no_alarm()
    {
        var primary = await UseMarkedPostgreSqlAsync();
        var standby = Keep(await primary.StartStandbyAsync());

        await primary.KillAsync();
        await standby.PromoteAsync();
        Use(standby.Database);

        await _node.StartAsync();
    }

    [Fact]
    public async Task Live_switchover_by_logical_replication_raises_no_alarm()
    {
        var blue = await UsePostgreSqlAsync();
        await blue.StopAsync();
        await blue.StartAsync("wal_level=logical");
        var source = new NpgsqlConnectionStringBuilder(blue.ConnectionString);
        using var link = new SilentLink(new IPEndPoint(IPAddress.Loopback, 0), source.Port);
        Use(NodeDatabase.PostgreSql($"{blue.ConnectionString};Port={link.Port}"));
        // A promoted standby has the same password.
        var green = Keep(await blue.StartStandbyAsync());
        await green.PromoteAsync();
        await _node.StartAsync();
        await blue.BackUpAsync(_folder.File);
        await green.RestoreAsync(_folder.File);
        var tables = await RunAsync(green, "SELECT string_agg(tablename, ',') FROM pg_tables WHERE schemaname = 'public'");
        await RunAsync(green, $"TRUNCATE {tables}");
        await RunAsync(blue, "CREATE PUBLICATION blue FOR ALL TABLES");
        await RunAsync(
            green,
            $"CREATE SUBSCRIPTION green CONNECTION 'host={source.Host} port={source.Port} user={source.Username} "
                + $"password={source.Password}' PUBLICATION blue");
        await UntilAsync(green, "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel");

        link.TargetPort = null;
        link.Restart();
        var position = await RunAsync(blue, "SELECT pg_current_wal_lsn()::text");
        await UntilAsync(blue, $"SELECT bool_and(write_lsn >= '{position}') FROM pg_stat_replication");
        await RunAsync(green, "ALTER SUBSCRIPTION green DISABLE");
        link.TargetPort = new NpgsqlConnectionStringBuilder(green.ConnectionString).Port;

        Assert.NotEqual(await RunAsync(blue, Oid), await RunAsync(green, Oid));
        await UntilAsync(green, $"SELECT EXISTS (SELECT FROM {CurrentMarker})");
        await _node.StartAsync();
    }

    [Fact]
    public async Task Pg_upgrade_raises_no_alarm()
    {
        var server = await UseMarkedPostgreSqlAsync();

        await server.UpgradeAsync();

        await _node.StartAsync();
    }

    [Theory]
    [InlineData("VACUUM (FULL, FREEZE)")]
    [InlineData("ALTER TABLE webhook_epoch ALTER created_at TYPE bigint USING created_at + 0")]
    public async Task Rewrite_of_PostgreSQL_tables_raises_no_alarm(string rewrite)
    {
        const string FileNode = "SELECT pg_relation_filenode('webhook_epoch')";
        var server = await UseMarkedPostgreSqlAsync();
        var before = await RunAsync(server, FileNode);

        await RunAsync(server, rewrite);

        Assert.NotEqual(before, await RunAsync(server, FileNode));
        await _node.StartAsync();
    }

    [Fact]
    public async Task Another_host_name_or_a_pooler_raises_no_alarm()
    {
        var server = await UseMarkedPostgreSqlAsync();
        await using var pooler = await PgBouncer.StartAsync(server.Database, PoolMode.Transaction, connections: 5);

        foreach (var database in new[] { NodeDatabase.PostgreSql($"{server.ConnectionString};Host=localhost"), pooler.Database })
        {
            Use(database);
            await _node.StartAsync();
            await _node.StopAsync();
        }
    }

    [Fact]
    public async Task Vacuumed_moved_and_then_copied_SQLite_database_raises_no_alarm()
    {
        await _node.StartAsync();
        await _node.StopAsync();
        await _node.ExecuteAsync("VACUUM");
        await ToolRun.OfAsync("cp", "-r", $"{_node.Folder}/.", _folder.Path);
        var moved = Path.Combine(_folder.Path, "webhook.db");

        Use(NodeDatabase.Sqlite(moved));
        await _node.StartAsync();
        await _node.StopAsync();

        await UsePostgreSqlAsync();
        await _node.RunAsync(0, "copy", "--from", moved);
        await _node.StartAsync();
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    public async Task Upgrade_raises_no_alarm_after_the_previous_release_has_recovered_a_restore(string provider)
    {
        await UseAsync(provider);
        var program = await ReleasedNode.GetProgramAsync();
        await RunPreviousAsync();
        await _node.StartAsync();
        await RestoreAsync();
        await _node.StartAsync(Refusal);
        await _node.StopAsync();

        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "dotnet", _node.Folder, [program, "database", "recover", .. _node.Setup.Arguments(_node.Folder)]);
        Assert.True(code == 0, output + error);
        await RunPreviousAsync();

        await _node.StartAsync();

        async Task RunPreviousAsync()
        {
            using var previous = new NodeProcess(_node.Setup with { Program = program });
            await previous.StartAsync();
            previous.Terminate();
            await previous.ExitedAsync();
        }
    }

    private static async Task<object?> RunAsync(PostgresServer server, string sql)
    {
        await using var connection = new NpgsqlConnection($"{server.ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private static Task UntilAsync(PostgresServer server, string condition) =>
        Eventually.TrueAsync(async () => await RunAsync(server, condition) is true, () => condition, seconds: 90);

    private void Use(NodeDatabase database) => _node.Setup = _node.Setup with { Database = database };

    private Task UseAsync(string provider) => provider == DatabaseProvider.Sqlite ? Task.CompletedTask : UsePostgreSqlAsync();

    private PostgresServer Keep(PostgresServer server)
    {
        _servers.Add(server);
        return server;
    }

    private async Task<PostgresServer> UsePostgreSqlAsync()
    {
        var server = Keep(await PostgresServer.StartNewAsync());
        Use(server.Database);
        return server;
    }

    private async Task<PostgresServer> UseMarkedPostgreSqlAsync()
    {
        var server = await UsePostgreSqlAsync();
        await _node.StartAsync();
        await _node.StopAsync();
        Assert.Equal(1, await _node.CountAsync(CurrentMarker));
        return server;
    }

    private async Task StartWithoutDeliveryAsync()
    {
        var setup = _node.Setup;
        _node.Setup = setup with { Settings = ["--Webhook:Delivery:Enabled=false"] };
        await _node.StartAsync("Delivery is off");
        await Eventually.TrueAsync(() => _node.IsReadyAsync(), "the node without delivery is ready");
        _node.Setup = setup;
    }

    /// <summary>Stops the node, makes the manual's kind of backup, and gives the node that backup.</summary>
    private async Task RestoreAsync()
    {
        await _node.StopAsync();
        if (_servers is [var server])
        {
            await server.BackUpAsync(_folder.File);
            await server.RestoreAsync(_folder.File);
            // Commands run in this process, and would get the node's connections, which the restore has ended.
            PostgreSqlConnections.ClearPool(PostgreSqlConnections.ApplyDefaults(server.ConnectionString));
            return;
        }

        // Next to the original, so that the keys are the same.
        var backup = Path.Combine(_node.Folder, "backup.db");
        await _node.ExecuteAsync($"VACUUM INTO '{backup}'");
        Use(NodeDatabase.Sqlite(backup));
    }
}
