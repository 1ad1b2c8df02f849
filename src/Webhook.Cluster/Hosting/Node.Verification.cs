using Webhook.Cli;
using Webhook.Cluster.Clustering;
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
    internal static IDatabaseVerifier CreateVerifier(string[] args) => CreateVerifier(args, IgnoreNetwork);

    /// <summary>Builds a node for a command that uses its services, but never starts it.</summary>
    /// <exception cref="InvalidSettingsException">A setting is invalid, or a settings file cannot be read.</exception>
    internal static WebApplication CreateForCommand(string[] args)
    {
        try
        {
            return Create(args, static _ => { }, adjust: IgnoreNetwork);
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            throw new InvalidSettingsException(error);
        }
    }

    /// <summary>A command that joins no cluster needs no address.</summary>
    internal static void IgnoreNetwork(WebhookOptions options)
    {
        options.Remoting = new RemotingOptions();
        options.Cluster = new ClusterOptions();
    }

    /// <inheritdoc cref="CreateVerifier(string[])"/>
    internal static IDatabaseVerifier CreateVerifier(string[] args, Action<WebhookOptions>? adjust) =>
        CreateVerifier(ReadCommandOptions(args, adjust, leavesSqlite: false));

    internal static WebhookOptions ReadCommandOptions(string[] args, Action<WebhookOptions>? adjust, bool leavesSqlite)
    {
        try
        {
            using var configuration = SettingsFiles.CreateBuilder(args).Configuration;
            return ReadOptions(args, configuration, argumentsOnly: false, adjust, leavesSqlite).Options;
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            throw new InvalidSettingsException(error);
        }
    }

    internal static DatabaseVerifier CreateVerifier(WebhookOptions options, string? dataFolder = null) => new(
        DatabaseEngine.Get(options.Persistence.Provider).DescribeLocation(ConnectionStrings.Resolve(options.Persistence)),
        () => OpenReadOnly(options.Persistence),
        database => new ReadOnlyKeyRing(
            options.Secrets, dataFolder ?? ConnectionStrings.FolderPath(options.Persistence), database),
        SchemaCreationService.AllTables,
        options.Persistence.Statement,
        TimeProvider.System);

    internal static ReadOnlyDatabase OpenReadOnly(PersistenceOptions options) =>
        new(options.Provider, ConnectionStrings.Resolve(options));
}
