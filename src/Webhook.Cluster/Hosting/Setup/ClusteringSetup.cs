using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Connects <c>Clustering</c> to the folders above it, which it may not reference.</summary>
internal static class ClusteringSetup
{
    /// <summary>Adds cluster membership and reporting. <see cref="AddWebhookMembership"/> starts them.</summary>
    public static IServiceCollection AddWebhookClustering(this IServiceCollection services, WebhookOptions options)
    {
        services.AddHealthChecks()
            .Add(new("heartbeat", s => s.GetRequiredService<HeartbeatWatchdog>(), null, [HealthSetup.Ready]));
        return services
            .AddSingleton(options.Cluster)
            .AddSingleton(options.Remoting)
            .AddSingleton<MemberTable>()
            .AddSingleton<PeerTracker>()
            .AddSingleton<HeartbeatEvidence>()
            .AddSingleton(s => ActivatorUtilities.CreateInstance<HeartbeatWatchdog>(
                s, () => s.GetRequiredService<ClusterReports>().AskPeersAsync()))
            .AddSingleton<JournalHealthCheck>()
            .AddSingleton<JoinStatus>()
            .AddSingleton<RepairRounds>()
            .AddSingleton<ConfirmedChanges>()
            .AddSingleton<DatabaseLosses>()
            .AddSingleton<DatabaseEpoch>()
            .AddSingleton<MembershipCalls>()
            .AddSingleton<MemberDowning>()
            .AddSingleton<HeartbeatLoop>()
            .AddSingleton<RollCall>()
            .AddSingleton<JoinLoop>()
            .AddSingleton<ClusterJoinService>()
            .AddSingleton(s => ActivatorUtilities.CreateInstance<JoinObserver>(
                s,
                new Func<ActorSystem, CancellationToken, Task<HealthCheckResult>>(
                    s.GetRequiredService<Prerequisites>().CheckBeforeJoinAsync)))
            .AddSingleton<NodeShutdown>()
            .AddSingleton<ISweepGate, MemberSweepGate>()
            .AddSingleton(s => ActivatorUtilities.CreateInstance<NodeState>(
                s, () => s.GetRequiredService<SubscriptionListWriter>().Lag))
            .AddSingleton<ClusterReports>()
            .AddSingleton(s => new RepairBarrier(
                s.GetRequiredService<Database>(), s.GetRequiredService<RepairRounds>(),
                cancellation => s.GetRequiredService<ClusterReports>().AskMembersAsync(cancellation)))
            .AddSingleton<ReportCoverage>()
            .AddSingleton(s =>
            {
                var region = s.GetRequiredService<IRequiredActor<SubscriptionActor>>();
                return new ClusterInspector(s.GetRequiredService<ActorSystem>(), () => region.ActorRef);
            });
    }

    /// <summary>
    /// Adds the hosted services that join the cluster, watch sharding and leave. They need a running actor system, so call this
    /// after <c>AddAkka</c>.
    /// </summary>
    public static IServiceCollection AddWebhookMembership(this IServiceCollection services) =>
        services
            .AddHostedService(s => s.GetRequiredService<ClusterJoinService>())
            .AddHostedService(s => s.GetRequiredService<ShardingMonitor>())
            .AddHostedService<LossAssessor>()
            .AddHostedService<GracefulLeaveService>();
}
