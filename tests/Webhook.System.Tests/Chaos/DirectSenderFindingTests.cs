using Webhook.Chaos.Commands;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

public sealed class DirectSenderFindingTests
{
    private const string Down = "down-0";
    private const string OnRunningNode = "down-1";
    private const string Healthy = "healthy-0";

    [Theory]
    [InlineData(12, 12.1)]
    [InlineData(9.9, 10.2)]
    [InlineData(15.9, 18)]
    public void Event_accepted_during_the_lag_may_be_lost_if_its_node_stopped(double sent, double received)
    {
        var run = AsyncFailover().Sent(sent, received, Down, 0);
        Assert.Equal([new EventKey(Down, "event-0")], run.Findings.LostWithNode);
        Assert.Empty(run.Failures());
    }

    [Theory]
    [InlineData(OnRunningNode, 12, 12.1, "Accepted")]
    [InlineData(Down, 9, 9.1, "Accepted")]
    [InlineData(Down, 17, 18, "Accepted")]
    [InlineData(Down, 15.9, 30, "Duplicate")]
    public void Event_must_survive_if_its_node_kept_running_or_its_receipt_is_outside_the_lag(string subscription, double sent, double received, string receipt)
    {
        var run = AsyncFailover().Sent(sent, received, subscription, 0, receipt);
        Assert.Empty(run.Findings.LostWithNode);
        Assert.Contains("Lost events", Assert.Single(run.Failures()), StringComparison.Ordinal);
    }

    [Fact]
    public void Stopped_node_does_not_excuse_the_loss_of_an_outbox_event() =>
        Assert.Single(AsyncFailover().StandbyGap(10.1, 16, Healthy).Sent(12, 12.1, Healthy, 0).Findings.Lost);

    [Fact]
    public void Stopped_node_does_not_excuse_a_loss_with_a_synchronous_standby() =>
        Assert.Single(StandbyDownFirst().Sent(9.9, 10.2, Down, 0).Findings.Lost);

    [Theory]
    [InlineData(11, 30, 1)]
    [InlineData(11, 45, 0)]
    [InlineData(9.9, 10.2, 0)]
    public void Receipt_without_the_synchronous_standby_fails_the_run_even_if_the_event_arrives(double sent, double received, int failures)
    {
        var run = StandbyDownFirst().Sent(sent, received, Down, 0, "Duplicate").Arrives(50, Down, 0);
        Assert.Equal((failures, failures), (run.Findings.AcceptedWithoutStandby.Count, run.Failures().Count));
    }

    [Fact]
    public void Each_down_subscription_shares_its_shard_with_a_quiet_subscription_and_with_idle_neighbours()
    {
        Assert.All(DirectSubscriptions.Down, down =>
        {
            var neighbours = DirectSubscriptions.InShardsOf([down]);
            Assert.Single(neighbours.Intersect(DirectSubscriptions.Quiet));
            Assert.Equal(DirectSubscriptions.IdlePerShard, neighbours.Intersect(DirectSubscriptions.Idle).Count());
        });
        Assert.True(DirectSender.Every * DirectSubscriptions.IdlePerShard > 2 * ChaosSettings.PassivateAfter);
    }

    [Fact]
    public void Only_the_shards_of_a_stopped_node_are_unrepairable()
    {
        var (first, second) = (DirectSubscriptions.Down[0], DirectSubscriptions.Down[1]);
        var lag = new LagTraffic([], [KeyValuePair.Create(first, "a:1"), KeyValuePair.Create(second, "b:1")]);
        Assert.Equal([first], lag.SubscriptionsOn(["a:1"]).Intersect(DirectSubscriptions.Down));
        Assert.Empty(lag.SubscriptionsOn([]));
    }

    private static EvidenceBuilder AsyncFailover() =>
        new EvidenceBuilder().Fault(FaultKind.DatabaseAndNode, 10, 24, healed: 60, [Down, OnRunningNode], lostRecords: 50).StandbyGap(10.1, 16, Down);

    private static EvidenceBuilder StandbyDownFirst() =>
        new EvidenceBuilder().Fault(FaultKind.StandbyDownFirst, 10, 43, healed: 44, [Down]).StandbyGap(10.1, 35, Down);
}
