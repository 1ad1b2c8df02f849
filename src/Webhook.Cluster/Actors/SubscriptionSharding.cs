using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;

namespace Webhook.Cluster.Actors;

/// <summary>Registers <see cref="SubscriptionActor"/> with Akka.Hosting.</summary>
internal static class SubscriptionSharding
{
    /// <summary>Starts the shard region. The actor registry has it under <see cref="SubscriptionActor"/>.</summary>
    public static AkkaConfigurationBuilder WithSubscriptionRegion(
        this AkkaConfigurationBuilder builder, Func<ActorSystem, SubscriptionServices> createServices) =>
        builder.WithShardRegion<SubscriptionActor>(
            SubscriptionMessageExtractor.TypeName,
            (system, _, _) =>
            {
                var services = createServices(system);
                return entityId => SubscriptionActor.Props(EntityIds.ToSubscriptionId(entityId), services);
            },
            new SubscriptionMessageExtractor(),
            ShardOptions());

    /// <summary>The remaining sharding settings are in <c>webhook.hocon</c>.</summary>
    /// <param name="handOffStopMessage">Replaces <see cref="HandOff"/> in tests that use another entity.</param>
    public static ShardOptions ShardOptions(object? handOffStopMessage = null) => new()
    {
        RememberEntities = true,
        // Remembered entities restart pending retries, so they must survive a full cluster restart.
        RememberEntitiesStore = RememberEntitiesStore.Eventsourced,
        // A persistent coordinator cannot be repaired after a split brain; with ddata, its state is rebuilt from the regions.
        StateStoreMode = StateStoreMode.DData,
        HandOffStopMessage = handOffStopMessage ?? HandOff.Instance,
        // Only the actor knows whether a retry is pending, so it passivates itself.
        ShouldPassivateIdleEntities = false,
    };
}
