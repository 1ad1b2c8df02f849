using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>Finds out whether other nodes belong to a cluster, without joining it.</summary>
internal static class MemberLookup
{
    /// <summary>
    /// Akka starts this actor when a node joins or bootstraps a cluster, so nodes of every version can be asked. Akka's own
    /// handshake is internal, and always ends in a join.
    /// </summary>
    private const string MemberOnlyActor = "/system/cluster/core/daemon/heartbeatSender";

    /// <summary>The first of <paramref name="nodes"/> to reply as a cluster member, or null if none does in time.</summary>
    public static async Task<Address?> FindAsync(
        Akka.Cluster.Cluster cluster, IEnumerable<Address> nodes, CancellationToken cancellationToken)
    {
        await foreach (var reply in Task.WhenEach(nodes.Select(node => AskAsync(cluster, node, cancellationToken))))
        {
            if (await reply is { } member)
            {
                return member;
            }
        }

        return null;
    }

    private static async Task<Address?> AskAsync(Akka.Cluster.Cluster cluster, Address node, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.System.ActorSelection($"{node}{MemberOnlyActor}")
                .ResolveOne(cluster.Settings.SeedNodeTimeout, cancellationToken);
            return node;
        }
        catch (Exception e) when (e is ActorNotFoundException or OperationCanceledException || cluster.IsTerminated)
        {
            return null;
        }
    }
}
