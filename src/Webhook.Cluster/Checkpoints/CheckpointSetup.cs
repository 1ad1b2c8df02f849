namespace Webhook.Cluster.Checkpoints;

internal static class CheckpointSetup
{
    public static IServiceCollection AddWebhookCheckpoints(this IServiceCollection services) => services
        .AddSingleton<CheckpointTable>()
        .AddSingleton<CheckpointService>()
        .AddSingleton(s => CheckpointTable.CreateRewind(s.GetRequiredService<TimeProvider>()));
}
