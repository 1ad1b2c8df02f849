using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The <c>outbox list</c> command.</summary>
internal static class OutboxCommands
{
    public static Command Create()
    {
        var list = new Command("list", "List each outbox's checkpoint, and whether it has resent what the database lost");
        list.SetAction(parsed => ApiConnection.RunAsync(parsed, api => api.GetAsync("/v1/outboxes"), ConsoleOutput.OutboxList));
        return new Command("outbox", "View the senders' outboxes") { ApiConnection.Output, list };
    }
}
