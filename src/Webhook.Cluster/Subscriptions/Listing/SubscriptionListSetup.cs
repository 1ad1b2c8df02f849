namespace Webhook.Cluster.Subscriptions.Listing;

internal static class SubscriptionListSetup
{
    /// <summary>Call before the actor system is added, so that the writer stops later and flushes the last updates.</summary>
    public static IServiceCollection AddWebhookSubscriptionList(this IServiceCollection services) => services
        .AddSingleton<SubscriptionListTable>()
        .AddSingleton<SubscriptionListSearch>()
        .AddSingleton<SubscriptionListCounter>()
        .AddSingleton<ListedTypes>()
        .AddSingleton<SharedTotals>()
        .AddSingleton(s => new SubscriptionListWriter(
            s.GetRequiredService<SubscriptionListTable>().UpsertAsync, s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILogger<SubscriptionListWriter>>()))
        .AddHostedService(s => s.GetRequiredService<SubscriptionListWriter>())
        .AddHostedService<SubscriptionListBackfill>()
        .AddHostedService<SubscriptionListGauges>();
}
