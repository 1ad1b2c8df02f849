using Webhook.Chaos.Faults;

namespace Webhook.Tests.Chaos;

[Trait("Category", "Gate")]
public sealed class OwnershipTests
{
    private const string Healthy = "healthy-0";
    private const string First = "127.0.0.1";
    private const string Second = "127.0.0.2";

    [Theory]
    [InlineData(nameof(FaultKind.Cut), First)]
    [InlineData(nameof(FaultKind.Cut), Second)]
    [InlineData(nameof(FaultKind.Isolate), First)]
    public void Partition_does_not_excuse_two_owners(string kind, string target) =>
        AssertTwoOwners(BothNodesPost().Fault(Enum.Parse<FaultKind>(kind), 10, 50, healed: 60, [Healthy]).Targeting(target));

    [Fact]
    public void Database_failover_does_not_excuse_two_owners() =>
        AssertTwoOwners(BothNodesPost().Fault(FaultKind.AsyncFailover, 10, 30, healed: 60, [Healthy], lostRecords: 1));

    [Fact]
    public void Shard_restart_does_not_excuse_two_owners() => AssertTwoOwners(BothNodesPost().RestartsShardOf(Healthy, 25));

    [Fact]
    public void Unplanned_exit_does_not_excuse_two_owners() => AssertTwoOwners(BothNodesPost().ExitsUnplanned(30, First));

    [Theory]
    [InlineData(1.5)]
    [InlineData(5)]
    public void Two_owners_are_noticed_if_requests_are_seconds_apart(double interval)
    {
        var run = new EvidenceBuilder();
        for (var i = 0; i < 3; i++)
        {
            run.Arrives(20 + (i * interval), Healthy, 0, status: 500).From(First);
            run.Arrives(21 + (i * interval), Healthy, 0, status: 500).From(Second);
        }

        AssertTwoOwners(run);
    }

    [Fact]
    public void Shard_that_moves_back_and_forth_with_each_restart_has_one_owner()
    {
        var run = new EvidenceBuilder();
        for (var second = 0; second < 60; second++)
        {
            run.Arrives(second, Healthy, second).From(second % 16 < 8 ? First : Second);
        }

        Assert.Empty(run.Findings.TwoOwners);
    }

    [Fact]
    public void Hand_off_within_a_second_is_no_overlap()
    {
        var run = new EvidenceBuilder();
        for (var i = 0; i < 60; i++)
        {
            run.Receipt(Healthy, i).Arrives(20 + (i * 0.1), Healthy, i).From(i < 35 ? First : Second);
        }

        Assert.Empty(run.Failures());
    }

    [Fact]
    public void Requests_that_a_cut_delayed_are_no_overlap()
    {
        var run = new EvidenceBuilder();
        for (var i = 0; i < 5; i++)
        {
            run.Arrives(50 + i, Healthy, i).From(First).SentAt(10 + i);
            run.Arrives(50 + i, Healthy, 100 + i).From(Second);
        }

        Assert.Empty(run.Findings.TwoOwners);
    }

    /// <summary>From second 20 to second 26, both nodes POST the same 60 events.</summary>
    private static EvidenceBuilder BothNodesPost()
    {
        var run = new EvidenceBuilder();
        for (var i = 0; i < 60; i++)
        {
            var at = 20 + (i * 0.1);
            run.Receipt(Healthy, i);
            run.Arrives(at, Healthy, i).From(First);
            run.Arrives(at + 0.05, Healthy, i).From(Second);
        }

        return run;
    }

    private static void AssertTwoOwners(EvidenceBuilder run)
    {
        var failure = Assert.Single(run.Failures(), text => text.Contains("two owners", StringComparison.Ordinal));
        Assert.All([Healthy, First, Second], name => Assert.Contains(name, failure, StringComparison.Ordinal));
    }
}
