namespace Webhook.Cluster.Subscriptions.History;

internal static class HistorySetup
{
    public static IServiceCollection AddWebhookHistory(this IServiceCollection services) => services
        .AddSingleton<JournalReader>()
        .AddSingleton<EventHistory>()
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
}
