using System.Globalization;
using Akka.Cluster.Sharding;
using Akka.Util;
using Webhook.Cluster.Actors;

namespace Webhook.Tests.Actors;

public sealed class SubscriptionMessageExtractorTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public void Every_subscription_stays_in_the_shard_that_remembers_it()
    {
        var region = new SubscriptionMessageExtractor();
        var released = HashCodeMessageExtractor.Create(100, _ => null);
        var ids = Enumerable.Range(0, 20_000).Select(i => $"customer-{i.ToString(CultureInfo.InvariantCulture)}");
        Assert.All(ids, id => Assert.Equal(released.ShardId(id), region.ShardId(id)));
    }

    [Fact]
    public async Task The_subscription_whose_hash_has_no_positive_counterpart_works_as_any_other()
    {
        const string id = "customer-1837947895";
        Assert.Equal(int.MinValue, MurmurHash.StringHash(id));
        var node = shared.Node;
        await node.CreateAsync(id, "https://example.com/hook");
        var view = await node.GetAsync($"/v1/subscriptions/{id}");
        Assert.Equal("Idle", view.GetProperty("phase").GetString());
    }
}
