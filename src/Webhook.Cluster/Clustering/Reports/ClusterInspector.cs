using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Clustering;

/// <summary>Reports the cluster's members and shards, and makes members leave or marks them as down.</summary>
/// <param name="system">This node's actor system.</param>
/// <param name="region">Returns this node's shard region for subscriptions.</param>
internal sealed class ClusterInspector(ActorSystem system, Func<IActorRef> region)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(system);

    public async Task<ClusterView> GetViewAsync(bool withRegions, CancellationToken cancellation)
    {
        var state = Cluster.State;
        var members = state
            .Members.Select(m => new MemberView(
                m.Address.ToString(),
                [.. m.Roles.Order(StringComparer.Ordinal)],
                m.Status.ToString(),
                !state.Unreachable.Contains(m),
                m.AppVersion.ToString(),
                m.Address.Equals(state.Leader)))
            .OrderBy(m => m.Address, StringComparer.Ordinal).ToList();
        return new ClusterView(Cluster.SelfAddress.ToString(), members, withRegions ? await RegionsAsync(cancellation) : null);
    }

    /// <summary>The oldest member, which hosts the cluster singletons; null if no member is up.</summary>
    public Address? Oldest => Cluster.State.Members
        .Where(m => m.Status is MemberStatus.Up or MemberStatus.Leaving or MemberStatus.Exiting)
        .Aggregate(default(Member), (oldest, m) => oldest is null || m.IsOlderThan(oldest) ? m : oldest)?.Address;

    /// <summary>Asks a member to leave gracefully, and returns its full address.</summary>
    /// <param name="address">The member's full address or <c>host:port</c>.</param>
    public Result<Address> Leave(string address) => Move(address, CheckLeave, Cluster.Leave);

    /// <summary>Marks a member as down, and returns its full address.</summary>
    public Result<Address> Down(string address) => Move(address, CheckDown, Cluster.Down);

    private static CommandRejected Rejected(CommandError reason, string detail) => new(reason, "address", detail);

    private Result<Address> Move(string address, Func<Member, string?> check, Action<Address> move)
    {
        if (Find(address) is not { } member)
        {
            return Rejected(CommandError.NotFound, "No member has this address.");
        }

        if (check(member) is { } error)
        {
            return Rejected(CommandError.Conflict, error);
        }

        move(member.Address);
        return member.Address;
    }

    /// <summary>
    /// Finds a member by its full address or <c>host:port</c>. Case is ignored, because Akka lowercases host names.
    /// </summary>
    private Member? Find(string text) =>
        Cluster.State.Members.FirstOrDefault(m =>
            text.Equals(m.Address.ToString(), StringComparison.OrdinalIgnoreCase)
            || text.Equals($"{m.Address.Host}:{m.Address.Port}", StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Explains why a member cannot leave, or returns null. Repeating the request for a leaving member is allowed.
    /// </summary>
    private string? CheckLeave(Member member)
    {
        var state = Cluster.State;
        return member.Status switch
        {
            MemberStatus.Down or MemberStatus.Removed => "This member is already down and will be removed automatically.",
            _ when state.Unreachable.Contains(member) =>
                "This member is unreachable, so it cannot hand off its shards. Wait for it to recover, or mark it as down.",
            MemberStatus.Up when state.Members.Count(m => m.Status == MemberStatus.Up && !state.Unreachable.Contains(m)) == 1 =>
                "This is the last member that is up, so deliveries would stop. To stop it anyway, send SIGTERM to its process.",
            _ => null,
        };
    }

    /// <summary>Explains why a member cannot be marked as down, or returns null.</summary>
    private string? CheckDown(Member member) => member.Address.Equals(Cluster.SelfAddress)
        ? "A node cannot mark itself as down. Use leave instead, or send this request to another node."
        : null;

    // Returns null on a timeout instead of failing: operators need the member list most when a region or the coordinator is gone.
    private async Task<IReadOnlyList<RegionView>?> RegionsAsync(CancellationToken cancellation)
    {
        try
        {
            var stats = await region().Ask<ClusterShardingStats>(
                new GetClusterShardingStats(Timeout), Timeout + TimeSpan.FromSeconds(1), cancellation);
            // The coordinator replies with no regions at all if any region timed out.
            return stats.Regions.Count == 0
                ? null
                : stats.Regions
                    .Select(r => new RegionView(r.Key.ToString(), r.Value.Stats, r.Value.Stats.Values.Sum()))
                    .OrderBy(r => r.Address, StringComparer.Ordinal)
                    .ToList();
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}

/// <summary>A member of the cluster.</summary>
public sealed record MemberView(
    string Address, IReadOnlyList<string> Roles, string Status, bool Reachable, string Version, bool Leader);

/// <summary>One node's shard region, with the number of entities in each shard.</summary>
internal sealed record RegionView(string Address, IReadOnlyDictionary<string, int> Shards, int Entities);

/// <summary>The cluster as one node sees it.</summary>
/// <param name="Self">The address of the responding node.</param>
/// <param name="Members">All members, sorted by address.</param>
/// <param name="Regions">All shard regions, sorted by address; null if they were not requested or a region timed out.</param>
internal sealed record ClusterView(string Self, IReadOnlyList<MemberView> Members, IReadOnlyList<RegionView>? Regions);
