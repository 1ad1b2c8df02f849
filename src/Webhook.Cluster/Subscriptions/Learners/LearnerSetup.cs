using Webhook.Cluster.Actors;

namespace Webhook.Cluster.Subscriptions.Learners;

internal static class LearnerSetup
{
    public static IServiceCollection AddWebhookLearners(this IServiceCollection services) => services
        .AddSingleton<LearnerJournal>()
        .AddSingleton<LearnerScan>()
        .AddSingleton<RelatedSearch>()
        .AddSingleton<LearnerFinder>()
        .AddSingleton<ErasedEvents>()
        .AddSingleton<RecentErasures>()
        .AddSingleton<LearnerErasure>();
}
