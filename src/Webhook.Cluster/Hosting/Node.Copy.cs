using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

public static partial class Node
{
    internal static WebhookOptions ReadCopyOptions(string[] args)
    {
        try
        {
            var host = new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory };
            using var configuration = WebApplication.CreateBuilder(host).Configuration;
            return ReadOptions(args, configuration, argumentsOnly: false, IgnoreNetwork, leavesSqlite: true).Options;
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            throw new InvalidSettingsException(error);
        }

        static void IgnoreNetwork(WebhookOptions options)
        {
            options.Remoting = new();
            options.Cluster = new();
        }
    }

    internal static DatabaseVerifier CreateVerifier(WebhookOptions options, string dataFolder) => new(
        DatabaseEngine.Get(options.Persistence.Provider).DescribeLocation(ConnectionStrings.Resolve(options.Persistence)),
        () => OpenReadOnly(options.Persistence), database => new ReadOnlyKeyRing(options.Secrets, dataFolder, database),
        SchemaCreationService.AllTables, options.Persistence.Statement, TimeProvider.System);
}
