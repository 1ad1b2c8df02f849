using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Ingestion;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Telemetry;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Hosting;

/// <summary>The actors of a node: the shard region of subscriptions, the gateway, and who reports to other nodes.</summary>
internal static class ActorSetup
{
    /// <summary>
    /// As long as a retry waits unless it is configured otherwise; a database that failed for longer is noticed by then.
    /// </summary>
    private static readonly TimeSpan LongestWriteFailureBackoff = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How many events of a node may wait for the journal; half of its <c>buffer-size</c>, the rest is for other records.
    /// </summary>
    private const int AdmittedEvents = 4000;

    public static AkkaConfigurationBuilder WithWebhookActors(this AkkaConfigurationBuilder builder, IServiceProvider services) =>
        builder.AddHocon(MessagesSerializer.Config, HoconAddMode.Prepend)
            .WithSubscriptionRegion((system, registry) => SubscriptionServicesOf(system, registry, services))
            .WithActors(
                (system, registry) =>
                {
                    var directory = services.GetRequiredService<SubscriptionDirectory>();
                    var meter = services.GetRequiredService<WebhookMeter>();
                    var region = registry.Get<SubscriptionActor>();
                    var gateway = system.ActorOf(
                        Props.Create(() => new LessonGateway(region, directory, meter)), LessonGateway.Name);
                    registry.Register<LessonGateway>(gateway);
                    ClusterClientReceptionist.Get(system).RegisterService(gateway);
                    services.GetRequiredService<NodeShutdown>()
                        .Follow(
                            system,
                            closeGateway: () =>
                            {
                                ClusterClientReceptionist.Get(system).UnregisterService(gateway);
                                gateway.Tell(LessonGateway.Close.Instance);
                            },
                            region);
                    var state = services.GetRequiredService<NodeState>();
                    system.ActorOf(Props.Create(() => new NodeReporter(state.Report)), NodeReporter.Name);
                });

    private static SubscriptionServices SubscriptionServicesOf(
        ActorSystem system, IActorRegistry registry, IServiceProvider services)
    {
        var options = services.GetRequiredService<WebhookOptions>();
        var delivery = options.Delivery;
        var self = Akka.Cluster.Cluster.Get(system).SelfAddress;
        return new SubscriptionServices(
            services.GetRequiredService<DeliveryPolicy>(),
            options.Cluster.PassivateAfter,
            $"{self.Host}:{self.Port}",
            services.GetRequiredService<IPostQueue>(),
            services.GetRequiredService<SecretVault>(),
            new SemaphoreSlim(AdmittedEvents),
            services.GetRequiredService<WebhookMeter>(),
            services.GetRequiredService<DeliveryLog>(),
            new WriteFailures(
                delivery.Interval < LongestWriteFailureBackoff ? delivery.Interval : LongestWriteFailureBackoff),
            registry.Get<SubscriptionActor>,
            notification => services.GetRequiredService<SubscriptionClient>().HandOverAsync(notification, CancellationToken.None),
            services.GetRequiredService<JournalPruner>().RunAsync,
            services.GetRequiredService<SubscriptionListWriter>().Update,
            services.GetRequiredService<MemoryBudget>(),
            services.GetRequiredService<LostRecords>().RestoreAsync);
    }
}
