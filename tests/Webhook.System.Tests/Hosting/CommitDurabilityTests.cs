using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Telemetry;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

public sealed class CommitDurabilityTests
{
    private const string OptOut = "--Webhook:Persistence:AllowLostCommits=true";

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Server_that_does_not_sync_is_refused_for_a_new_database_and_degrades_one_in_use()
    {
        await using var server = await MySqlServer.StartNewAsync("--innodb-flush-log-at-trx-commit=0");
        await using var node = await CreateNodeAsync(await server.NewDatabaseAsync());

        await node.StartAsync("innodb_flush_log_at_trx_commit=0");
        Assert.Matches("(?s)^Unhealthy.*AllowLostCommits", await node.UntilHealthAsync("innodb"));
        Assert.Equal(0, await node.CountAsync("webhook_epoch"));

        await server.RunAsync("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
        await node.UntilHealthAsync("Healthy");
        await CheckAsync(node);

        await server.RunAsync("SET GLOBAL innodb_flush_log_at_trx_commit = 2");
        await node.StartAsync("Degraded");
        await node.UntilHealthAsync("innodb_flush_log_at_trx_commit=2");
        // /metrics would mix in the other nodes of this process.
        using var gauge = new MetricCollector<int>(
            node.Services.GetRequiredService<IMeterFactory>(), WebhookMeter.Name, "webhook.health");
        await Eventually.TrueAsync(
            () =>
            {
                gauge.RecordObservableInstruments();
                return gauge.GetMeasurementSnapshot().Any(check => check.Value == 0 && check.Tags["check"] is "durability");
            },
            "the alert's gauge is 0");
        var refusal = await Assert.ThrowsAsync<InvalidSettingsException>(() => CheckAsync(node));
        Assert.Contains("innodb_flush_log_at_trx_commit=2", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task PostgreSQL_without_fsync_needs_the_opt_out_for_a_node_a_copy_and_the_install_check()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await server.StopAsync();
        await server.StartAsync("fsync=off");
        await using var source = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await source.StartAsync();
        await source.StopAsync();
        await using var node = await CreateNodeAsync(server.Database);
        var file = DatabaseEngine.Get(DatabaseProvider.Sqlite).GetFilePath(source.Setup.Database!.ConnectionString)!;

        Assert.Contains("fsync=off", await node.RunAsync(1, "copy", "--from", file), StringComparison.Ordinal);
        await node.StartAsync("fsync=off");
        Assert.StartsWith("Unhealthy", await node.UntilHealthAsync("fsync=off"), StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidSettingsException>(() => CheckAsync(node));

        using var settings = new TempFolder();
        var empty = await server.NewDatabaseAsync();
        var creation = new ClusterCreation(
            settings.Path, Path.Combine(settings.Path, "private"),
            new() { Provider = DatabaseProvider.PostgreSql, ConnectionString = empty.ConnectionString },
            TextWriter.Null)
        { KeyBits = 2048 };
        var refusal = await Assert.ThrowsAsync<InvalidSettingsException>(
            () => creation.RunAsync(["akka.ssl.tcp://webhook@a:4053"]));
        Assert.Contains("fsync=off", refusal.Message, StringComparison.Ordinal);

        node.Setup = node.Setup with { Settings = [OptOut] };
        await node.StartAsync();
        await CheckAsync(node);
    }

    [Fact]
    public async Task Neon_is_accepted_without_fsync()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await server.StopAsync();
        await server.StartAsync("fsync=off", "neon.timeline_id=b93d7329d4488763dfd47b0faa75e33d");
        await using var node = await CreateNodeAsync(server.Database);

        await node.StartAsync();
        await CheckAsync(node);
    }

    private static async Task<StoredNode> CreateNodeAsync(NodeDatabase database)
    {
        var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        node.Setup = node.Setup with { Database = database };
        return node;
    }

    private static Task CheckAsync(StoredNode node) =>
        RestartCheck.RunAsync([.. node.Setup.Arguments(node.Folder)], TextWriter.Null);
}
