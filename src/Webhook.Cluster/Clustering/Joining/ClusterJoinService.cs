using Akka.Actor;
using Akka.Cluster;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Joins the cluster that shares this node's database, or bootstraps one. Then writes heartbeats until the actor system
/// terminates.
/// </summary>
/// <remarks>
/// This replaces Akka's seed node process, which has two problems. Its first seed node bootstraps a cluster whenever it reaches
/// no other node, so a network fault causes a split brain. It also admits any node, including one on a copy of the database,
/// which would store accepted events in the copy. Here, no node joins, bootstraps or is evicted while the database is unavailable
/// or read-only.
/// </remarks>
internal sealed class ClusterJoinService(
    RemotingOptions remoting, IServiceProvider services, JoinLoop join, HeartbeatLoop heartbeats, MemberTable members,
    MembershipCalls calls) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var cluster = Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>());
        var delivers = NetworkSetup.Delivers(cluster.SelfRoles);
        var process = ProcessIdentity.ListeningOn(remoting.HostName, cluster.SelfAddress.Port ?? 0, delivers);
        heartbeats.TrackPeers(cluster.System);
        await join.RunAsync(cluster, process, stoppingToken);
        if (cluster.SelfMember.Status != MemberStatus.Removed)
        {
            await heartbeats.RunAsync(cluster, process.Text, join.MayHaveRow, stoppingToken);
        }

        await calls.TryAsync(token => members.ForgetAsync(process.Text, token), CancellationToken.None);
    }
}
