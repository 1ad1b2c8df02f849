using Webhook.Chaos.Faults;

namespace Webhook.Tests.Chaos;

[Trait("Category", "Gate")]
public sealed class FaultFindingTests
{
    private const string Healthy = "healthy-0";
    private const string Slow = "slow-0";
    private const string Failing = "failing-0";

    [Fact]
    public void A_duplicate_is_explained_by_the_fault_near_the_delivery_that_could_not_be_recorded()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(9.9, Healthy, 0).Arrives(35, Healthy, 0)
            .Fault(FaultKind.Kill, 10, 11, healed: 40, [Healthy]);
        Assert.Equal(0, Assert.Single(run.Findings.Duplicates).Fault);
        Assert.Equal((1, 1), (run.Findings.Faults[0].Duplicates, run.Findings.Faults[0].InFlight));
        Assert.Empty(run.Failures());
    }

    [Theory]
    [InlineData(2, Healthy)]
    [InlineData(14, Healthy)]
    [InlineData(9.9, Slow)]
    public void A_duplicate_far_from_a_fault_or_of_another_node_is_not_explained(double first, string affected)
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(first, Healthy, 0).Arrives(35, Healthy, 0)
            .Fault(FaultKind.Kill, 10, 11, healed: 40, [affected]);
        Assert.Null(Assert.Single(run.Findings.Duplicates).Fault);
        Assert.Contains(run.Failures(), b => b.Contains("Unexplained duplicates (1): healthy-0/event-0", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(10.5, "127.0.0.1", Slow, true)]
    [InlineData(10.5, "127.0.0.2", Healthy, false)]
    [InlineData(14, "127.0.0.1", Slow, false)]
    public void A_duplicate_is_attributed_to_the_node_that_POSTed_it_wherever_its_subscription_was_listed(
        double first, string target, string listed, bool explained)
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(first, Healthy, 0).Arrives(35, Healthy, 0)
            .Fault(FaultKind.NoDatabase, 10, 11, healed: 40, [listed]).Targeting(target);
        Assert.Equal(explained, run.Failures().Count == 0);
    }

    [Theory]
    [InlineData(9.9, true)]
    [InlineData(6.6, false)]
    public void A_delivery_seconds_before_a_kill_may_be_repeated_only_if_the_node_stalled_after_it(double nextRequest, bool explained)
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(6.5, Healthy, 0).Arrives(nextRequest, Healthy, 1).Arrives(35, Healthy, 0)
            .Fault(FaultKind.Kill, 10, 11, healed: 40, [Healthy]);
        Assert.Equal(explained, run.Failures().Count == 0);
    }

    [Theory]
    [InlineData(nameof(FaultKind.Cut), 30, 11, 50.5, "127.0.0.2", true)]
    [InlineData(nameof(FaultKind.Cut), 30, 50, 50.5, "127.0.0.2", false)]
    [InlineData(nameof(FaultKind.Cut), 30, 11, 50.5, "127.0.0.1", false)]
    [InlineData(nameof(FaultKind.Cut), 30, 11, 55, "127.0.0.2", false)]
    [InlineData(nameof(FaultKind.Cut), 5, 4, 50.5, "127.0.0.2", false)]
    [InlineData(nameof(FaultKind.Isolate), 30, 11, 50.5, "127.0.0.2", false)]
    public void Another_nodes_delivery_may_be_repeated_only_by_a_request_that_a_cut_delayed(
        string kind, double first, int sent, double repeat, string repeatedBy, bool explained)
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0)
            .Arrives(first, Healthy, 0)
            .Arrives(repeat, Healthy, 0).From(repeatedBy).SentAt(sent)
            .Fault(Enum.Parse<FaultKind>(kind), 10, 50, healed: 60, [Healthy]).Targeting("127.0.0.2");
        Assert.Equal(explained, Assert.Single(run.Findings.Duplicates).Explained);
    }

    [Fact]
    public void A_duplicate_after_a_late_response_needs_no_fault()
    {
        var run = new EvidenceBuilder().Receipt(Slow, 0).Arrives(1, Slow, 0, took: 5.2).Arrives(11, Slow, 0);
        Assert.True(Assert.Single(run.Findings.Duplicates).AfterTimeout);
        Assert.Empty(run.Failures());
    }

    [Theory]
    [InlineData(1, "127.0.0.1", true)]
    [InlineData(15, "127.0.0.1", true)]
    [InlineData(16.5, "127.0.0.1", false)]
    [InlineData(0.5, "127.0.0.1", false)]
    [InlineData(1, "10.0.0.1", false)]
    public void A_duplicate_is_explained_when_the_node_that_delivered_it_exited_soon_afterwards(double exited, string host, bool explained)
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(0.9, Healthy, 0).Arrives(35, Healthy, 0).ExitsUnplanned(exited, host);
        Assert.Equal(explained, Assert.Single(run.Findings.Duplicates).AfterUnplannedExit);
        Assert.Equal(explained, run.Failures().Count == 0);
    }

    [Theory]
    [InlineData(25, Healthy, true)]
    [InlineData(17, Healthy, false)]
    [InlineData(33, Healthy, false)]
    [InlineData(25, Slow, false)]
    public void A_duplicate_is_explained_only_by_a_restart_of_its_own_shard_around_the_first_delivery(
        double restarted, string subscription, bool explained)
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(20, Healthy, 0).Arrives(35, Healthy, 0)
            .RestartsShardOf(subscription, restarted);
        Assert.Equal(explained, run.Failures().Count == 0);
    }

    [Theory]
    [InlineData(35, true)]
    [InlineData(65, false)]
    public void An_overlapping_fault_explains_duplicates_until_the_cluster_has_healed(double first, bool explained)
    {
        var run = new EvidenceBuilder().Arrives(first, Healthy, 0).Arrives(70, Healthy, 0).Fault(FaultKind.TwoNodes, 10, 12, healed: 60, [Healthy]);
        Assert.Equal(explained, Assert.Single(run.Findings.Duplicates).Explained);
    }

    [Fact]
    public void More_duplicates_than_events_in_flight_fail_the_run()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(9.9, Healthy, 0).Arrives(10.5, Healthy, 0).Arrives(30, Healthy, 0)
            .Fault(FaultKind.Kill, 10, 11, healed: 40, [Healthy]);
        Assert.Contains(run.Failures(), b => b.Contains("2 duplicates", StringComparison.Ordinal));
    }

    [Fact]
    public void Delivery_has_resumed_once_every_affected_subscription_with_a_reliable_endpoint_has_delivered()
    {
        var run = new EvidenceBuilder()
            .Fault(FaultKind.Kill, 10, 11, healed: 40, [Healthy, Slow, Failing])
            // Sent by the dying process.
            .Arrives(10.1, Healthy, 0)
            .Arrives(32, Healthy, 1).Arrives(33, Healthy, 2)
            .Arrives(38, Slow, 0)
            .Arrives(60, Failing, 0);
        Assert.Equal(TimeSpan.FromSeconds(28), run.Findings.Faults[0].Resumed);
    }

    [Fact]
    public void Kill_limits_apply_to_the_median_and_the_worst_time()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(0, Healthy, 0)
            .Fault(FaultKind.Kill, 100, 101, healed: 140, [Healthy]).Arrives(120, Healthy, 1)
            .Fault(FaultKind.KillOldest, 200, 201, healed: 240, [Healthy]).Arrives(246, Healthy, 2);
        Assert.Empty(run.Failures(new() { KillMedian = TimeSpan.FromSeconds(30), KillWorst = TimeSpan.FromSeconds(46) }));
        Assert.Single(run.Failures(new() { KillWorst = TimeSpan.FromSeconds(45) }));
        Assert.Single(run.Failures(new() { KillMedian = TimeSpan.FromSeconds(19) }));
    }

    [Fact]
    public void A_freeze_without_a_newer_snapshot_fails_a_scenario_that_needs_it()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(0, Healthy, 0)
            .Fault(FaultKind.Freeze, 10, 100, healed: 110, [Healthy], newerSnapshots: 1)
            .Fault(FaultKind.Freeze, 210, 300, healed: 310, [Healthy]);
        Assert.Empty(run.Failures());
        Assert.Single(run.Failures(new() { MinNewerSnapshots = 1 }));
    }

    [Fact]
    public void Limits_for_SIGTERM_the_database_and_duplicates_are_checked()
    {
        var run = new EvidenceBuilder().Receipt(Healthy, 0).Arrives(9.9, Healthy, 0).Arrives(16, Healthy, 0)
            .Fault(FaultKind.Terminate, 10, 15, healed: 20, [Healthy])
            .Fault(FaultKind.Database, 100, 160, healed: 206, [Healthy]);
        Assert.Empty(run.Failures());
        Assert.Single(run.Failures(new() { TerminateWorst = TimeSpan.FromSeconds(5) }));
        Assert.Single(run.Failures(new() { DatabaseWorst = TimeSpan.FromSeconds(45) }));
        Assert.Single(run.Failures(new() { MaxDuplicates = 0 }));
    }
}
