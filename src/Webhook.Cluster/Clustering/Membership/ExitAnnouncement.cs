using Akka;
using Akka.Actor;
using Akka.Cluster;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Keeps a leaving node running until the other members know that it is exiting. Until then, the shard coordinator waits for this
/// node to confirm each shard's new home, and a missing confirmation would stall all hand-offs for five seconds.
/// </summary>
internal static class ExitAnnouncement
{
    /// <summary>The shutdown phase, whose position and timeout are in <c>webhook.hocon</c>.</summary>
    private const string Phase = "announce-exit";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static void AwaitDuringShutdown(ActorSystem system)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        CoordinatedShutdown.Get(system).AddTask(Phase, Phase, async () =>
        {
            // The first delay lets the cluster's state catch up with the gossip that ended the previous phase.
            for (var waits = FindPeers(cluster).Any(); waits; waits = !cluster.State.SeenBy.IsSupersetOf(FindPeers(cluster)))
            {
                await Task.Delay(PollInterval);
            }

            return Done.Instance;
        });
    }

    /// <summary>A downed node has no peers to wait for.</summary>
    private static IEnumerable<Address> FindPeers(Akka.Cluster.Cluster cluster) =>
        cluster is { IsTerminated: false, SelfMember.Status: MemberStatus.Leaving or MemberStatus.Exiting }
            ? cluster.GetWorkingPeers()
            : [];
}
