using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>
/// Keeps a <see cref="ShardMap"/> up to date while a Cluster page is open on this node. Asks each node's shard region directly,
/// because the coordinator's statistics are unavailable as soon as one node does not reply.
/// </summary>
internal sealed class ShardWatcher(ActorSystem system, TimeProvider clock)
{
    /// <summary>Longer than the three seconds for which a region waits for its shards.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(4);

    /// <summary>How long a page waits for replies. Later replies appear with its next refresh.</summary>
    private static readonly TimeSpan ReplyWait = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(800);

    /// <summary>After this long without an open page, the map is too old to say what moved when.</summary>
    private static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly long _start = clock.GetTimestamp();
    private Dictionary<string, Task> _queries = [];
    private ShardMap _map = new();
    private TimeSpan? _refreshedAt;

    private TimeSpan Now => clock.GetElapsedTime(_start);

    public async Task<IReadOnlyList<NodeShards>> ReadAsync(ClusterView view, CancellationToken cancellation)
    {
        await Task.WhenAny(Refresh(view.Members), Task.Delay(ReplyWait, cancellation));
        lock (_gate)
        {
            return _map.GetNodes(Now);
        }
    }

    /// <summary>Queries every reachable member that has no query in flight.</summary>
    private Task Refresh(IReadOnlyList<MemberView> members)
    {
        lock (_gate)
        {
            var age = Now - _refreshedAt;
            _map = age > MaxGap ? new ShardMap() : _map;
            _map.SetMembers(members, Now);
            if (age is null || age >= RefreshInterval)
            {
                _refreshedAt = Now;
                _queries = members.Where(member => member.Reachable).ToDictionary(
                    member => member.Address,
                    member => _queries.GetValueOrDefault(member.Address) is { IsCompleted: false } running
                        ? running
                        : QueryAsync(member.Address));
            }

            return Task.WhenAll(_queries.Values);
        }
    }

    private async Task QueryAsync(string address)
    {
        try
        {
            var reply = await system.ActorSelection($"{address}/system/sharding/{SubscriptionMessageExtractor.TypeName}")
                .Ask<ShardRegionStats>(GetShardRegionStats.Instance, QueryTimeout);
            var shards = reply.Stats.Keys.Union(reply.Failed).ToDictionary(
                id => int.Parse(id, CultureInfo.InvariantCulture),
                id => reply.Stats.TryGetValue(id, out var subscriptions) ? subscriptions : (int?)null);
            lock (_gate)
            {
                _map.RecordReply(address, shards, Now);
            }
        }
        catch (Exception)
        {
            // Any failure counts as no reply, so that the page does not show old data as current.
            lock (_gate)
            {
                _map.RecordTimeout(address);
            }
        }
    }
}
