using System.CommandLine;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cli;
using Webhook.Outbox;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>Checks that this version would accept a running relay's database. An outage is no reason to stay behind.</summary>
internal static class RelayCheck
{
    /// <param name="args">The relay's arguments.</param>
    /// <exception cref="InvalidSettingsException">
    /// The database's setting is invalid, a server cannot be verified, or the outbox is open to a public API.
    /// </exception>
    public static async Task RunAsync(string[] args)
    {
        var relay = new Command(RelayCommand.Name) { OutboxConnection.Option };
        var database = OutboxConnection.From(relay.Parse(args));
        if ((await database.FindTlsFaultAsync() ?? await FindPublicAccessAsync(database)) is { } fault)
        {
            throw new InvalidSettingsException(fault);
        }
    }

    private static async Task<string?> FindPublicAccessAsync(OutboxConnection database)
    {
        if (database.Dialect != SqlDialect.PostgreSql)
        {
            return null;
        }

        try
        {
            var table = database.CreateTable(TimeSpan.Zero, NullLogger.Instance);
            return await table.PublicAccess.PredictRefusalAsync(CancellationToken.None);
        }
        catch (Exception e) when (e is IOException or NotSupportedException || Database.IsFault(e))
        {
            return null;
        }
    }
}
