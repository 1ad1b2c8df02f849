using Akka.Actor;
using Akka.Cluster;

namespace Webhook.Cluster.Clustering;

internal static class WorkingPeers
{
    /// <summary>The other members that can take over from this node: those that are up and reachable.</summary>
    public static IEnumerable<Address> GetWorkingPeers(this Akka.Cluster.Cluster cluster) =>
        cluster.State.Members.Except(cluster.State.Unreachable)
            .Where(member => member.Status == MemberStatus.Up && !member.Address.Equals(cluster.SelfAddress))
            .Select(member => member.Address);
}
