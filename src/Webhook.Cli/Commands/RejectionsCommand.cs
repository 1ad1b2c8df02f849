using System.CommandLine;
using System.Text.Json;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary>The <c>subscription rejections</c> command.</summary>
internal static class RejectionsCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var limit = new Option<int>("--limit") { Description = "Maximum number of results", DefaultValueFactory = _ => 100 };
        var unresolved = new Option<bool?>("--unresolved") { Description = "Only events that count toward the warning" };
        var command = new Command("rejections", "List the latest events that the cluster rejected") { id, limit, unresolved };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => api.GetAsync(
                $"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}/rejections{ApiPath.Query(parsed, limit, unresolved)}"),
            Print));
        return command;
    }

    private static void Print(JsonElement list) => JsonTable.Print(
        list.GetProperty("rejections").EnumerateArray(),
        JsonTable.WithType(
            ["at", "event_id", "reason", "detail", "accepted_later", "resolved", "lesson"],
            list.GetProperty("rejections").EnumerateArray()),
        (row, column) => column == "lesson" ? NestedCell(row, "lesson", "title") : Cell(row, column));
}
