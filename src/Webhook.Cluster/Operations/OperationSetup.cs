namespace Webhook.Cluster.Operations;

internal static class OperationSetup
{
    public static IServiceCollection AddWebhookOperations(this IServiceCollection services) => services
        .AddSingleton<OperationRunner>()
        .AddSingleton<SubscriptionOperations>()
        .AddSingleton<EventOperations>()
        .AddSingleton<CustomerOperations>()
        .AddSingleton<RemovalOperation>()
        .AddSingleton<ClusterOperations>()
        .AddSingleton<RejectionOperations>();
}
