using Akka.Actor;
using Akka.Cluster;
using Webhook.Cluster.Sweeps;

namespace Webhook.Cluster.Clustering;

/// <summary>Checks for shutdown too, because a member stays <c>Up</c> until its subscriptions are handed off.</summary>
internal sealed class MemberSweepGate(ActorSystem system, NodeShutdown shutdown) : ISweepGate
{
    public bool IsOpen =>
        !shutdown.Begun.IsCancellationRequested && Akka.Cluster.Cluster.Get(system).SelfMember.Status == MemberStatus.Up;
}
