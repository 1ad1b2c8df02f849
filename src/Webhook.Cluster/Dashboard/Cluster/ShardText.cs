using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Layout;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>Puts the shard tiles into words, so that nothing depends on color alone.</summary>
internal static class ShardText
{
    public static string HostPort(this MemberView member) => HostPort(member.Address);

    /// <summary>Shortens an Akka address to <c>host:port</c>.</summary>
    public static string HostPort(string address) => address[(address.IndexOf('@', StringComparison.Ordinal) + 1)..];

    public static string ClassOf(ShardState state) => state.ToString().ToLowerInvariant();

    public static string LabelOf(ShardState state) => state switch
    {
        ShardState.Idle => "No active subscriptions",
        ShardState.Moved => "Moved in the last minute",
        ShardState.Moving => "Waiting for a node",
        ShardState.Silent => "Not responding",
        _ => state.ToString(),
    };

    public static string Describe(ShardView shard) => $"Shard {shard.Id}: " + shard.State switch
    {
        ShardState.Active => CountSubscriptions([shard]),
        ShardState.Moved => $"{CountSubscriptions([shard])}, moved from {HostPort(shard.From!)}",
        var state => LabelOf(state).ToLowerInvariant(),
    };

    /// <summary>The lines below a node's tiles. News are recent or ongoing changes.</summary>
    public static IEnumerable<(string Text, bool IsNews)> Summarize(NodeShards node)
    {
        var hosted = node.Shards.Where(shard => shard.State != ShardState.Moving).ToList();
        if (!node.HasReplied)
        {
            yield return (
                node.IsRemoved ? "Its shards restart on the other nodes."
                : !node.Member.Reachable ? "Its shards are unknown, because it was already unreachable when this page was opened."
                : node.IsSilent ? "Its shards are unknown, because it is not responding."
                : "Loading shards …",
                false);
        }
        else if (hosted.Exists(shard => shard.State == ShardState.Offline))
        {
            yield return ($"{CountShards(hosted.Count)} offline, with {CountSubscriptions(hosted)}", true);
        }
        else if (!node.IsRemoved)
        {
            yield return ($"{CountShards(hosted.Count)} · {CountSubscriptions(hosted)}", false);
            if (node.IsSilent)
            {
                yield return ("Not responding; these are its last known shards", true);
            }
            else if (hosted.Count(shard => shard.State == ShardState.Silent) is > 0 and var silent)
            {
                yield return ($"{CountShards(silent)} not responding", true);
            }
        }

        if (hosted.FindAll(shard => shard.State == ShardState.Moved) is [var first, ..] moved)
        {
            var nodes = moved.DistinctBy(shard => shard.From).Count();
            var source = nodes == 1 ? HostPort(first.From!) : $"{nodes} nodes";
            yield return ($"{CountShards(moved.Count)} moved here from {source}", true);
        }

        if (node.Shards.Count - hosted.Count is > 0 and var moving)
        {
            yield return ($"{CountShards(moving)} waiting for a node", true);
        }

        if (node is { IsRemoved: true, MovedAway.Count: > 0 })
        {
            yield return ($"{CountShards(node.MovedAway.Count)} moved to other nodes", true);
        }
    }

    private static string CountShards(int count) => DisplayText.Format(count, "shard");

    private static string CountSubscriptions(IEnumerable<ShardView> shards) =>
        DisplayText.Format(shards.Sum(shard => shard.Subscriptions ?? 0), "active subscription");
}
