using System.Net;
using System.Text;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Actors;

/// <summary>Subscription ids that are also the names of a shard's helper actors.</summary>
[HasSystemTests]
public sealed class EntityIdsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Store = "RememberEntitiesStore";
    private const string Url = "https://example.com/hook";

    private static readonly string[] ValidNames = ["RememberEntitiesStarter", "HandOffStopper"];

    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task The_name_of_the_store_is_rejected_on_every_path()
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Put, $"/v1/subscriptions/{Store}", $$"""{"callback_url":"{{Url}}"}""");
        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        Assert.Contains("reserved", problem.GetRawText(), StringComparison.Ordinal);

        // An older node may have issued an invitation, or may forward a request.
        var change = SettingsChange.None with { CallbackUrl = Url };
        var invited = await _node.Services.GetRequiredService<SettingsWriter>().StoreAsync(new AcceptInvitation(Store, change), CancellationToken.None);
        var forwarded = await _node.Services.GetRequiredService<SubscriptionClient>()
            .AskAsync(new PutSubscription(Store, change, null), CancellationToken.None);
        Assert.All([invited.Rejection, forwarded.Rejection], rejection => Assert.Equal((CommandError.Invalid, "id"), (rejection!.Reason, rejection.Field)));
    }

    [Theory]
    [InlineData("CA")]
    [InlineData("CE")]
    [InlineData("CF")]
    public void Records_and_snapshots_keep_the_released_format(string manifest)
    {
        var stored = ShardingRecords.WriteNames([Store]);
        var read = _node.System.Serialization.Deserialize(stored, ShardingRecords.SerializerId, manifest);
        Assert.Contains(EntityIds.FromSubscriptionId(Store), $"{read}", StringComparison.Ordinal);
        Assert.Equal(stored, _node.System.Serialization.Serialize(read));
    }

    [Fact]
    public void Other_nodes_get_the_subscription_id_and_its_shard_is_unchanged()
    {
        var (id, serialization) = (ValidNames[0], _node.System.Serialization);
        var start = new ShardRegion.StartEntity(EntityIds.FromSubscriptionId(id));
        var sent = serialization.Serialize(start);
        Assert.EndsWith(id, Encoding.UTF8.GetString(sent), StringComparison.Ordinal);
        Assert.Equal(start, serialization.Deserialize(sent, ShardingRecords.SerializerId, "EA"));
        Assert.Equal(HashCodeMessageExtractor.Create(100, _ => null).ShardId(id), new SubscriptionMessageExtractor().ShardId(start.EntityId));
    }

    [Fact]
    [SystemTest]
    public async Task Shards_that_remember_these_names_start_and_hand_off_without_a_crash()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var extractor = new SubscriptionMessageExtractor();
        string[] ids = [.. ValidNames, "c87"];
        Assert.Equal(extractor.ShardId(Store), extractor.ShardId("c87"));
        await node.StartAsync();
        await Task.WhenAll(ids.Select(id => node.CreateSubscriptionAsync(id, endpoint.Url)));
        await node.StopAsync();
        await node.ExecuteAsync(
            $"UPDATE journal SET message = x'{Convert.ToHexString(ShardingRecords.WriteNames([Store, "c87"]))}' "
                + $"WHERE persistence_id = '{ShardingRecords.StoreIdOf(extractor.ShardId(Store))}'");

        await node.StartAsync();
        var region = node.Services.GetRequiredService<ActorRegistry>().Get<SubscriptionActor>();
        await Eventually.TrueAsync(
            async () => (await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance)).Shards.Sum(shard => shard.EntityIds.Count) == 4,
            () => $"sharding restarts what it remembers; {node.Output}");
        await Task.WhenAll(ids.Select(id => node.HandOverUntilAcceptedAsync(id, "event-1")));
        await endpoint.CountAsync(ids.Length);
        await node.StopAsync();
        Assert.DoesNotContain("not unique", node.Output, StringComparison.Ordinal);
        Assert.Equal(0, await node.CountAsync($"webhook_subscriptions WHERE id = '{Store}'"));
        await node.RunAsync(0, "verify");
    }
}
