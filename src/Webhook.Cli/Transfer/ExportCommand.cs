using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Webhook.Cli.Transfer;

/// <summary><c>subscription export</c>: writes all subscriptions in a form that <c>import</c> reads.</summary>
internal static class ExportCommand
{
    public static Command Create()
    {
        var command = new Command("export", "Write all subscriptions without their secrets, as CSV or with --output json");
        command.SetAction(parsed => ApiConnection.RunAsync(parsed, api => RunAsync(api, parsed), _ => { }));
        return command;
    }

    private static async Task<JsonElement> RunAsync(ApiConnection api, ParseResult parsed)
    {
        using var throttle = new RequestThrottle(Console.Error, TimeProvider.System);
        // Write nothing before the last page, so that an interrupted export cannot pass for a complete one.
        var (subscriptions, unanswered) = (new List<JsonElement>(), new List<string>());
        for (string? after = ""; after is not null;)
        {
            var path = after.Length == 0 ? "/v1/export" : $"/v1/export?after={Uri.EscapeDataString(after)}";
            var page = await throttle.SendAsync(() => api.GetAsync(path));
            subscriptions.AddRange(page.GetProperty("subscriptions").EnumerateArray());
            unanswered.AddRange(page.GetProperty("unanswered").EnumerateArray().Select(id => id.GetString()!));
            after = page.GetProperty("next").GetString();
        }

        var isJson = ApiConnection.PrintsJson(parsed);
        // Spreadsheets need the byte order mark to detect UTF-8.
        await using (var output = new StreamWriter(Console.OpenStandardOutput(), new UTF8Encoding(!isJson)))
        {
            if (isJson)
            {
                // One subscription per line, so that errors name a line and people can remove one.
                var lines = subscriptions.Select(subscription => $"\n{ToAscii(WithRemovals(subscription))}");
                await output.WriteAsync($"{{\"subscriptions\":[{string.Join(',', lines)}\n]}}\n");
            }
            else
            {
                SubscriptionCsv.Write(subscriptions, output);
            }
        }

        return unanswered.Count == 0
            ? default
            : throw new ApiException("The export is incomplete. These subscriptions did not respond:")
            {
                FieldErrors = unanswered,
            };
    }

    /// <summary>Windows PowerShell decodes redirected output with the console's code page, which damages other text.</summary>
    private static string ToAscii(string json) => string.Concat(json.Select(c => c <= '~' ? $"{c}" : $"\\u{(int)c:x4}"));

    /// <summary>Adds a null for each secret that is not set, so that an import removes it.</summary>
    private static string WithRemovals(JsonElement exported)
    {
        var fields = JsonObject.Create(exported)!;
        foreach (var name in ((string[])["authorization", "secret"]).Where(name => !(bool)fields[$"{name}_set"]!))
        {
            fields[name] = null;
        }

        // An import keeps the headers in headers_set.
        fields["headers"] = null;
        return fields.ToJsonString(ImportCommand.Json);
    }
}
