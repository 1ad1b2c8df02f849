using Webhook.Cluster.Repair;
using Webhook.Cluster.Subscriptions.Listing;

namespace Webhook.Cluster.Subscriptions.History;

internal static class HistorySetup
{
    public static IServiceCollection AddWebhookHistory(this IServiceCollection services) => services
        .AddSingleton<JournalReader>()
        .AddSingleton(CreateReplayCache)
        .AddSingleton<SearchLimiter>()
        .AddSingleton<EventHistory>()
        .AddSingleton<PastEvents>()
        .AddSingleton<EventSearch>()
        .AddSingleton<EventCounter>()
        .AddSingleton<FailureSearch>()
        .AddSingleton<MissedEvents>()
        .AddSingleton<RecentEvents>()
        .AddSingleton<RefusedEvents>()
        .AddSingleton<Replayer>()
        .AddSingleton<ReplayTable>()
        .AddSingleton<ReplayTracker>()
        .AddSingleton<IStoppedReplays, StoppedReplays>()
        .AddSingleton<StatementReader>();

    private static ReplayCache CreateReplayCache(IServiceProvider services)
    {
        var replays = new ReplayCache(services.GetRequiredService<JournalReader>());
        services.GetRequiredService<RepairRounds>().Begun += replays.Clear;
        return replays;
    }
}
