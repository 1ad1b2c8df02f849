using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Opens a node's database, and registers the services that create and repair its tables.</summary>
internal static class DatabaseSetup
{
    public static Database Open(PersistenceOptions options, Action? throwIfPaused)
    {
        if (ConnectionStrings.FilePath(options) is { } file)
        {
            RestoreMarker.MarkSqliteBackup(file);
        }

        return Database.Open(options.Provider, ConnectionStrings.Resolve(options), throwIfPaused);
    }

    public static IServiceCollection AddWebhookDatabase(this IServiceCollection services, Database database) =>
        services
            .AddSingleton(database)
            .AddSingleton<SchemaCreationService>()
            .AddHostedService(s => s.GetRequiredService<SchemaCreationService>())
            .AddSingleton<ITableCreator>(s => s.GetRequiredService<SchemaCreationService>())
            .AddSingleton<IKeyEncryption, KeyEncryptionCommand>()
            .AddSingleton<IDatabaseRepair, DatabaseRepair>();
}
