using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Whom a node asks to be let in, when it founds a cluster, and which of two clusters on one database goes on; pure.
/// </summary>
public static class SeedNodePolicy
{
    /// <summary>How long a member counts after it was seen last: several writes may fail.</summary>
    public static readonly TimeSpan MemberWindow = TimeSpan.FromSeconds(20);

    /// <summary>The same for a node that works alone: its replacement after a crash should not wait for long.</summary>
    public static readonly TimeSpan LoneMemberWindow = TimeSpan.FromSeconds(8);

    /// <summary>How long the others leave the founding to the first seed node.</summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The nodes that this node may join. Being a seed node is not enough, since its cluster may use another database. A node
    /// with a different TLS setting cannot be contacted.
    /// </summary>
    /// <param name="self">This node.</param>
    /// <param name="seeds">The configured seed nodes; none: a node that works alone, and joins no other.</param>
    /// <param name="live">Nodes that share the database.</param>
    public static IReadOnlyList<Address> Contacts(
        Address self, IReadOnlyList<Address> seeds, IEnumerable<MemberHeartbeat> live) =>
        seeds is []
            ? []
            : [.. live.Select(o => Address.Parse(o.Address)).Where(o => o.Protocol == self.Protocol && !o.Equals(self))];

    /// <summary>Why a node has neither joined nor bootstrapped a cluster.</summary>
    /// <param name="self">This node.</param>
    /// <param name="seeds">The configured seed nodes.</param>
    /// <param name="listed">Other nodes that are not yet considered dead; null if the database is unusable.</param>
    /// <param name="live">Those whose heartbeats are advancing.</param>
    /// <param name="unprovenFor">How long a seed node has been a member without advancing heartbeats; null if none is.</param>
    public static JoinObstacle ObstacleFor(
        Address self, IReadOnlyList<Address> seeds, IReadOnlyList<MemberHeartbeat>? listed, IReadOnlyList<MemberHeartbeat> live,
        TimeSpan? unprovenFor) =>
        listed is null ? JoinObstacle.DatabaseUnusable
        : unprovenFor >= LiveHeartbeats.Validity ? JoinObstacle.DifferentDatabase
        : unprovenFor is not null ? JoinObstacle.Searching
        : live is not [] ? JoinObstacle.NotAdmitted
        : FoundingDelays(self, seeds) is null ? JoinObstacle.NotASeedNode
        : listed is not [] ? JoinObstacle.StaleHeartbeats
        : seeds is [var first, ..] && !first.Equals(self) ? JoinObstacle.AwaitingFirstSeedNode
        : JoinObstacle.Searching;

    // compat: 0.3
    /// <summary>
    /// How long a node must have seen no other member before it claims the founding, and how long it must then hold the claim;
    /// null for one that is no seed node and never founds. Nodes of version 0.3 make no claim: the first seed node founds within
    /// seconds after it found the table empty, so any other waits for that.
    /// </summary>
    public static (TimeSpan Alone, TimeSpan Claimed)? FoundingDelays(Address self, IReadOnlyList<Address> seeds) =>
        seeds is [] || seeds[0].Equals(self) ? (TimeSpan.Zero, TimeSpan.Zero)
        : seeds.Contains(self) ? (HeadStart, MemberWindow)
        : null;

    /// <summary>
    /// How long the row of <paramref name="member"/> must stay unchanged before a node with these seed nodes takes it for dead.
    /// </summary>
    public static TimeSpan WindowOf(MemberHeartbeat member, IReadOnlyList<Address> seeds)
    {
        ArgumentNullException.ThrowIfNull(member);
        return seeds is [] && member.Process is not null ? LoneMemberWindow : MemberWindow;
    }

    /// <summary>
    /// Whether the members that share <paramref name="own"/>'s cluster are to end themselves because another cluster works on the
    /// same database: the smaller one does, and of two of one size the one without the lowest address. Both sides see the same
    /// table, so they agree.
    /// </summary>
    /// <param name="own">Addresses of this node and those of its cluster that were seen lately; not empty.</param>
    /// <param name="foreign">Addresses seen lately that are not of this cluster.</param>
    public static bool GivesWay(IReadOnlyCollection<string> own, IReadOnlyCollection<string> foreign) =>
        foreign.Count > own.Count
        || (
            foreign.Count == own.Count
            && string.CompareOrdinal(foreign.Min(StringComparer.Ordinal), own.Min(StringComparer.Ordinal)) < 0);
}
