using Webhook.Harness.Nodes;
using Webhook.Tests.Released;

namespace Webhook.Tests.Upgrades;

public sealed class OlderMemberTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task An_older_node_that_joins_a_cluster_with_delivery_off_is_removed()
    {
        var database = await postgres.NewDatabaseAsync();
        string[] settings = ["--Webhook:Cluster:Discovery=Database", "--Webhook:Delivery:Enabled=false"];
        await using var off = new LocalNode(new NodeSetup { Database = database, Settings = settings });
        await off.StartAsync();
        var program = await ReleasedNode.ProgramOfAsync("0.5.0");
        using var old = new NodeProcess(new NodeSetup { Database = database, SeedNodes = [off.ContactPoint], Program = program });
        await old.StartAsync(untilReady: false);
        await old.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.Contains("Marking it as down", off.Output, StringComparison.Ordinal);
        await Eventually.TrueAsync(() => off.HasMembersAsync(1), "the node with delivery off continues alone");
    }
}
