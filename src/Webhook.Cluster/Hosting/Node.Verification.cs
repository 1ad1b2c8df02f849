using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Verification;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

public static partial class Node
{
    /// <summary>
    /// Creates the verifier for the database that a node with the same settings would use. No node is built, because that would
    /// create the SQLite file and the key folder.
    /// </summary>
    /// <exception cref="InvalidSettingsException">A setting is invalid, or a settings file cannot be read.</exception>
    internal static IDatabaseVerifier CreateVerifier(string[] args)
    {
        try
        {
            var host = new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory };
            using var configuration = WebApplication.CreateBuilder(host).Configuration;
            var (options, _) = ReadOptions(args, configuration, argumentsOnly: false);
            var persistence = options.Persistence;
            var connectionString = ConnectionStrings.Resolve(persistence);
            return new DatabaseVerifier(
                DatabaseEngine.Get(persistence.Provider).DescribeLocation(connectionString),
                () => new ReadOnlyDatabase(persistence.Provider, connectionString),
                database => new ReadOnlyKeyRing(options.Secrets, ConnectionStrings.FolderPath(persistence), database),
                persistence.Statement,
                TimeProvider.System);
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            throw new InvalidSettingsException(error);
        }
    }
}
