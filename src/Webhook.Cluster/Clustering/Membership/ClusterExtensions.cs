using Akka.Actor;
using Akka.Cluster;

namespace Webhook.Cluster.Clustering;

internal static class ClusterExtensions
{
    /// <summary>Whether this node has yet to join. Akka reports such a node as <c>Removed</c>.</summary>
    public static bool IsOutside(this Akka.Cluster.Cluster cluster) =>
        cluster is { IsTerminated: false, SelfMember.Status: MemberStatus.Removed };

    public static bool IsDown(this Akka.Cluster.Cluster cluster) =>
        cluster.IsTerminated || cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Removed;

    /// <summary>A delay that ends early, without an exception, when the node stops.</summary>
    public static Task PauseAsync(
        this Akka.Cluster.Cluster cluster, TimeSpan time, TimeProvider clock, CancellationToken stopping) =>
        Task.WhenAny(Task.Delay(time, clock, stopping), cluster.System.WhenTerminated);

    /// <summary>The other members that can take over from this node: those that are up and reachable.</summary>
    public static IEnumerable<Address> GetWorkingPeers(this Akka.Cluster.Cluster cluster) =>
        cluster.State.Members.Except(cluster.State.Unreachable)
            .Where(member => member.Status == MemberStatus.Up && !member.Address.Equals(cluster.SelfAddress))
            .Select(member => member.Address);

    public static IEnumerable<string> GetLeavingMembers(this Akka.Cluster.Cluster cluster) =>
        cluster.State.Members.Where(member => member.Status is MemberStatus.Leaving or MemberStatus.Exiting or MemberStatus.Down)
            .Select(member => $"{member.Address}");
}
