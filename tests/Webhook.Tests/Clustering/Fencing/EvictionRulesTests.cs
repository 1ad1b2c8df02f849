using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class EvictionRulesTests
{
    private const int Seeds = 300;

    private static readonly Dictionary<string, Action<SimulatedCluster, Random>> Scenarios = new()
    {
        [nameof(Any_one_node_takes_over_from_dead_nodes)] = KillAllButSome,
        [nameof(Outages_slow_databases_short_pauses_and_partitions_evict_nobody)] = InjectHarmlessFault,
        [nameof(Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node)] = InjectAnyFaults,
        [nameof(Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits)] = StallDuringEviction,
        [nameof(Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost)] = LoseDatabase,
    };

    [Fact]
    public void Any_one_node_takes_over_from_dead_nodes() => Assert.Null(FindViolation(nameof(Any_one_node_takes_over_from_dead_nodes)));

    [Fact]
    public void Outages_slow_databases_short_pauses_and_partitions_evict_nobody() =>
        Assert.Null(FindViolation(nameof(Outages_slow_databases_short_pauses_and_partitions_evict_nobody)));

    [Fact]
    public void Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node() =>
        Assert.Null(FindViolation(nameof(Whatever_fails_an_evicted_node_starts_no_write_and_marks_leave_a_node)));

    [Fact]
    public void Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits() =>
        Assert.Null(FindViolation(nameof(Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits)));

    [Fact]
    public void Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost() =>
        Assert.Null(FindViolation(nameof(Node_without_a_database_leaves_only_if_a_peer_can_take_over_and_nothing_is_lost)));

    [Fact]
    public void Time_without_own_heartbeats_does_not_count_against_a_member()
    {
        var clock = new FakeTimeProvider();
        var tracker = new PeerTracker(clock);
        tracker.Add(new MemberId("peer", 1), isOlder: false);
        foreach (var seconds in new[] { 0, 1, 1, 60, 1 })
        {
            clock.Advance(TimeSpan.FromSeconds(seconds));
            tracker.Observe([]);
        }

        Assert.Single(tracker.FindMarks(silence => silence.HeartbeatUnchangedFor == TimeSpan.FromSeconds(3)));
        Assert.Equal(TimeSpan.FromSeconds(1), tracker.CommittedFor);
    }

    [Fact]
    public void Loss_that_an_older_peer_reports_counts_as_recent()
    {
        var older = new NodeReport(0, [], [], [], [], [], 0, 0, 0, []) { RecordsLostSince = DateTimeOffset.UnixEpoch };
        Assert.True(Outage.From(TimeSpan.FromMinutes(1), refusesOlderTimeline: false, [older]).HasPeerFoundLoss);
    }

    [Theory]
    [InlineData(nameof(Silence.HeartbeatUnchangedFor))]
    [InlineData(nameof(Silence.UnreachableFor))]
    [InlineData(nameof(Silence.HasOlderMember))]
    [InlineData(nameof(MarkCheck.IsSelfMarked))]
    [InlineData(nameof(MarkCheck.IsSelfDown))]
    [InlineData(nameof(MarkCheck.HasSuspectRenewed))]
    [InlineData(nameof(Outage.FailingFor))]
    [InlineData(nameof(Outage.PeerCommittedFor))]
    [InlineData(nameof(Outage.RefusesOlderTimeline))]
    [InlineData(nameof(Outage.HasPeerFoundLoss))]
    public void Simulation_fails_without_any_one_clause(string clause) =>
        Assert.Contains(Scenarios.Keys.Reverse(), scenario => FindViolation(scenario, clause) is not null);

    private static string? FindViolation(string scenario, string? withoutClause = null) => Enumerable.Range(0, Seeds)
        .Select(seed =>
        {
            var random = new Random(seed);
            var hasOlderNode = seed % 10 == 0
                && scenario is not (nameof(Any_one_node_takes_over_from_dead_nodes) or nameof(Database_stall_or_slow_mark_delays_an_eviction_but_no_survivor_exits));
            var cluster = new SimulatedCluster(
                random, Math.Max(2, random.Next(6)), hasOlderNode, silence => Disable(silence, withoutClause), check => Disable(check, withoutClause),
                outage => Disable(outage, withoutClause));
            cluster.Run(Between(random, 2, 12));
            Scenarios[scenario](cluster, random);
            return cluster.Violation is { } violation ? $"Seed {seed}: {violation}" : null;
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
        cluster.Run(Between(random, 0, 40));
        // A loss that the node has already checked is no reason to stay.
        peer.FoundLossAt = random.Next(2) == 0 ? 0 : null;
        node.HasDatabase = false;
        var fault = random.Next(5);
        switch (fault)
        {
            case 0:
                node.RefusesOlderTimeline = true;
                break;
            case 1:
                peer.FoundLossAt = cluster.Now + 1;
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
        var mustLeave = fault == 4 && !peer.IsOlder;
        cluster.Require(cluster.Nodes.All(n => n.HasExited == (mustLeave && n == node)), mustLeave ? "Only that node leaves" : "All nodes stay");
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
        cluster.Require(fault > 3 || cluster.Nodes.All(n => !n.HasExited && (n.IsOlder || n.Gate.IsOpen)), "Without a partition, all nodes keep working");
    }

    private static void InjectAnyFaults(SimulatedCluster cluster, Random random)
    {
        cluster.Latency = random.Next(4);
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
        nameof(Silence.HasOlderMember) => silence with { HasOlderMember = false },
        _ => silence,
    };

    private static Outage Disable(Outage outage, string? clause) => clause switch
    {
        nameof(Outage.FailingFor) => outage with { FailingFor = TimeSpan.MaxValue },
        nameof(Outage.PeerCommittedFor) => outage with { PeerCommittedFor = TimeSpan.MaxValue },
        nameof(Outage.RefusesOlderTimeline) => outage with { RefusesOlderTimeline = false },
        nameof(Outage.HasPeerFoundLoss) => outage with { HasPeerFoundLoss = false },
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
