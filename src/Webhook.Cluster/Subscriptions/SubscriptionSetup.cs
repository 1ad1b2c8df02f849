using Akka.Actor;
using Akka.Cluster;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions;

internal static class SubscriptionSetup
{
    /// <summary>
    /// The longest delay of POSTs after failed writes. Matches the default retry interval; by then, operators will have noticed
    /// the database outage.
    /// </summary>
    private static readonly TimeSpan MaxWriteBackoff = TimeSpan.FromMinutes(5);

    /// <summary>Adds what the subscriptions' actors need, and the services that reach them and change their settings.</summary>
    public static IServiceCollection AddWebhookSubscriptions(
        this IServiceCollection services, TimeSpan retryInterval, string publicUrl) => services
        .AddSingleton(s => MemoryBudget.ForProcess(
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, s.GetRequiredService<Database>().Engine.MaxConcurrentRecoveries))
        .AddSingleton(new PostBackoffs(retryInterval < MaxWriteBackoff ? retryInterval : MaxWriteBackoff))
        .AddSingleton<StoppedActors>()
        .AddSingleton<LostRecords>()
        .AddSingleton(s => new SubscriptionDirectory(s.GetRequiredService<Database>(), () => HasJoined(s)))
        .AddSingleton<SubscriptionClient>()
        .AddSingleton<StatusReader>()
        .AddSingleton<OverdueSearch>()
        .AddSingleton<MemberVersions>()
        .AddSingleton<SelectionReview>()
        .AddSingleton<SettingsWriter>()
        .AddSingleton<SubscriptionExporter>()
        .AddSingleton(s => ActivatorUtilities.CreateInstance<LinkIssuer>(s, publicUrl));

    private static bool HasJoined(IServiceProvider services) =>
        Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>()).SelfMember.Status != MemberStatus.Removed;
}
