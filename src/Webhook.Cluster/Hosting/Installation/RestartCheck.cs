using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cli;
using Webhook.Cluster.Api;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>Checks that a running node could start again with today's settings. Only reads.</summary>
internal static class RestartCheck
{
    /// <exception cref="InvalidSettingsException">A setting, an encryption key or the database server is unusable.</exception>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public static async Task RunAsync(string[] args, TextWriter output)
    {
        var options = Node.ReadCommandOptions(args, adjust: null, leavesSqlite: false);
        ServingRules.Require(options);
        if (HttpOptions.Parse(options.Http.Url) is { Scheme: "https" })
        {
            CheckHttpsCertificate(args);
        }

        await CheckServersAsync(options.Persistence);
        var keys = await ReadKeysAsync(options);
        if (keys.Unreadable.Count > 0)
        {
            throw new InvalidSettingsException(
                $"These settings cannot decrypt the encryption keys: {string.Join(", ", keys.Unreadable)}. Put the original "
                    + "secrets certificate back, or list it in Webhook:Secrets:Previous. If those keys are lost for good, run "
                    + "\"sudo systemctl stop webhook\" first, which skips this check.");
        }

        if (keys.LockOut is { } problem)
        {
            throw new InvalidSettingsException(problem);
        }

        if (keys.Usable.Count == 0)
        {
            output.WriteLine(
                "Warning: No node has used the database in these settings. Any subscriptions and queued events stay behind in "
                    + "the previous database.");
        }
    }

    private static void CheckHttpsCertificate(string[] args)
    {
        using var configuration = SettingsFiles.Load(args);
        var environment = new HostingEnvironment { ContentRootPath = AppContext.BaseDirectory };
        var certificate = new HttpsCertificate(configuration, environment, NullLogger<HttpsCertificate>.Instance);
        certificate.Refresh();
        if (certificate.ExpiresAt is null && !string.IsNullOrEmpty(configuration["Kestrel:Certificates:Default:Path"]))
        {
            throw new InvalidSettingsException(
                "Cannot load the certificate in Kestrel:Certificates:Default. Check that the node's user can read its files, "
                    + "and that the key and Password match the certificate.");
        }
    }

    private static async Task CheckServersAsync(PersistenceOptions options)
    {
        var engine = DatabaseEngine.Get(options.Provider);
        if (await DatabaseTls.FindFaultAsync(engine, engine.ApplySharedDefaults(ConnectionStrings.Resolve(options))) is { } fault)
        {
            throw new InvalidSettingsException(fault);
        }

        await CommitDurability.RequireAsync(options, CancellationToken.None);
    }

    private static async Task<StoredKeys> ReadKeysAsync(WebhookOptions options)
    {
        if (ConnectionStrings.FilePath(options.Persistence) is { } file && !File.Exists(file))
        {
            return new StoredKeys([], []);
        }

        await using var database = Node.OpenReadOnly(options.Persistence);
        await database.OpenAsync(CancellationToken.None);
        using var keys = new ReadOnlyKeyRing(options.Secrets, ConnectionStrings.FolderPath(options.Persistence), database);
        return await keys.ReadAsync(CancellationToken.None);
    }
}
