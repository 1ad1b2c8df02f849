using Akka.Actor;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class SeedNodePolicyTests
{
    private static readonly Address A = Address.Parse("akka.tcp://webhook@node-a:4053");
    private static readonly Address B = Address.Parse("akka.tcp://webhook@node-b:4053");
    private static readonly Address C = Address.Parse("akka.tcp://webhook@node-c:4053");

    [Fact]
    public void A_node_joins_through_nodes_that_share_its_database_whether_or_not_they_are_seed_nodes() =>
        Assert.Equal([C], SeedNodePolicy.Contacts(A, [A, B], [Member(A), Member(C)]));

    [Fact]
    public void Member_with_a_different_TLS_setting_is_not_contacted() =>
        Assert.Empty(SeedNodePolicy.Contacts(A, [A, B], [Member(C.WithProtocol("akka.ssl.tcp"))]));

    [Fact]
    public void A_node_without_seed_nodes_joins_no_other_node() => Assert.Empty(SeedNodePolicy.Contacts(A, [], [Member(B)]));

    [Fact]
    public void A_node_reports_the_obstacle_that_the_operator_must_remove_first()
    {
        MemberHeartbeat[] listed = [Member(B)];
        Assert.Equal(JoinObstacle.DatabaseUnusable, SeedNodePolicy.ObstacleFor(C, [A, B], null, [], null));
        Assert.Equal(JoinObstacle.NotAdmitted, SeedNodePolicy.ObstacleFor(C, [A, B], listed, listed, null));
        Assert.Equal(JoinObstacle.DifferentDatabase, SeedNodePolicy.ObstacleFor(C, [A, B], listed, listed, LiveHeartbeats.Validity));
        Assert.Equal(JoinObstacle.NotASeedNode, SeedNodePolicy.ObstacleFor(C, [A, B], listed, [], null));
        Assert.Equal(JoinObstacle.StaleHeartbeats, SeedNodePolicy.ObstacleFor(A, [A, B], listed, [], null));
        Assert.Equal(JoinObstacle.AwaitingFirstSeedNode, SeedNodePolicy.ObstacleFor(B, [A, B], [], [], null));
    }

    [Fact]
    public void An_address_is_taken_only_while_its_heartbeat_advances()
    {
        MemberHeartbeat[] listed = [Member(A), Member(B)];
        Assert.Equal(JoinObstacle.SameAddress, SeedNodePolicy.ObstacleFor(A, [A, B], listed, listed, null));
        Assert.Equal(JoinObstacle.NotAdmitted, SeedNodePolicy.ObstacleFor(A, [A, B], listed, [Member(B)], null));
    }

    [Fact]
    public void The_database_is_not_blamed_before_the_next_heartbeat_is_due() =>
        Assert.Equal(JoinObstacle.Searching, SeedNodePolicy.ObstacleFor(C, [A, B], [Member(B)], [], TimeSpan.FromSeconds(2)));

    [Fact]
    public void First_seed_node_bootstraps_immediately_other_seed_nodes_later_and_other_nodes_never()
    {
        Assert.Equal(TimeSpan.Zero, SeedNodePolicy.BootstrapDelay(A, []));
        Assert.Equal(TimeSpan.Zero, SeedNodePolicy.BootstrapDelay(A, [A, B]));
        Assert.Equal(SeedNodePolicy.HeadStart, SeedNodePolicy.BootstrapDelay(B, [A, B]));
        Assert.Null(SeedNodePolicy.BootstrapDelay(C, [A, B]));
    }

    [Theory]
    [InlineData("a b", "c", false)]
    [InlineData("c", "a b", true)]
    [InlineData("a", "b", false)]
    [InlineData("b", "a", true)]
    [InlineData("d a", "c b", false)]
    [InlineData("c b", "d a", true)]
    public void Smaller_cluster_shuts_down_and_the_lowest_address_wins_a_tie(string own, string foreign, bool mustStop)
    {
        Assert.Equal(mustStop, SeedNodePolicy.MustShutDown(own.Split(' '), foreign.Split(' ')));
        Assert.Equal(!mustStop, SeedNodePolicy.MustShutDown(foreign.Split(' '), own.Split(' ')));
    }

    private static MemberHeartbeat Member(Address address) => new($"{address}", Process: null, SeenAt: 0, Recent: true);
}
