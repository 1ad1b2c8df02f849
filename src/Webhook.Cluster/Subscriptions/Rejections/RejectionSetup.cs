using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Subscriptions.Rejections;

internal static class RejectionSetup
{
    /// <summary>Call before the actor system is added, so that the writer stops later and stores the last rejections.</summary>
    public static IServiceCollection AddWebhookRejections(this IServiceCollection services) => services
        .AddSingleton<HashKeys>()
        .AddSingleton<RejectionTable>()
        .AddSingleton<RejectionSearch>()
        .AddSingleton<UnresolvedRejections>()
        .AddSingleton<IRejectedSubscriptions>(s => s.GetRequiredService<UnresolvedRejections>())
        .AddSingleton(s => new RejectionLog(
            s.GetRequiredService<RejectionWriter>().Add, s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILogger<RejectionLog>>()))
        .AddSingleton<IRejectionScreen, RejectionScreen>()
        .AddSingleton<RejectionWriter>()
        .AddHostedService(s => s.GetRequiredService<RejectionWriter>());
}
