using System.Net;
using MySqlConnector;
using Webhook.Harness.Databases;
using Webhook.Harness.Network;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Tests.Documentation;

namespace Webhook.Tests.Clustering;

/// <summary>On MySQL, the manual's commands set the marker, so these tests run them.</summary>
public sealed class MySqlRestoreMarkerTests : IAsyncLifetime, IDisposable
{
    private const string Refusal = "restored from a backup";
    private const string Id = "former";
    private const string Mark = "webhook_epoch WHERE created_at = -1";

    private readonly OperatorShell _shell = new();
    private MySqlServer _server = null!;
    private StoredNode _node = null!;

    private static string Client => MySqlServer.IsMariaDb ? "mariadb" : "mysql";

    private static string BackUp => OperatorShell.Block("recovery.md", MySqlServer.IsMariaDb ? "mariadb-dump" : "mysqldump");

    private static string Restore =>
        OperatorShell.Block("recovery.md", "tail").Replace("mysql ", $"{Client} ", StringComparison.Ordinal);

    public async Task InitializeAsync()
    {
        _server = await MySqlServer.StartPrimaryAsync();
        _node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        _node.Setup = _node.Setup with { Database = _server.Database };
        await LogInAsync(_server);
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _server.DisposeAsync();
    }

    public void Dispose() => _shell.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_on_a_backup_delivers_nothing_until_a_recovery_has_succeeded()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await StartWithoutDeliveryAsync();
        await _node.CreateSubscriptionAsync(Id, endpoint.UrlOf(Id));
        await _node.HandOverUntilAcceptedAsync(Id, "result");
        await _node.StopAsync();
        await _shell.RunAsync($"{BackUp}\n{Restore}");

        await StartWithoutDeliveryAsync();
        await _node.StartAsync(Refusal);
        Assert.Matches("After a move.*Move to another server", await _node.UntilHealthAsync(Refusal));
        Assert.Empty(endpoint.All);

        await _node.StopAsync();
        await _node.RunAsync(0, "recover");
        await _node.StartAsync();
        await Eventually.TrueAsync(() => endpoint.Has(Id, "result"), "the queued event is delivered");
    }

    [Fact]
    public async Task Interrupted_restore_keeps_nodes_and_the_recovery_out_until_it_is_repeated()
    {
        await _node.StartAsync();
        await _node.StopAsync();
        await _shell.RunAsync(BackUp);
        var failing = "cp \"$BACKUP\" intact; sed --in-place 's/^DROP TABLE IF EXISTS `webhook_epoch`/FAIL/' \"$BACKUP\"";
        Assert.NotEqual(0, (await _shell.TryAsync($"{failing}\n{Restore}")).Code);

        await _node.StartAsync("restore has not finished");
        await _node.StopAsync();
        Assert.Equal(0, await _node.CountAsync("webhook_epoch"));
        Assert.Contains("restore has not finished", await _node.RunAsync(1, "recover"), StringComparison.Ordinal);

        await _shell.RunAsync($"cp intact \"$BACKUP\"\n{Restore}");
        await _node.StartAsync(Refusal);
    }

    [Fact]
    public async Task Backup_is_marked_whatever_the_clients_session_defaults()
    {
        await _node.StartAsync();
        await _node.StopAsync();
        await _shell.RunAsync(BackUp);

        await _shell.RunAsync(
            $"{Client} --user=webhook --safe-updates --init-command='SET autocommit = 0' webhook < \"$BACKUP\"");

        Assert.Equal(1, await _node.CountAsync(Mark));
    }

    [Fact]
    public async Task Backup_rewrite_and_failover_of_the_live_database_raise_no_alarm()
    {
        await _node.StartAsync();
        await _shell.RunAsync(BackUp);
        await _node.StopAsync();
        await _server.RunAsync("OPTIMIZE TABLE journal, snapshot, webhook_epoch");
        await using var replica = await _server.StartReplicaAsync();
        await PromoteAsync(replica);
        _node.Setup = _node.Setup with { Database = replica.Database };

        await _node.StartAsync();
        await _node.StopAsync();
    }

    [Fact]
    public async Task Member_that_delivers_clears_the_mark_of_a_promoted_replica_that_was_seeded_from_a_backup()
    {
        var port = new MySqlConnectionStringBuilder(_server.Database.ConnectionString).Port;
        using var link = new SilentLink(new IPEndPoint(IPAddress.Loopback, 0), (int)port);
        _node.Setup = _node.Setup with { Database = NodeDatabase.MySql($"{_server.Database.ConnectionString};Port={link.Port}") };
        await _node.StartAsync();
        await _shell.RunAsync(BackUp);
        await using var replica = await _server.StartReplicaAsync();
        await LogInAsync(replica);
        await _shell.RunAsync($"tail -n 1 \"$BACKUP\" | {Client} --user=webhook webhook");
        Assert.Equal(1L, await replica.RunAsync($"SELECT COUNT(*) FROM {Mark}"));

        link.TargetPort = null;
        link.Restart();
        await PromoteAsync(replica);
        link.TargetPort = (int)new MySqlConnectionStringBuilder(replica.Database.ConnectionString).Port;

        await Eventually.TrueAsync(
            async () => await replica.RunAsync($"SELECT COUNT(*) FROM {Mark}") is 0L, () => _node.Output, seconds: 60);
        await _node.StartAsync();
        await _node.StopAsync();
    }

    private async Task PromoteAsync(MySqlServer replica)
    {
        await _server.RunAsync("CREATE DATABASE caught_up");
        await Eventually.TrueAsync(
            async () => await replica.RunAsync("SHOW DATABASES LIKE 'caught_up'") is not null, "the replica has caught up");
        await replica.RunAsync("STOP REPLICA; SET GLOBAL read_only = OFF");
    }

    private Task LogInAsync(MySqlServer server)
    {
        var login = new MySqlConnectionStringBuilder(server.Database.ConnectionString);
        return File.WriteAllTextAsync(
            Path.Combine(_shell.Folder, ".my.cnf"),
            $"[client]\nhost={login.Server}\nport={login.Port}\npassword={login.Password}\n");
    }

    private async Task StartWithoutDeliveryAsync()
    {
        var setup = _node.Setup;
        _node.Setup = setup with { Settings = ["--Webhook:Delivery:Enabled=false"] };
        await _node.StartAsync("Delivery is off");
        await Eventually.TrueAsync(() => _node.IsReadyAsync(), "the node without delivery is ready");
        _node.Setup = setup;
    }
}
