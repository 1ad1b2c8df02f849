using Akka.Actor;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class JoinRulesTests
{
    private static readonly Address Self = Address.Parse("akka.tcp://webhook@new:4053");
    private static readonly MemberHeartbeat A = new("akka.tcp://webhook@a:4053", "a", SeenAt: 100_000, Recent: true);
    private static readonly MemberHeartbeat B = new("akka.tcp://webhook@b:4053", "b", SeenAt: 100_000, Recent: true);
    private static readonly NodeReport OlderReport = new(0, [], [], [], [], [], 0, 0, 0, []);
    private static readonly NodeReport Report = OlderReport with { Version = "0.22.0", HeartbeatsCommittedFor = 60 };

    [Fact]
    public void Node_joins_once_every_live_member_has_replied()
    {
        AssertWaits(Observe(Report, null), JoinObstacle.MembersNotReplying, "b");
        AssertWaits(Observe(null, null) with { Connected = [] }, JoinObstacle.MembersNotReplying, "a", "b");
        AssertJoins(Observe(Report, Report));
    }

    [Fact]
    public void Leaving_member_need_not_reply() => AssertJoins(Observe(Report with { LeavingMembers = [B.Address] }, null));

    [Fact]
    public void First_live_row_is_not_the_whole_cluster_until_the_others_have_stood_still()
    {
        var seen = Observe(Report, null) with { Live = [A] };
        AssertWaits(seen, JoinObstacle.AwaitingHeartbeats, "b");
        AssertJoins(seen with { StoodStill = [B] });
    }

    [Fact]
    public void Mark_of_an_earlier_process_does_not_excuse_a_restarted_member() => AssertWaits(
        Observe(Report, null) with { Others = [A, B with { MarkedUids = "7" }], Live = [A] },
        JoinObstacle.AwaitingHeartbeats, "b");

    [Fact]
    public void Row_of_this_nodes_previous_process_causes_no_wait() =>
        AssertJoins(Observe(Report, null) with { Others = [A, B with { Address = $"{Self}" }], Live = [A] });

    [Theory]
    [InlineData(6, 6.0, true)]
    [InlineData(5, 60.0, false)]
    [InlineData(60, 5.0, false)]
    [InlineData(60, null, false)]
    public void Old_row_causes_no_wait_if_a_member_kept_writing_meanwhile(int age, double? committedFor, bool joins)
    {
        var old = B with { SeenAt = A.SeenAt - (age * 1000) };
        var seen = Observe(Report with { HeartbeatsCommittedFor = committedFor }, null) with { Others = [A, old], Live = [A] };
        Assert.Equal(joins, JoinRules.Decide(seen).Step == JoinStep.Join);
    }

    [Fact]
    public void Every_member_must_connect_to_the_node_unless_it_is_leaving()
    {
        AssertWaits(Observe(Report, Report) with { Connected = [B.Address] }, JoinObstacle.PortClosed, "a");
        AssertJoins(Observe(Report with { LeavingMembers = [B.Address] }, Report) with { Connected = [A.Address] });
    }

    [Fact]
    public void Node_does_not_join_a_member_that_is_older_than_the_previous_release()
    {
        AssertWaits(Observe(OlderReport with { LeavingMembers = [] }, Report), JoinObstacle.MembersTooOld, "a");
        AssertWaits(Observe(Report, Report with { Version = "0.21.0" }), JoinObstacle.MembersTooOld, "b");
        AssertWaits(Observe(OlderReport, OlderReport) with { Connected = [] }, JoinObstacle.MembersTooOld, "a", "b");
    }

    [Fact]
    public void Replies_do_not_override_other_obstacles()
    {
        var seen = Observe(Report, Report);
        AssertWaits(seen with { IsRowLocked = true }, JoinObstacle.RowLocked);
        AssertWaits(seen with { HasOtherDeliveryMode = true }, JoinObstacle.DifferentDeliveryMode);
        AssertWaits(seen with { MayShareAddress = true }, JoinObstacle.NotAdmitted);
        AssertWaits(seen with { UnprovenSeed = (seen.Seeds[0], LiveHeartbeats.Validity) }, JoinObstacle.DifferentDatabase);
    }

    [Fact]
    public void Lone_node_bootstraps_unless_a_seed_node_is_in_another_cluster()
    {
        var alone = new JoinObservation(Self, [Self, Address.Parse(A.Address)]) { MayClaim = true };
        Assert.Equal(JoinStep.Bootstrap, JoinRules.Decide(alone).Step);
        AssertWaits(alone with { UnprovenSeed = (alone.Seeds[1], TimeSpan.Zero) }, JoinObstacle.Searching);
    }

    private static JoinObservation Observe(NodeReport? fromA, NodeReport? fromB) => new(Self, [Address.Parse(A.Address)])
    {
        Others = [A, B],
        Listed = [A, B],
        Live = [A, B],
        Connected = [A.Address, B.Address],
        Replies = new[] { (A.Address, Report: fromA), (B.Address, Report: fromB) }.Where(reply => reply.Report is not null)
            .ToDictionary(reply => reply.Address, reply => reply.Report!),
    };

    private static void AssertJoins(JoinObservation seen) => Assert.Equal(JoinStep.Join, JoinRules.Decide(seen).Step);

    private static void AssertWaits(JoinObservation seen, JoinObstacle obstacle, params string[] hosts)
    {
        var decision = JoinRules.Decide(seen);
        Assert.Equal((JoinStep.Wait, obstacle), (decision.Step, decision.Obstacle));
        Assert.Equal(hosts, decision.Nodes.Select(node => node.Host));
    }
}
