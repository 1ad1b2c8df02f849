namespace Webhook.Cluster.Clustering;

/// <summary>
/// Tracks which node hosts each shard, from the nodes' own replies. A shard stays with its last known node until another node
/// reports it, so the map also shows what an unreachable node hosted. Not thread-safe.
/// </summary>
internal sealed class ShardMap
{
    /// <summary>How long a move or a removed node stays visible.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private const string Removed = "Removed";

    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<int, Shard> _shards = [];

    /// <summary>Sets the current members, and forgets what is older than <see cref="Memory"/>.</summary>
    /// <param name="members">The members, as this node sees them.</param>
    /// <param name="now">The time on a monotonic clock, like all times in this class.</param>
    public void SetMembers(IReadOnlyList<MemberView> members, TimeSpan now)
    {
        foreach (var (address, node) in _nodes.Where(n => members.All(member => member.Address != n.Key)).ToList())
        {
            if (node.RemovedAt is null)
            {
                _nodes[address] = node with { Member = node.Member with { Status = Removed, Leader = false }, RemovedAt = now };
            }
            else if (now - node.RemovedAt > Memory)
            {
                _nodes.Remove(address);
            }
        }

        foreach (var member in members)
        {
            _nodes[member.Address] = _nodes.TryGetValue(member.Address, out var known)
                ? known with { Member = member, RemovedAt = null }
                : new Node(member);
        }

        foreach (var (id, _) in _shards.Where(s => !_nodes.ContainsKey(s.Value.Node) || now - s.Value.LeftAt > Memory).ToList())
        {
            _shards.Remove(id);
        }
    }

    /// <summary>Records a node's reply.</summary>
    /// <param name="address">The node's address.</param>
    /// <param name="shards">The number of active subscriptions in each shard; null for a shard that did not reply.</param>
    /// <param name="now">The time of the reply.</param>
    public void RecordReply(string address, IReadOnlyDictionary<int, int?> shards, TimeSpan now)
    {
        if (!_nodes.TryGetValue(address, out var node) || node.RemovedAt is not null)
        {
            return;
        }

        _nodes[address] = node with { HasReplied = true, IsSilent = false };
        foreach (var (id, shard) in _shards.Where(s => s.Value.Node == address && !shards.ContainsKey(s.Key)).ToList())
        {
            _shards[id] = shard with { LeftAt = shard.LeftAt ?? now };
        }

        foreach (var (id, subscriptions) in shards)
        {
            _shards[id] = _shards.GetValueOrDefault(id) switch
            {
                null => new Shard(address, subscriptions),
                var known when known.Node == address => known with { Subscriptions = subscriptions, LeftAt = null },
                var known => new Shard(address, subscriptions) { From = known.Node, MovedAt = now },
            };
        }
    }

    public void RecordTimeout(string address)
    {
        if (_nodes.TryGetValue(address, out var node))
        {
            _nodes[address] = node with { IsSilent = true };
        }
    }

    /// <summary>The members and recently removed nodes, sorted by address.</summary>
    public IReadOnlyList<NodeShards> GetNodes(TimeSpan now) =>
    [
        .. from node in _nodes.Values.OrderBy(n => n.Member.Address, StringComparer.Ordinal)
           let address = node.Member.Address
           let shards = _shards.Where(s => s.Value.Node == address).OrderBy(s => s.Key)
           select new NodeShards(
               node.Member, [.. shards.Select(s => ViewOf(s.Key, s.Value, node, now))],
               node.RemovedAt is not null, node.HasReplied, node.IsSilent,
               [.. _shards.Where(s => s.Value.From == address && now - s.Value.MovedAt <= Memory).Select(s => s.Key).Order()]),
    ];

    private static ShardView ViewOf(int id, Shard shard, Node node, TimeSpan now)
    {
        var from = now - shard.MovedAt <= Memory ? shard.From : null;
        var state =
            shard.LeftAt is not null || node.RemovedAt is not null ? ShardState.Moving
            : !node.Member.Reachable || node.Member.Status == "Down" ? ShardState.Offline
            : node.IsSilent || shard.Subscriptions is null ? ShardState.Silent
            : from is not null ? ShardState.Moved
            : shard.Subscriptions == 0 ? ShardState.Idle
            : ShardState.Active;
        return new ShardView(id, state, shard.Subscriptions, from);
    }

    private sealed record Node(MemberView Member)
    {
        public TimeSpan? RemovedAt { get; init; }

        public bool HasReplied { get; init; }

        public bool IsSilent { get; init; }
    }

    private sealed record Shard(string Node, int? Subscriptions)
    {
        public string? From { get; init; }

        public TimeSpan? MovedAt { get; init; }

        /// <summary>When its node first replied without the shard.</summary>
        public TimeSpan? LeftAt { get; init; }
    }
}

/// <summary>A node with the shards that it hosts, or was last known to host.</summary>
/// <param name="Member">The member, as last seen.</param>
/// <param name="Shards">Its shards, by id.</param>
/// <param name="IsRemoved">Whether the node is no longer a member.</param>
/// <param name="HasReplied">Whether the node has ever replied. If not, its shards are unknown.</param>
/// <param name="IsSilent">Whether the latest query timed out.</param>
/// <param name="MovedAway">The shards that recently moved from this node to others.</param>
public sealed record NodeShards(
    MemberView Member, IReadOnlyList<ShardView> Shards, bool IsRemoved, bool HasReplied, bool IsSilent,
    IReadOnlyList<int> MovedAway);

/// <summary>One shard.</summary>
/// <param name="Id">The shard's id.</param>
/// <param name="State">What the shard is doing.</param>
/// <param name="Subscriptions">The last known number of active subscriptions; null if the shard did not reply.</param>
/// <param name="From">The address of its previous node, if the shard moved recently.</param>
public sealed record ShardView(int Id, ShardState State, int? Subscriptions, string? From);

public enum ShardState
{
    Active,

    /// <summary>Running, with no subscription in memory.</summary>
    Idle,

    /// <summary>Running, and recently arrived from another node.</summary>
    Moved,

    /// <summary>No longer on its node, and not yet reported by another.</summary>
    Moving,

    /// <summary>The shard or its node did not reply.</summary>
    Silent,

    /// <summary>On a node that is unreachable or down.</summary>
    Offline,
}
