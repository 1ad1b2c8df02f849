using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Catalog;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Ingestion;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Telemetry;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Hosting;

/// <summary>Starts a node's actors: the subscription shard region, the event gateway and the node reporter.</summary>
internal static class ActorSetup
{
    /// <summary>
    /// The maximum number of events per node that may await a journal write. Half of the journal's <c>buffer-size</c>; the other
    /// half is reserved for other records.
    /// </summary>
    private const int MaxPendingEvents = 4000;

    public static AkkaConfigurationBuilder WithWebhookActors(this AkkaConfigurationBuilder builder, IServiceProvider services) =>
        builder.AddHocon(MessagesSerializer.Config, HoconAddMode.Prepend)
            .WithSubscriptionRegion(system => CreateSubscriptionServices(system, services))
            .WithActors(
                (system, registry) =>
                {
                    var directory = services.GetRequiredService<SubscriptionDirectory>();
                    var recorder = services.GetRequiredService<ReceiptRecorder>();
                    var catalog = services.GetRequiredService<EventCatalog>();
                    var region = registry.Get<SubscriptionActor>();
                    var gateway = system.ActorOf(
                        Props.Create(() => new LessonGateway(region, directory, recorder, catalog)), LessonGateway.Name);
                    registry.Register<LessonGateway>(gateway);
                    system.ActorOf(Props.Create(() => new RetryTrigger(gateway)), "retry-trigger");
                    ClusterClientReceptionist.Get(system).RegisterService(gateway);
                    var checkpoints = services.GetRequiredService<CheckpointService>();
                    ClusterClientReceptionist.Get(system).RegisterService(
                        system.ActorOf(Props.Create(() => new CheckpointActor(checkpoints)), CheckpointRequest.ActorName));
                    services.GetRequiredService<NodeShutdown>().Follow(system, () => CloseGateway(system, gateway), region);
                    ExitAnnouncement.AwaitDuringShutdown(system);
                    var state = services.GetRequiredService<NodeState>();
                    var resolveToIPv6 = services.GetRequiredService<RemotingOptions>().ResolveToIPv6;
                    system.ActorOf(Props.Create(() => new NodeReporter(state.Report, resolveToIPv6)), NodeReporter.Name);
                    services.GetRequiredService<ReportCoverage>().Track(system);
                    var rejections = services.GetRequiredService<RejectionWriter>();
                    system.ActorOf(Props.Create(() => new RejectionFlushActor(rejections)), RejectionFlush.ActorName);
                    var erasures = services.GetRequiredService<RecentErasures>();
                    system.ActorOf(Props.Create(() => new RecentErasuresActor(erasures)), RecentErasures.ActorName);
                    var persistence = Akka.Persistence.Persistence.Instance.Apply(system);
                    _ = ExitRules.RequireAsync(
                        system, region, gateway, persistence.JournalFor(null), persistence.SnapshotStoreFor(null));
                });

    private static void CloseGateway(ActorSystem system, IActorRef gateway)
    {
        var (receptionist, cluster) = (ClusterClientReceptionist.Get(system), Akka.Cluster.Cluster.Get(system));
        receptionist.UnregisterService(gateway);
        gateway.Tell(LessonGateway.Close.Instance);
        if (!cluster.IsTerminated && cluster.GetWorkingPeers().Any())
        {
            // Senders now reconnect to another node. If they stayed, a retry could lose its receipt when this node exits.
            system.Stop(receptionist.Underlying);
        }
    }

    private static SubscriptionServices CreateSubscriptionServices(ActorSystem system, IServiceProvider services)
    {
        var options = services.GetRequiredService<WebhookOptions>();
        var self = Akka.Cluster.Cluster.Get(system).SelfAddress;
        return new SubscriptionServices(
            services.GetRequiredService<DeliveryPolicy>(),
            options.Cluster.PassivateAfter,
            $"{self.Host}:{self.Port}",
            services.GetRequiredService<IPostQueue>(),
            services.GetRequiredService<SecretVault>(),
            new SemaphoreSlim(MaxPendingEvents),
            services.GetRequiredService<WebhookMeter>(),
            services.GetRequiredService<ReceiptRecorder>(),
            services.GetRequiredService<DeliveryLog>(),
            services.GetRequiredService<StoppedActors>(),
            services.GetRequiredService<PostBackoffs>(),
            services.GetRequiredService<IRequiredActor<SubscriptionActor>>(),
            services.GetRequiredService<SubscriptionClient>(),
            services.GetRequiredService<JournalPruner>(),
            services.GetRequiredService<SubscriptionListWriter>(),
            services.GetRequiredService<MemoryBudget>(),
            services.GetRequiredService<LostRecords>())
        {
            Erased = services.GetRequiredService<ErasedEvents>(),
        };
    }
}
