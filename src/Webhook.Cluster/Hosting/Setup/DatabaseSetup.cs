using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Opens a node's database, and registers the services that create and repair its tables.</summary>
internal static class DatabaseSetup
{
    /// <param name="options">The node's settings.</param>
    /// <param name="isOwnProcess">Whether the process may be killed after a long process pause.</param>
    public static Database Open(WebhookOptions options, bool isOwnProcess)
    {
        Action? throwIfPaused = null;
        // A standalone node needs no pause guard, because no other node could take over its shards.
        if (isOwnProcess && !options.Cluster.IsStandalone)
        {
            throwIfPaused = ProcessPauseGuard.StartForProcess(PeerFailure.MinStableAfter).ThrowIfPaused;
        }

        return Database.Open(options.Persistence.Provider, ConnectionStrings.Resolve(options.Persistence), throwIfPaused);
    }

    public static IServiceCollection AddWebhookDatabase(this IServiceCollection services, Database database) =>
        services
            .AddSingleton(database)
            .AddSingleton<SchemaCreationService>()
            .AddHostedService(s => s.GetRequiredService<SchemaCreationService>())
            .AddSingleton<ITableCreator>(s => s.GetRequiredService<SchemaCreationService>())
            .AddSingleton<IDatabaseRepair, DatabaseRepair>();
}
