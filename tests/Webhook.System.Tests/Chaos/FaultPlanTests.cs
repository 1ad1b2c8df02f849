using Webhook.Chaos.Faults;

namespace Webhook.Tests.Chaos;

public sealed class FaultPlanTests
{
    private static readonly FaultKind[] Kinds = Enum.GetValues<FaultKind>();
    private static readonly TimeSpan[] Lengths = [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(25)];

    [Fact]
    public void The_same_seed_gives_the_same_faults_and_another_seed_others()
    {
        var plan = Plan(1, Kinds).Take(60).ToList();
        Assert.Equal(plan, Plan(1, Kinds).Take(60));
        Assert.NotEqual(plan, Plan(2, Kinds).Take(60));
    }

    [Fact]
    public void Every_round_contains_every_kind_and_every_length_of_each_database_fault()
    {
        var size = Kinds.Length + (2 * FaultKinds.Database.Count);
        Assert.All(Plan(7, Kinds).Take(10 * size).Chunk(size), round =>
        {
            Assert.Equal(Kinds, round.Select(f => f.Kind).Distinct().Order());
            Assert.All(FaultKinds.Database, kind => Assert.Equal(Lengths, round.Where(f => f.Kind == kind).Select(f => f.Duration).Order()));
        });
    }

    [Fact]
    public void A_node_is_frozen_or_cut_off_for_longer_than_it_takes_to_be_downed() =>
        Assert.All(
            Plan(3, [FaultKind.Freeze, FaultKind.Cut, FaultKind.Isolate]).Take(100),
            fault => Assert.InRange(fault.Duration, TimeSpan.FromSeconds(35), TimeSpan.FromSeconds(45)));

    [Fact]
    public void A_killed_majority_stays_down_until_the_resolver_would_have_downed_the_survivor() =>
        Assert.All(Plan(3, [FaultKind.KillMajority]).Take(10), fault => Assert.True(fault.Duration > TimeSpan.FromSeconds(30)));

    [Fact]
    public void A_killed_node_restarts_immediately_or_only_after_the_others_have_taken_over() =>
        Assert.Equal(
            [TimeSpan.Zero, TimeSpan.FromSeconds(40)],
            Plan(3, [FaultKind.Kill]).Take(100).Select(f => f.Duration).Distinct().Order());

    [Fact]
    public void A_node_fault_overlaps_with_every_database_fault_except_a_returning_or_silent_primary()
    {
        var steps = Plan(3, [FaultKind.NodeAndDatabase]).Take(100).Select(f => f.Steps()).ToList();
        Assert.All(steps, s => Assert.Contains(s[0].Kind, FaultKinds.Node));
        Assert.Equal(FaultKinds.Database.Except([FaultKind.OldPrimaryReturns, FaultKind.SilentPrimary]), steps.Select(s => s[1].Kind).Distinct().Order());
        Assert.All(steps.Where(s => s[0].Duration > TimeSpan.Zero), s => Assert.True(s[1].Pause < s[0].Duration));
    }

    [Fact]
    public void A_node_fault_can_also_begin_during_a_database_fault() => Assert.All(
        Plan(3, [FaultKind.DatabaseAndNode]).Take(100).Select(f => f.Steps()),
        steps =>
        {
            Assert.Contains(steps[0].Kind, FaultKinds.Database);
            Assert.Contains(steps[1].Kind, FaultKinds.Node);
            var outageStart = steps[0].Kind == FaultKind.AsyncFailover ? DatabaseFault.Lag : TimeSpan.Zero;
            Assert.InRange(steps[1].Pause - outageStart, steps[0].Duration / 2, steps[0].Duration);
        });

    [Fact]
    public void Overlapping_faults_use_a_partition_only_if_it_is_selected()
    {
        Assert.Equal([FaultKind.Isolate], Partitions(FaultKind.TwoNodes, FaultKind.Isolate));
        Assert.Empty(Partitions(FaultKind.TwoNodes));

        static IEnumerable<FaultKind> Partitions(params FaultKind[] kinds) => Plan(3, kinds).Take(100)
            .Where(f => f.Overlap is not null).SelectMany(f => f.Steps()).Select(s => s.Kind).Where(FaultKinds.NeedsNetwork).Distinct();
    }

    [Fact]
    public void All_nodes_are_killed_when_the_primary_crashes()
    {
        var steps = Plan(3, [FaultKind.AsyncFailoverAndKillAll]).First().Steps();
        Assert.Equal([FaultKind.AsyncFailover, FaultKind.KillAll], steps.Select(s => s.Kind));
        Assert.Equal(DatabaseFault.Lag, steps[1].Pause);
    }

    [Fact]
    public void Without_a_kind_there_is_no_fault() => Assert.Empty(Plan(1, []));

    [Fact]
    public void Kill_times_kill_the_oldest_every_second_time() =>
        Assert.Equal(
            [FaultKind.Kill, FaultKind.KillOldest, FaultKind.Kill, FaultKind.KillOldest],
            FaultPlan.Kills(1, 4).Select(f => f.Kind));

    [Fact]
    public void A_rolling_restart_takes_every_node_once() =>
        Assert.Equal([0, 1, 2], FaultPlan.RollingRestart(3).Select(f => f.Pick));

    private static IEnumerable<PlannedFault> Plan(int seed, FaultKind[] kinds) => FaultPlan.Random(seed, kinds, Lengths);
}
