using Webhook.Cluster.Clustering;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

public sealed class LossRulesTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Before = Noon.AddSeconds(-1);
    private static readonly LossResult Loss = new(Noon, Noon.AddMinutes(10));
    private static readonly MemberId Self = new("akka.tcp://webhook@self:1", 1);
    private static readonly MemberId Peer = new("akka.tcp://webhook@peer:1", 1);

    private static readonly ConfirmedHeartbeat Reference =
        new("self", 100, new ServerIdentity("promoted"), new Dictionary<string, long> { ["self"] = 100 });

    private static readonly NodeRepair Finished = new(
        Uid: 1, MemberSince: Before, IsRepairing: false, ForgottenWrite: Before, ForgottenChange: Before,
        new Dictionary<string, DateTimeOffset> { ["akka.tcp://webhook@earlier:1"] = Before });

    private static readonly NodeReport Report =
        new(0, [], [], [], [], [], 0, 0, 0, []) { LastHeartbeat = Reference, Repair = Finished };

    [Fact]
    public void The_list_has_a_loss_that_only_a_peer_has_found_and_names_silent_members()
    {
        var list = LossList.From(new Dictionary<string, NodeReport?>
        {
            ["self"] = Report,
            ["peer"] = Report with { Losses = [Loss] },
            ["silent"] = null,
        });

        Assert.Equal(("incomplete", "silent"), (Assert.Single(list.Losses).Result, Assert.Single(list.Unanswered)));
    }

    [Theory]
    [InlineData("has finished", Missing.Nothing, "", true)]
    [InlineData("joined during the period", Missing.Nothing, "", true)]
    [InlineData("forgot events", Missing.Events, "", true)]
    [InlineData("forgot a change", Missing.Changes, "peer:1", true)]
    [InlineData("saw a member leave", Missing.Changes, "gone:1", true)]
    [InlineData("is repairing", Missing.Changes, "peer:1", false)]
    [InlineData("does not reply", Missing.Changes, "peer:1", false)]
    [InlineData("has restarted", Missing.Changes, "peer:1", false)]
    [InlineData("has no heartbeat", Missing.Changes, "peer:1", false)]
    [InlineData("is on the former primary", Missing.Changes, "peer:1", false)]
    public void A_loss_is_repaired_only_with_proof_from_every_member(string peer, Missing missing, string nodes, bool isFinal)
    {
        var gone = new Dictionary<string, DateTimeOffset> { ["akka.tcp://webhook@gone:1"] = Noon };
        var report = peer switch
        {
            "has finished" => Report,
            "joined during the period" => With(Finished with { MemberSince = Noon.AddMinutes(1) }),
            "forgot events" => With(Finished with { ForgottenWrite = Noon }),
            "forgot a change" => With(Finished with { ForgottenChange = Noon }),
            "saw a member leave" => With(Finished with { FormerMembers = gone }),
            "is repairing" => With(Finished with { IsRepairing = true }),
            "has restarted" => With(Finished with { Uid = 2 }),
            "has no heartbeat" => Report with { LastHeartbeat = null },
            "is on the former primary" => Report with { LastHeartbeat = Reference with { Server = new("former") } },
            _ => null,
        };

        var result = LossRules.Assess(Loss, Reference, [(Self, Report), (Peer, report)]);

        Assert.Equal((missing, nodes, isFinal), (result.Missing, string.Join(' ', result.Nodes), result.IsFinal));
    }

    [Fact]
    public void A_loss_is_incomplete_if_no_running_node_was_a_member_when_it_began()
    {
        var result = LossRules.Assess(Loss, Reference, [(Self, With(Finished with { MemberSince = Noon }))]);
        Assert.Equal((Missing.Changes, LossRules.UnknownNodes), (result.Missing, Assert.Single(result.Nodes)));
    }

    [Fact]
    public void Nodes_agree_on_the_widest_period_of_a_loss_but_keep_an_earlier_loss_apart()
    {
        var peer = Report with { Losses = [new(Noon.AddHours(-2), Noon.AddHours(-1)), new(Before, Loss.Until.AddSeconds(1))] };

        var result = LossRules.Assess(Loss, Reference, [(Self, Report), (Peer, peer)]);

        Assert.Equal((Before, Loss.Until.AddSeconds(1), Missing.Changes), (result.Since, result.Until, result.Missing));
    }

    [Fact]
    public void Times_are_moved_ahead_if_the_databases_clock_is()
    {
        var evidence = new HeartbeatEvidence();
        evidence.Confirmed("self", DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds(), Reference.Server, []);
        Assert.InRange(evidence.ToDatabaseTime(Noon), Noon.AddMinutes(59), Noon.AddMinutes(61));
    }

    private static NodeReport With(NodeRepair repair) => Report with { Repair = repair };
}
