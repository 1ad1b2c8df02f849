using System.CommandLine;
using Webhook.Cli;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>Checks that this version would accept a running relay's database. An outage is no reason to stay behind.</summary>
internal static class RelayCheck
{
    /// <param name="args">The relay's arguments.</param>
    /// <exception cref="InvalidSettingsException">The database's setting is invalid, or a server cannot be verified.</exception>
    public static async Task RunAsync(string[] args)
    {
        var relay = new Command(RelayCommand.Name) { OutboxConnection.Option };
        if (await OutboxConnection.From(relay.Parse(args)).FindTlsFaultAsync() is { } fault)
        {
            throw new InvalidSettingsException(fault);
        }
    }
}
