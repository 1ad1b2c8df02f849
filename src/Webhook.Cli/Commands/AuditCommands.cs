using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The <c>audit list</c> command.</summary>
internal static class AuditCommands
{
    public static Command Create()
    {
        var subscription = new Option<string?>("--subscription") { Description = "Only changes to this subscription" };
        var since = TimeOption.Create("--since", "Only changes at or after this time");
        var until = TimeOption.Create("--until", "Only changes before this time");
        var before = new Option<string?>("--before") { Description = "Cursor from the previous page" };
        var limit = new Option<int>("--limit") { Description = "Maximum number of results", DefaultValueFactory = _ => 100 };
        var list = new Command("list", "List changes, newest first") { subscription, since, until, before, limit };
        list.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.GetAsync($"/v1/audit{ApiPath.Query(parsed, subscription, since, until, before, limit)}"),
                ConsoleOutput.AuditList));
        return new Command("audit", "View the audit log") { ApiConnection.Output, list };
    }
}
