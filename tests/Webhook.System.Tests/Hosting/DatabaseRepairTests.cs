using System.Net;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

public sealed class DatabaseRepairTests
{
    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Corrupt_sharding_records_and_snapshots_are_reported_and_rebuilt_so_that_retries_resume_by_themselves(string provider)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        node.Setup = node.Setup with { Settings = ["--Webhook:Delivery:Interval=2s", "--Webhook:Delivery:Retries=20"] };
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await node.StopAsync();

        var shard = ShardingRecords.StoreIdOf(new SubscriptionMessageExtractor().ShardId("a"));
        await node.ExecuteAsync($"UPDATE journal SET manifest = 'zz' WHERE persistence_id = '{ShardingRecords.CoordinatorId}' AND sequence_number = 1");
        await node.ExecuteAsync($"UPDATE journal SET message = 'corrupt' WHERE persistence_id = '{shard}'");
        Assert.Matches("(?s)Record 1 of the shard coordinator.*Record 1 of shard.*database repair", await node.RunAsync(1, "verify"));
        await node.RunAsync(0, "repair");

        await node.ExecuteAsync("UPDATE snapshot SET snapshot = 'corrupt' WHERE persistence_id LIKE '/%'");
        Assert.Matches("(?s)snapshot of the shard coordinator.*snapshot of shard", await node.RunAsync(1, "verify"));
        await node.RunAsync(0, "repair");

        // Without a list row, only the rebuilt records can start the subscription.
        await node.ExecuteAsync("DELETE FROM webhook_subscriptions");
        endpoint.Answer = _ => 200;
        await node.StartAsync();
        await Eventually.TrueAsync(() => endpoint.Distinct == 1, () => node.Output);
        await node.CreateSubscriptionAsync("b", endpoint.Url);
        Assert.Matches("(?s)Newest record: 2.* UTC .* ago.*is sound", await node.RunAsync(0, "verify"));
    }

    [Fact]
    public async Task Subscriptions_are_still_verified_if_a_page_with_sharding_records_is_corrupt()
    {
        const int pageSize = 4096;
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.StopAsync();
        await node.ExecuteAsync(
            $"UPDATE journal SET message = CAST(hex(zeroblob(10000)) AS BLOB) WHERE persistence_id = '{ShardingRecords.CoordinatorId}'");
        await node.ExecuteAsync("PRAGMA wal_checkpoint(TRUNCATE)");

        // Each overflow page of those records starts with the number of the next one.
        var path = Assert.Single(Directory.GetFiles(node.Folder, "*.db"));
        var bytes = OpenFiles.Read(path);
        for (var page = 0; page < bytes.Length; page += pageSize)
        {
            if (!bytes.AsSpan(page + 4, pageSize - 4).ContainsAnyExcept((byte)'0'))
            {
                bytes[page] = 0x7F;
            }
        }

        OpenFiles.Overwrite(path, bytes);
        Assert.Matches(@"(?s)Damaged: sharding.*Subscriptions +1\b.*Restore a backup", await node.RunAsync(1, "verify"));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Commands_need_no_host_name_which_only_the_systemd_unit_supplies()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        node.Setup = node.Setup with { Settings = ["--Webhook:Remoting:HostName=0.0.0.0", "--Webhook:Remoting:PublicHostName="] };
        await node.RunAsync(0, "migrate");
        await node.RunAsync(0, "repair");
        await node.RunAsync(0, "add-key");
        Assert.Contains("no damaged records", await node.RunAsync(1, "remove", "a"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite, "DROP INDEX journal_uq")]
    [InlineData(DatabaseProvider.PostgreSql, "ALTER TABLE journal DROP CONSTRAINT \"PK_journal\"")]
    [InlineData(DatabaseProvider.PostgreSql, "ALTER TABLE webhook_totals DROP CONSTRAINT webhook_totals_pkey")]
    [InlineData(DatabaseProvider.MySql, "ALTER TABLE snapshot DROP PRIMARY KEY")]
    [Trait("Category", "Gate")]
    public async Task A_missing_primary_key_is_damage(string provider, string sql)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await node.RunAsync(0, "migrate");
        await node.ExecuteAsync(sql);
        Assert.Contains("primary key", await node.RunAsync(1, "verify"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Only_a_damaged_subscription_can_be_removed_and_a_running_node_can_then_create_it_again(string provider)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.CreateSubscriptionAsync("A", endpoint.Url);
        await node.StopAsync();
        await node.ExecuteAsync("UPDATE journal SET manifest = 'zz' WHERE persistence_id = 'subscription-a'");
        await node.StartAsync();

        Assert.Contains("cancel", await node.RunAsync(1, "remove", "A"), StringComparison.Ordinal);
        await node.RunAsync(0, "remove", "a");
        Assert.Matches(@"Subscriptions +1\b", await node.RunAsync(0, "verify"));
        using var gone = await node.Api.GetAsync(new Uri("/v1/subscriptions/a", UriKind.Relative));
        Assert.Equal(HttpStatusCode.NotFound, gone.StatusCode);
        Assert.Equal((1, 1), (await node.CountAsync("webhook_links WHERE revoked > 0"), await node.CountAsync("webhook_audit WHERE action = 'remove'")));

        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await endpoint.CountAsync(1);
    }
}
