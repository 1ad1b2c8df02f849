using System.CommandLine;

namespace Webhook.Cli;

/// <summary><c>audit list</c>.</summary>
internal static class AuditCommands
{
    public static Command Create()
    {
        var subscription = new Option<string?>("--subscription") { Description = "Only changes of this subscription" };
        var since = new Option<string?>("--since") { Description = "From this time on, ISO 8601 with an offset" };
        var until = new Option<string?>("--until") { Description = "Before this time" };
        var before = new Option<string?>("--before") { Description = "Go on where a page ended" };
        var limit = new Option<int>("--limit") { Description = "At most this many", DefaultValueFactory = _ => 100 };
        var list = new Command("list", "List changes, the newest first") { subscription, since, until, before, limit };
        list.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.GetAsync($"/v1/audit{ApiPath.Query(parsed, subscription, since, until, before, limit)}"),
                ConsoleOutput.AuditList));
        return new Command("audit", "See who changed what and when") { ApiConnection.Output, list };
    }
}
