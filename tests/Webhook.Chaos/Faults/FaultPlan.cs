namespace Webhook.Chaos.Faults;

/// <summary>Plans the faults of a run. The same seed gives the same plan.</summary>
internal static class FaultPlan
{
    /// <summary>Longer than failure detection plus the split brain resolver's <c>stable-after</c>.</summary>
    private static readonly TimeSpan LongEnoughToBeDowned = TimeSpan.FromSeconds(35);

    /// <summary>Longer than a node waits for the database before it downs itself.</summary>
    private static readonly TimeSpan LongEnoughToLeave = TimeSpan.FromSeconds(50);

    /// <summary>
    /// A node that starts while an old primary is running cannot know that it is old, so that fault never overlaps. A silent primary
    /// lasts until the cluster has healed, which another fault would delay.
    /// </summary>
    private static readonly FaultKind[] OverlappingDatabaseKinds = [.. FaultKinds.Database.Except([FaultKind.OldPrimaryReturns, FaultKind.SilentPrimary])];

    /// <summary>Each database fault with each length, and each other kind once.</summary>
    public static FaultVariant[] Variants(IReadOnlyList<FaultKind> kinds, IReadOnlyList<TimeSpan> lengths) =>
    [
        .. kinds.SelectMany(kind => FaultKinds.Database.Contains(kind)
            ? lengths.Select(length => new FaultVariant(kind, length))
            : [new FaultVariant(kind, null)]),
    ];

    /// <summary>An endless series of rounds, each with all <see cref="Variants"/> in random order.</summary>
    public static IEnumerable<PlannedFault> Random(int seed, IReadOnlyList<FaultKind> kinds, IReadOnlyList<TimeSpan> lengths)
    {
        var random = new Random(seed);
        // Network namespaces exist only if a selected kind needs them. A node without a database leaves only if its peers are well.
        FaultKind[] nodeKinds = [.. FaultKinds.Node.Where(k => k != FaultKind.NoDatabase && (!k.NeedsNetwork() || kinds.Contains(k)))];
        while (kinds.Count > 0)
        {
            var round = Variants(kinds, lengths);
            random.Shuffle(round);
            foreach (var (kind, length) in round)
            {
                var pause = Between(random, 2, 6);
                yield return FaultKinds.Overlapping.Contains(kind)
                    ? new PlannedFault(kind, 0, pause, TimeSpan.Zero) { Overlap = Overlap(kind, nodeKinds, lengths, random) }
                    : Single(kind, pause, random, length);
            }
        }
    }

    /// <summary>Every second kill hits the oldest node. The node stays down until its subscriptions must have moved.</summary>
    public static IEnumerable<PlannedFault> Kills(int seed, int count)
    {
        var random = new Random(seed);
        return Enumerable.Range(0, count).Select(i => new PlannedFault(
            i % 2 == 0 ? FaultKind.Kill : FaultKind.KillOldest, random.Next(1_000), Between(random, 5, 8), TimeSpan.FromSeconds(50)));
    }

    public static IEnumerable<PlannedFault> RollingRestart(int nodes) =>
        Enumerable.Range(0, nodes).Select(i => new PlannedFault(FaultKind.Terminate, i, TimeSpan.FromSeconds(5), TimeSpan.Zero));

    /// <summary>Freezes each node until the other nodes have taken over, delivered and saved snapshots.</summary>
    public static IEnumerable<PlannedFault> LongFreezes(int nodes) =>
        Enumerable.Range(0, nodes).Select(i => new PlannedFault(FaultKind.Freeze, i, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(90)));

    public static IEnumerable<PlannedFault> DatabaseDown() =>
        [new PlannedFault(FaultKind.Database, 0, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(60))];

    private static (PlannedFault, PlannedFault) Overlap(FaultKind kind, FaultKind[] nodeKinds, IReadOnlyList<TimeSpan> lengths, Random random)
    {
        var length = lengths[random.Next(lengths.Count)];
        if (kind == FaultKind.AsyncFailoverAndKillAll)
        {
            // The nodes die with the primary, before they can restore anything from memory.
            return (Single(FaultKind.AsyncFailover, TimeSpan.Zero, random, length), Single(FaultKind.KillAll, DatabaseFault.Lag, random));
        }

        var node = nodeKinds[random.Next(nodeKinds.Length)];
        var database = OverlappingDatabaseKinds[random.Next(OverlappingDatabaseKinds.Length)];
        if (kind == FaultKind.DatabaseAndNode)
        {
            // The node still has unconfirmed writes when its fault begins.
            var start = database == FaultKind.AsyncFailover ? DatabaseFault.Lag : TimeSpan.Zero;
            return (Single(database, TimeSpan.Zero, random, length), Single(node, start + (length * (0.5 + (0.4 * random.NextDouble()))), random));
        }

        var first = Single(node, TimeSpan.Zero, random);
        // The second step falls into the hand-off or restart, or into failure detection, downing or the takeover.
        var delay = Between(random, 0, first.Duration == TimeSpan.Zero ? 3 : 25);
        return (first, kind == FaultKind.TwoNodes ? Single(FaultKind.Kill, delay, random) : Single(database, delay, random, length));
    }

    private static PlannedFault Single(FaultKind kind, TimeSpan pause, Random random, TimeSpan? length = null) =>
        new(kind, random.Next(1_000), pause, length ?? kind switch
        {
            // Half restart immediately, as under a service manager. The others stay down until their subscriptions have moved.
            FaultKind.Kill or FaultKind.KillOldest => random.Next(2) == 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(40),
            FaultKind.Terminate or FaultKind.Restore or FaultKind.EmptyDatabaseAndRestore => TimeSpan.Zero,
            FaultKind.KillAll => Between(random, 0, 10),
            // Long enough for the split brain resolver to down the survivor, unless it has evicted the other nodes.
            FaultKind.KillMajority => LongEnoughToBeDowned,
            FaultKind.Freeze or FaultKind.Cut or FaultKind.Isolate => LongEnoughToBeDowned + Between(random, 0, 10),
            FaultKind.NoDatabase => LongEnoughToLeave,
            _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, null),
        });

    private static TimeSpan Between(Random random, int minSeconds, int maxSeconds) =>
        TimeSpan.FromMilliseconds(random.Next(minSeconds * 1_000, (maxSeconds * 1_000) + 1));
}
