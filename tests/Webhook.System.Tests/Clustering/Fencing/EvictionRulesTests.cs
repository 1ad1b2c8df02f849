using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class EvictionRulesTests
{
    private const int Cases = 300;

    private static readonly Dictionary<string, Action<SimulatedCluster, Random>> Scenarios = new()
    {
        [nameof(No_node_downs_itself_with_a_record_that_the_live_primary_lacks)] = FailOver,
        [nameof(Any_one_node_takes_over_from_dead_nodes)] = KillAllButSome,
        [nameof(Outages_slow_databases_short_pauses_and_partitions_evict_nobody)] = InjectHarmlessFault,
        [nameof(Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node)] = InjectAnyFaults,
        [nameof(Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits)] = StallDuringEviction,
        [nameof(Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost)] = LoseDatabase,
    };

    [Fact]
    [Trait("Category", "Gate")]
    public void Any_one_node_takes_over_from_dead_nodes() =>
        AssertNoViolation(nameof(Any_one_node_takes_over_from_dead_nodes));

    [Fact]
    [Trait("Category", "Gate")]
    public void Outages_slow_databases_short_pauses_and_partitions_evict_nobody() =>
        AssertNoViolation(nameof(Outages_slow_databases_short_pauses_and_partitions_evict_nobody));

    [Fact]
    [Trait("Category", "Gate")]
    public void Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node() =>
        AssertNoViolation(nameof(Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node));

    [Fact]
    [Trait("Category", "Gate")]
    public void Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits() =>
        AssertNoViolation(nameof(Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits));

    [Fact]
    [Trait("Category", "Gate")]
    public void Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost() =>
        AssertNoViolation(nameof(Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost));

    [Fact]
    [Trait("Category", "Gate")]
    public void Time_without_own_heartbeats_does_not_count_against_a_member()
    {
        var clock = new FakeTimeProvider();
        var tracker = new PeerTracker(clock);
        tracker.Add(new MemberId("peer", 1));
        foreach (var seconds in new[] { 0, 1, 1, 60, 1 })
        {
            clock.Advance(TimeSpan.FromSeconds(seconds));
            tracker.Observe([]);
        }

        Assert.Single(tracker.FindMarks(silence => silence.HeartbeatUnchangedFor == TimeSpan.FromSeconds(3)));
        Assert.Equal(TimeSpan.FromSeconds(1), tracker.CommittedFor);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void No_node_downs_itself_with_a_record_that_the_live_primary_lacks() =>
        AssertNoViolation(nameof(No_node_downs_itself_with_a_record_that_the_live_primary_lacks));

    [Theory]
    [InlineData("server", "own", 100, true)]
    [InlineData("server", "own", 101, true)]
    [InlineData("server", "own", 99, false)]
    [InlineData("server", "predecessor", 100, false)]
    [InlineData("restarted", "own", 100, false)]
    [Trait("Category", "Gate")]
    public void Proof_is_the_last_heartbeat_or_a_later_one_on_the_same_server(string server, string process, long at, bool proves)
    {
        var own = new ConfirmedHeartbeat("own", 100, new("server"), new Dictionary<string, long>());
        var peer = new ConfirmedHeartbeat("peer", 200, new(server), new Dictionary<string, long> { [process] = at });
        Assert.Equal(proves, peer.HasSeen(own));
    }

    [Theory]
    [InlineData(nameof(Silence.HeartbeatUnchangedFor))]
    [InlineData(nameof(Silence.UnreachableFor))]
    [InlineData(nameof(MarkCheck.IsSelfMarked))]
    [InlineData(nameof(MarkCheck.IsSelfDown))]
    [InlineData(nameof(MarkCheck.HasSuspectRenewed))]
    public void Simulation_fails_without_any_one_clause_of_an_eviction(string clause) => Assert.Contains(
        [
            nameof(Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node),
            nameof(Outages_slow_databases_short_pauses_and_partitions_evict_nobody),
        ],
        scenario => FindViolation(scenario, clause) is not null);

    [Theory]
    [InlineData(nameof(Outage.FailingFor))]
    [InlineData(nameof(Outage.PeerCommittedFor))]
    [InlineData(nameof(Outage.RefusesOlderTimeline))]
    [Trait("Category", "Gate")]
    public void Simulation_fails_without_any_one_clause_of_leaving(string clause) => Assert.NotNull(
        FindViolation(nameof(Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost), clause));

    [Theory]
    [InlineData(nameof(Outage.IsRepairing))]
    [InlineData(nameof(Outage.LacksProof))]
    [Trait("Category", "Gate")]
    public void Simulation_loses_a_record_without_the_proof_or_the_repair(string clause) => Assert.Contains(
        "primary lacks", FindViolation(nameof(No_node_downs_itself_with_a_record_that_the_live_primary_lacks), clause),
        StringComparison.Ordinal);

    private static void AssertNoViolation(string scenario)
    {
        var violation = FindViolation(scenario);
        Assert.True(violation is null, violation);
    }

    private static string? FindViolation(string scenario, string? withoutClause = null) => Enumerable.Range(0, Cases)
        .Select(caseNumber =>
        {
            var random = Generators.CreateRandom(caseNumber);
            var cluster = new SimulatedCluster(
                random, Math.Max(2, random.Next(6)), silence => Disable(silence, withoutClause), check => Disable(check, withoutClause),
                outage => Disable(outage, withoutClause));
            cluster.Run(Between(random, 2, 12));
            Scenarios[scenario](cluster, random);
            return cluster.Violation is { } violation ? $"{Generators.DescribeCase(caseNumber)}: {violation}" : null;
        })
        .FirstOrDefault(violation => violation is not null);

    /// <summary>Nodes crash, freeze or lose their whole network. At least one is unharmed.</summary>
    private static void KillAllButSome(SimulatedCluster cluster, Random random)
    {
        var victims = cluster.Nodes.OrderBy(_ => random.Next()).Take(random.Next(1, cluster.Nodes.Count)).ToList();
        foreach (var victim in victims)
        {
            switch (random.Next(3))
            {
                case 0:
                    victim.HasExited = true;
                    break;
                case 1:
                    victim.PausedUntil = cluster.Now + 30;
                    break;
                default:
                    (victim.Side, victim.HasDatabase) = (1, false);
                    break;
            }
        }

        var survivors = cluster.Nodes.Except(victims).ToList();
        cluster.Run(15);
        cluster.Require(survivors.TrueForAll(node => node.Downed.SetEquals(victims)), "Dead nodes are downed before the resolver decides");
        cluster.Run(Between(random, 0, 15));
        Heal(cluster);
        cluster.Run(20);
        cluster.Require(cluster.Nodes.All(node => node.HasExited == victims.Contains(node)), "Evicted nodes exit, and no others");
    }

    /// <summary>Only the last node survives, which the resolver would down.</summary>
    private static void StallDuringEviction(SimulatedCluster cluster, Random random)
    {
        cluster.Nodes.SkipLast(1).ToList().ForEach(node => node.HasExited = true);
        cluster.MarkDelay = Between(random, 0, 4) / cluster.Nodes.Count;
        cluster.Run(Between(random, 0, 13));
        cluster.StalledUntil = cluster.Now + Between(random, 4, 8);
        cluster.Run(40);
        cluster.Require(!cluster.Nodes[^1].HasExited && cluster.Nodes[^1].Gate.IsOpen, "The survivor keeps working");
    }

    private static void LoseDatabase(SimulatedCluster cluster, Random random)
    {
        var (node, peer) = (cluster.Nodes[0], cluster.Nodes[1]);
        node.HasTraffic = random.Next(4) > 0;
        if (random.Next(2) == 0)
        {
            // A loss that the node has already repaired is no reason to stay.
            Promote(cluster, lag: 2, cluster.Nodes);
            cluster.Run(SimulatedCluster.MaxRepairTime + 2);
        }

        cluster.Run(Between(random, 1, 30));
        node.HasDatabase = false;
        var fault = random.Next(5);
        switch (fault)
        {
            case 0:
                node.RefusesOlderTimeline = true;
                break;
            case 1 when random.Next(2) == 0:
                cluster.Nodes.ToList().ForEach(other => other.GivesProof = false);
                break;
            case 1:
                Promote(cluster, lag: 0, cluster.Nodes);
                break;
            case 2:
                // After a long outage for all, this node is the last to reconnect.
                SetDatabase(cluster, false);
                cluster.Run(Between(random, 30, 90));
                cluster.Nodes.Skip(1).ToList().ForEach(other => other.HasDatabase = true);
                cluster.Run(Between(random, 0, 25));
                Heal(cluster);
                break;
            case 3:
                cluster.Run(Between(random, 10, 25));
                Heal(cluster);
                break;
        }

        cluster.Run(40);
        var mustLeave = fault == 4 || (fault == 1 && !node.HasTraffic);
        cluster.Require(cluster.Nodes.All(n => n.HasExited == (mustLeave && n == node)), mustLeave ? "Only that node leaves" : "All nodes stay");
    }

    /// <summary>A lagging standby takes over, the old primary returns, and the first node finally loses both.</summary>
    private static void FailOver(SimulatedCluster cluster, Random random)
    {
        var (node, former) = (cluster.Nodes[0], cluster.Primary);
        node.HasTraffic = true;
        // With a lag of under a second, the standby can have the last heartbeat and still lack records.
        Promote(cluster, lag: Between(random, 0, random.Next(2) == 0 ? 1 : 8), cluster.Nodes.Skip(random.Next(2)));
        var returned = random.Next(2) == 0 ? former : former.Copy("restarted");
        var hasStrayPeer = cluster.Nodes.Count > 2 && random.Next(3) == 0;
        if (hasStrayPeer)
        {
            cluster.Nodes[2].SelectHost(returned);
        }

        for (var moves = random.Next(4); moves > 0; moves--)
        {
            cluster.Run(Between(random, 0, 8));
            node.SelectHost(random.Next(2) == 0 ? returned : cluster.Primary);
        }

        cluster.Run(Between(random, 0, random.Next(2) == 0 ? 1 : 8));
        node.HasDatabase = false;
        if (random.Next(2) == 0)
        {
            cluster.Run(Between(random, 0, 10));
            cluster.Nodes.Skip(1).ToList().ForEach(cluster.StartProcess);
        }

        cluster.Run(35);
    }

    private static void Promote(SimulatedCluster cluster, double lag, IEnumerable<SimulatedCluster.Node> followers)
    {
        var standby = cluster.Primary.Copy($"standby at {cluster.Now}");
        cluster.Run(lag);
        cluster.Primary = standby;
        followers.ToList().ForEach(node => node.Server = standby);
    }

    private static void InjectHarmlessFault(SimulatedCluster cluster, Random random)
    {
        var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        var fault = random.Next(6);
        switch (fault)
        {
            case 0:
                node.PausedUntil = cluster.Now + Between(random, 4, 8);
                break;
            case 1:
                node.HasDatabase = false;
                break;
            case 2:
                cluster.Latency = Between(random, 2, 15);
                break;
            case 3:
                SetDatabase(cluster, false);
                break;
            case 4:
                node.Side = 1;
                break;
            default:
                // The database returns while the partition lasts, and one side reconnects first.
                node.Side = 1;
                SetDatabase(cluster, false);
                cluster.Run(Between(random, 6, 16));
                SetDatabase(cluster, true);
                break;
        }

        // A node that is without the database for 30 s leaves.
        cluster.Run(Between(random, 5, fault == 1 ? 25 : 40));
        Heal(cluster);
        cluster.Run(15);
        cluster.Require(!cluster.Nodes.Any(n => n.WasEvicted), "Nobody is evicted");
        cluster.Require(fault > 3 || cluster.Nodes.All(n => !n.HasExited && n.Gate.IsOpen), "Without a partition, all nodes keep working");
    }

    private static void InjectAnyFaults(SimulatedCluster cluster, Random random)
    {
        cluster.Latency = random.Next(4);
        // With fast marks, a heartbeat too rarely commits between the decision to evict and its mark.
        cluster.MarkDelay = Between(random, 0, 4);
        for (var i = 0; i < 5; i++)
        {
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            var other = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            switch (random.Next(9))
            {
                case 0:
                    node.HasExited = true;
                    break;
                case 1:
                    node.PausedUntil = cluster.Now + Between(random, 4, 14);
                    break;
                case 2:
                    node.Side = 1;
                    break;
                case 3:
                    SetDatabase(cluster, false);
                    break;
                case 4:
                    // Operators on both sides of a partition down the other side.
                    node.Side = 1;
                    cluster.Down(node, other);
                    cluster.Down(other, node);
                    break;
                case 5 or 6:
                    // The node regains the database around the time of its eviction.
                    (node.Side, node.HasDatabase) = (1, false);
                    cluster.Run(Between(random, 9, 15));
                    node.HasDatabase = true;
                    break;
                case 7:
                    // The only node that could evict the other is shutting down.
                    (node.Side, node.HasDatabase) = (1, false);
                    cluster.Run(Between(random, 8, 12));
                    cluster.Down(other, other);
                    break;
                default:
                    Heal(cluster);
                    break;
            }

            cluster.Run(Between(random, 0, 10));
        }
    }

    private static void SetDatabase(SimulatedCluster cluster, bool isAvailable) =>
        cluster.Nodes.ToList().ForEach(node => node.HasDatabase = isAvailable);

    private static void Heal(SimulatedCluster cluster)
    {
        cluster.Latency = 0;
        cluster.Nodes.ToList().ForEach(node => (node.Side, node.HasDatabase) = (0, true));
    }

    private static double Between(Random random, double min, double max) => min + ((max - min) * random.NextDouble());

    /// <summary>Reports the value for which the clause always holds, which is the same as removing the clause.</summary>
    private static Silence Disable(Silence silence, string? clause) => clause switch
    {
        nameof(Silence.HeartbeatUnchangedFor) => silence with { HeartbeatUnchangedFor = TimeSpan.MaxValue },
        nameof(Silence.UnreachableFor) => silence with { UnreachableFor = TimeSpan.MaxValue },
        _ => silence,
    };

    private static Outage Disable(Outage outage, string? clause) => clause switch
    {
        nameof(Outage.FailingFor) => outage with { FailingFor = TimeSpan.MaxValue },
        nameof(Outage.PeerCommittedFor) => outage with { PeerCommittedFor = TimeSpan.MaxValue },
        nameof(Outage.RefusesOlderTimeline) => outage with { RefusesOlderTimeline = false },
        nameof(Outage.IsRepairing) => outage with { IsRepairing = false },
        nameof(Outage.LacksProof) => outage with { LacksProof = false },
        _ => outage,
    };

    private static MarkCheck Disable(MarkCheck check, string? clause) => clause switch
    {
        nameof(MarkCheck.IsSelfMarked) => check with { IsSelfMarked = false },
        nameof(MarkCheck.IsSelfDown) => check with { IsSelfDown = false },
        nameof(MarkCheck.HasSuspectRenewed) => check with { HasSuspectRenewed = false },
        _ => check,
    };
}
