using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Retention;

internal static class LaterSweep
{
    /// <summary>Runs the retention sweep as if the given time had passed.</summary>
    public static async Task RunAsync(ApiNode node, TimeSpan later)
    {
        using var warnings = new LogLines();
        using var logging = new LoggerFactory([warnings]);
        using var sweep = new RetentionSweep(
            node.Services.GetRequiredService<Database>(),
            node.Services.GetRequiredService<SweepTable>(),
            node.Services.GetRequiredService<RetentionSearch>(),
            node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>(),
            node.Services.GetRequiredService<AuditWriter>(),
            node.Services.GetRequiredService<DeliveryPolicy>(),
            new LaterClock(later),
            logging.CreateLogger<RetentionSweep>());
        await sweep.RunOnceAsync(CancellationToken.None);
        Assert.Empty(warnings);
    }
}
