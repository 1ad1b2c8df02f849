using System.CommandLine;
using System.Text.Json;
using Webhook.Cli.Transfer;

namespace Webhook.Cli;

/// <summary>The <c>audit list</c> command.</summary>
internal static class AuditCommands
{
    private const int MaxPageSize = 1_000;

    public static Command Create()
    {
        var subscription = new Option<string?>("--subscription") { Description = "Only changes to this subscription" };
        var since = TimeOption.Create("--since", "Only changes at or after this time");
        var until = TimeOption.Create("--until", "Only changes before this time");
        var before = new Option<string?>("--before") { Description = "Cursor from the previous page" };
        var limit = new Option<int>("--limit") { Description = "Maximum number of results", DefaultValueFactory = _ => 100 };
        var all = new Option<bool>("--all") { Description = "All results instead of one page" };
        var list = new Command("list", "List changes, newest first") { subscription, since, until, before, limit, all };
        list.Validators.Add(result =>
        {
            if (result.GetValue(all) && (result.GetResult(limit) is { Implicit: false } || result.GetResult(before) is not null))
            {
                result.AddError("--all lists every page, so omit --limit and --before.");
            }
        });
        list.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            async api =>
            {
                using var throttle = new RequestThrottle(Console.Error, TimeProvider.System);
                return parsed.GetValue(all)
                    ? await ReadAllAsync(api, throttle, ApiPath.Query(parsed, subscription, since, until))
                    : await api.GetAsync($"/v1/audit{ApiPath.Query(parsed, subscription, since, until, before, limit)}");
            },
            Print));
        return new Command("audit", "View the audit log") { ApiConnection.Output, list };
    }

    /// <summary>Joins all pages into one, so that an interrupted command prints nothing instead of a part.</summary>
    public static async Task<JsonElement> ReadAllAsync(ApiConnection api, RequestThrottle throttle, QueryString filter)
    {
        var changes = new List<JsonElement>();
        string? next = null;
        do
        {
            var query = filter.Add("limit", $"{MaxPageSize}") + (next is null ? default : QueryString.Create("before", next));
            var page = await throttle.SendAsync(() => api.GetAsync($"/v1/audit{query}"));
            changes.AddRange(page.GetProperty("changes").EnumerateArray());
            next = page.GetProperty("next").GetString();
        }
        while (next is not null);

        return JsonSerializer.SerializeToElement(new { changes, next });
    }

    public static void Print(JsonElement page)
    {
        var rows = page.GetProperty("changes").EnumerateArray();
        JsonTable.Print(rows, ["at", "by", "change", "subscription", "detail", "result", "discarded"]);
        ConsoleOutput.NextPageHint(page, "--before");
    }
}
