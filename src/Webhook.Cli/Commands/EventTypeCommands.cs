using System.CommandLine;
using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary><c>event types</c> and <c>event types check</c>.</summary>
internal static class EventTypeCommands
{
    private const string CatalogPath = "/v1/event-types";

    /// <summary>More names could exceed the length of a URL, so the check then reads all subscriptions.</summary>
    private const int MaxTypesInQuery = 50;

    public static Command Create(INodeHost host)
    {
        var command = new Command("types", "List the event types that customers are offered; JSON output has their examples")
        {
            Check(host),
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.GetAsync(CatalogPath),
                catalog => JsonTable.Print(catalog.GetProperty("event_types").EnumerateArray(), ["type", "description"])));
        return command;
    }

    private static Command Check(INodeHost host)
    {
        var folder = new Argument<string>("folder") { Description = "Folder with the new examples, as NAME.json" };
        var command = new Command(
            "check",
            "Try customers' filters and transformations on new examples, without changing anything; exits with 1 for any finding")
        {
            folder,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed, api => CheckAsync(api, host, parsed.GetRequiredValue(folder)), Print,
            report => report.GetProperty("passed").GetBoolean()));
        return command;
    }

    private static async Task<JsonElement> CheckAsync(ApiConnection api, INodeHost host, string folder)
    {
        var proposed = ReadFolder(host, folder);
        using var throttle = new RequestThrottle(Console.Error, TimeProvider.System);
        var change = new CatalogChange(await throttle.SendAsync(() => api.GetAsync(CatalogPath)), proposed, host);
        if (change.Added.Count == proposed.Count)
        {
            throw new ApiException(
                $"Nothing can be compared, because the node's catalog has no example of {EventTypeList.Describe(change.Added)}.");
        }

        var types = change.Changed.Count > MaxTypesInQuery ? null : string.Join(',', change.Changed);
        var export = new ExportReader(
            throttle, after => api.GetAsync($"/v1/export{Query(("types", types), ("after", after))}"));
        if (change.Changed.Count > 0)
        {
            await export.ReadAsync();
        }

        return JsonSerializer.SerializeToElement(change.Check(export.Subscriptions, export.Unanswered), CatalogReport.Json);

        static QueryString Query(params (string Name, string? Value)[] parameters) => QueryString.Create(
            parameters.Where(parameter => parameter.Value?.Length > 0).Select(p => KeyValuePair.Create(p.Name, p.Value)));
    }

    /// <exception cref="ApiException">The folder has no examples, or a node would skip one of its files.</exception>
    private static IReadOnlyDictionary<string, byte[]> ReadFolder(INodeHost host, string folder)
    {
        if (!Directory.Exists(folder))
        {
            throw new ApiException($"folder: {folder} is not a folder. Name the folder that contains the examples.");
        }

        var (examples, problems) = host.ReadCatalog(folder);
        if (problems.Count > 0)
        {
            throw new ApiException("Nothing was checked. Fix these files:") { FieldErrors = problems };
        }

        return examples.Count > 0
            ? examples
            : throw new ApiException($"folder: {folder} has no examples. Save each as NAME.json, such as course.completed.json.");
    }

    private static void Print(JsonElement json)
    {
        var report = json.Deserialize<CatalogReport>(CatalogReport.Json)!;
        if (report.Findings.Count > 0)
        {
            JsonTable.Print(json.GetProperty("findings").EnumerateArray(), ["subscription", "type", "expression", "detail"]);
        }

        var affected = report.Findings.DistinctBy(finding => finding.Subscription).Count();
        ConsoleOutput.Note(report.ChangedTypes.Count == 0
            ? "No example differs from the node's catalog."
            : $"Checked {CountText.Count(report.Checked, "subscription")} with expressions for "
                + $"{EventTypeList.Describe(report.ChangedTypes)}: {CountText.Count(affected, "is", "are")} affected.");
        Note("Not checked, because the node's catalog has no example", report.NewTypes);
        Note("Not checked, because the folder has no example", report.MissingTypes);
        Note("Not checked, because these subscriptions did not reply", report.Unanswered);

        static void Note(string reason, IReadOnlyList<string> names)
        {
            if (names.Count > 0)
            {
                ConsoleOutput.Note(TerminalText.Escape($"{reason}: {string.Join(", ", names)}."));
            }
        }
    }
}
