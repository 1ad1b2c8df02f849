using Webhook.Chaos.Faults;
using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

public sealed class AsyncFailoverFindingTests
{
    private const string Healthy = "healthy-0";

    [Fact]
    public void Event_that_only_a_resend_saved_is_recovered_and_exempt_from_order()
    {
        var run = Overtaken("Accepted");
        Assert.Equal(1, run.Findings.Recovered);
        Assert.Empty(run.Failures());
    }

    [Theory]
    [InlineData("down-1", 5, 0)]
    [InlineData("down-2", 5, 1)]
    [InlineData("down-1", 1, 1)]
    public void Only_lost_events_that_a_node_resent_from_memory_may_follow_newer_ones(string resent, double acceptedAt, int outOfOrder)
    {
        var run = new EvidenceBuilder { ResentFromMemory = [resent] }
            .Fault(FaultKind.AsyncFailover, 2, 10, 12, ["down-1"], lostRecords: 1).StandbyGap(2, 8)
            .Sent(acceptedAt, acceptedAt, "down-1", 0).Sent(20, 20, "down-1", 1).Arrives(21, "down-1", 1).Arrives(25, "down-1", 0);
        Assert.Equal(outOfOrder, run.Findings.OutOfOrder.Count);
    }

    [Fact]
    public void Resent_event_that_the_cluster_still_had_must_keep_its_order()
    {
        var findings = Overtaken("Duplicate").Findings;
        Assert.Equal(0, findings.Recovered);
        Assert.Equal([new EventKey(Healthy, "event-0")], findings.OutOfOrder);
    }

    [Fact]
    public void Resending_does_not_excuse_a_lost_event() =>
        Assert.Single(Failover().Receipt(Healthy, 0).Resent(61, Healthy, 0, "Accepted").Findings.Lost);

    [Fact]
    public void Every_delivery_during_the_lag_may_be_repeated()
    {
        var run = Failover();
        for (var i = 0; i < 100; i++)
        {
            run.Receipt(Healthy, i).Arrives(11 + (i / 20.0), Healthy, i).Resent(61, Healthy, i, "Accepted").Arrives(62 + i, Healthy, i);
        }

        Assert.Equal((100, 0), (run.Findings.Duplicates.Count, run.Findings.Recovered));
        Assert.Empty(run.Failures());
    }

    [Fact]
    public void Delivery_from_before_the_lag_may_not_be_repeated() =>
        Assert.False(Assert.Single(Failover().Arrives(2, Healthy, 0).Arrives(62, Healthy, 0).Findings.Duplicates).Explained);

    [Fact]
    public void Failover_that_lost_no_records_fails_the_run() =>
        Assert.Contains("no records", Assert.Single(Failover(lostRecords: 0).Receipt(Healthy, 0).Arrives(1, Healthy, 0).Failures()), StringComparison.Ordinal);

    private static EvidenceBuilder Failover(long lostRecords = 50) =>
        new EvidenceBuilder().Fault(FaultKind.AsyncFailoverAndKillAll, 10, 23, healed: 60, [Healthy], lostRecords: lostRecords);

    private static EvidenceBuilder Overtaken(string receipt) =>
        Failover().Receipt(Healthy, 0).Receipt(Healthy, 1).Arrives(55, Healthy, 1).Resent(61, Healthy, 0, receipt).Arrives(62, Healthy, 0);
}
