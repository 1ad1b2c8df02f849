using Webhook.Cluster.Repair;

namespace Webhook.Cluster.Subscriptions.History;

internal static class HistorySetup
{
    public static IServiceCollection AddWebhookHistory(this IServiceCollection services) => services
        .AddSingleton<JournalReader>()
        .AddSingleton(CreateHistory)
        .AddSingleton<EventSearch>()
        .AddSingleton<EventCounter>()
        .AddSingleton<FailureSearch>()
        .AddSingleton<MissedEvents>()
        .AddSingleton<RecentEvents>()
        .AddSingleton<RefusedEvents>()
        .AddSingleton<Replayer>()
        .AddSingleton<ReplayTable>()
        .AddSingleton<ReplayTracker>()
        .AddSingleton<StatementReader>();

    private static EventHistory CreateHistory(IServiceProvider services)
    {
        var history = new EventHistory(services.GetRequiredService<JournalReader>());
        services.GetRequiredService<RepairRounds>().Begun += history.ClearCache;
        return history;
    }
}
