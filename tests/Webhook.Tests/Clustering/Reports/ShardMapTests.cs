using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class ShardMapTests
{
    private static readonly MemberView A = new("akka.tcp://webhook@a:1", [], "Up", true, "0.8.0", true);
    private static readonly MemberView B = new("akka.tcp://webhook@b:1", [], "Up", true, "0.8.0", false);

    private readonly ShardMap _map = new();
    private TimeSpan _now;

    public ShardMapTests()
    {
        _map.SetMembers([A, B], _now);
        Reply(A, (1, 3), (2, 0));
        Reply(B, (3, 5));
    }

    [Fact]
    public void A_failover_shows_shards_as_offline_then_waiting_then_moved()
    {
        Assert.Equal("a: 1 Active, 2 Idle | b: 3 Active", Draw());
        _map.SetMembers([A, B with { Reachable = false }], _now);
        Assert.Equal("a: 1 Active, 2 Idle | b: 3 Offline", Draw());
        _map.SetMembers([A], _now);
        Assert.Equal("a: 1 Active, 2 Idle | b: 3 Moving", Draw());
        Reply(A, (1, 3), (2, 0), (3, 5));
        // A late reply from the removed node takes nothing back.
        Reply(B, (3, 5));
        Assert.Equal("a: 1 Active, 2 Idle, 3 Moved | b: ", Draw());
        Assert.Equal((true, 3), (_map.GetNodes(_now)[1].IsRemoved, Assert.Single(_map.GetNodes(_now)[1].MovedAway)));

        _now += ShardMap.Memory * 2;
        _map.SetMembers([A], _now);
        Assert.Equal("a: 1 Active, 2 Idle, 3 Active", Draw());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rebalanced_shard_names_its_previous_node_whichever_node_replies_first(bool isSourceFirst)
    {
        if (isSourceFirst)
        {
            Reply(A, (2, 0));
            Assert.Equal("a: 1 Moving, 2 Idle | b: 3 Active", Draw());
        }

        Reply(B, (1, 3), (3, 5));
        Reply(A, (2, 0));
        Assert.Equal("a: 2 Idle | b: 1 Moved, 3 Active", Draw());
        Assert.Equal(A.Address, _map.GetNodes(_now)[1].Shards[0].From);
    }

    [Fact]
    public void Shards_without_a_reply_are_not_shown_as_active()
    {
        Reply(A, (1, null), (2, 0));
        _map.RecordTimeout(B.Address);
        Assert.Equal("a: 1 Silent, 2 Idle | b: 3 Silent", Draw());
        Reply(B, (3, 5));
        Assert.Equal("a: 1 Silent, 2 Idle | b: 3 Active", Draw());
    }

    [Fact]
    public void A_node_that_returns_at_the_same_address_is_a_member_again()
    {
        _map.SetMembers([A], _now);
        _map.SetMembers([A, B], _now);
        Reply(B);
        Assert.Equal("a: 1 Active, 2 Idle | b: 3 Moving", Draw());
        Assert.Equal((false, "Up"), (_map.GetNodes(_now)[1].IsRemoved, _map.GetNodes(_now)[1].Member.Status));
    }

    private void Reply(MemberView node, params (int Shard, int? Subscriptions)[] shards) =>
        _map.RecordReply(node.Address, shards.ToDictionary(), _now);

    private string Draw() => string.Join(" | ", _map.GetNodes(_now).Select(node =>
        $"{node.Member.Address[^3]}: {string.Join(", ", node.Shards.Select(shard => $"{shard.Id} {shard.State}"))}"));
}
