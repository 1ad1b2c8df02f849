using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Actors;

public sealed class ShardingMonitorTests
{
    /// <summary>The cases run concurrently, because each takes over a minute.</summary>
    [Fact]
    public Task An_idle_node_with_a_corrupt_sharding_record_is_degraded_until_the_record_is_rebuilt() => Task.WhenAll(
        DegradesAsync("/system/sharding/%", "shard coordinator"), DegradesAsync("/sharding/%", "from shard"));

    private static async Task DegradesAsync(string stores, string name)
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.StopAsync();
        await node.ExecuteAsync($"UPDATE journal SET manifest = 'zz' WHERE persistence_id LIKE '{stores}' AND sequence_number = 1");

        await node.StartAsync(health: "Degraded");
        Assert.Contains("database repair", await node.UntilHealthAsync(name), StringComparison.Ordinal);
        await node.RunAsync(0, "repair");
        await node.UntilHealthAsync("Healthy");
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await endpoint.CountAsync(1);
    }
}
