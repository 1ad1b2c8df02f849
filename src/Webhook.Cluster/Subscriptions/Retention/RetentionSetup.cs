namespace Webhook.Cluster.Subscriptions.Retention;

internal static class RetentionSetup
{
    public static IServiceCollection AddWebhookRetention(this IServiceCollection services) => services
        .AddSingleton<JournalPruner>()
        .AddSingleton<RetentionSearch>()
        .AddSingleton<RetentionSweep>();
}
