using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Actors;

public sealed class ShardingMonitorTests
{
    /// <summary>The cases run concurrently, because each takes over a minute.</summary>
    [Fact]
    public Task A_node_is_degraded_while_a_sharding_record_is_corrupt_or_a_shard_keeps_restarting() => Task.WhenAll(
        DegradesAsync("/system/sharding/%", "shard coordinator"), DegradesAsync("/sharding/%", "from shard"), DegradesOnRestartsAsync());

    private static async Task DegradesOnRestartsAsync()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("restarting", "https://example.com/hook");
        await node.CreateSubscriptionAsync("stable", "https://example.com/hook");
        var shard = new SubscriptionMessageExtractor().ShardId("restarting");
        var target = node.Services.GetRequiredService<ActorSystem>()
            .ActorSelection(node.Services.GetRequiredService<ActorRegistry>().Get<SubscriptionActor>().Path / shard / "RememberEntitiesStore");

        // The shard throws when its store stops, and replies again immediately after its restart.
        await using var crashes = new Timer(_ => target.Tell(PoisonPill.Instance), null, TimeSpan.Zero, TimeSpan.FromSeconds(2));
        Assert.Contains($"of shard {shard}.", await node.UntilHealthAsync("restarts"), StringComparison.Ordinal);
    }

    private static async Task DegradesAsync(string stores, string name)
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.StopAsync();
        await node.ExecuteAsync($"UPDATE journal SET manifest = 'zz' WHERE persistence_id LIKE '{stores}' AND sequence_number = 1");

        await node.StartAsync(health: "Degraded");
        var health = await node.UntilHealthAsync(name);
        // A refused login silences shards too, so only "database verify" can tell that a repair would help.
        Assert.DoesNotContain("repair", health, StringComparison.Ordinal);
        Assert.Contains("database verify", health, StringComparison.Ordinal);
        Assert.Contains("database repair", await node.RunAsync(1, "verify"), StringComparison.Ordinal);
        await node.RunAsync(0, "repair");
        await node.UntilHealthAsync("Healthy");
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await endpoint.CountAsync(1);
    }
}
