using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary>The <c>subscription replays</c> command.</summary>
internal static class ReplaysCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var toContinue = ReplayOption("--continue", "Id of a stopped or interrupted replay; queues the rest of its events");
        var toDismiss = ReplayOption("--dismiss", "Id of a replay to forget; the rest of its events will not be queued");
        var command = new Command("replays", "Show the status of time range replays, or continue or dismiss a replay")
        {
            id, toContinue, toDismiss, Confirmation.Yes,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(toContinue) is not null && result.GetResult(toDismiss) is not null)
            {
                result.AddError("Give either --continue or --dismiss.");
            }
        });
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api =>
            {
                var path = $"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}/replays";
                if (parsed.GetValue(toDismiss) is { } dismissed)
                {
                    Confirmation.Ask(parsed, $"The rest of the events of replay {dismissed} will not be queued.");
                    return api.DeleteAsync($"{path}/{dismissed}");
                }

                return parsed.GetValue(toContinue) is { } continued
                    ? api.PostAsync($"{path}/{continued}/continue")
                    : api.GetAsync(path);
            },
            response =>
            {
                if (parsed.GetValue(toDismiss) is { } dismissed)
                {
                    Console.WriteLine($"Replay {dismissed} was dismissed.");
                }
                else if (parsed.GetValue(toContinue) is not null)
                {
                    ConsoleOutput.Fields(response);
                }
                else
                {
                    PrintList(response.GetProperty("replays"));
                }
            }));
        return command;
    }

    private static Option<string?> ReplayOption(string name, string description) =>
        new Option<string?>(name) { Description = description }.Checked(
            id => id.Length > 0 && id.All(char.IsAsciiHexDigit) ? null : "Expected a replay's id, such as 5f3a9c1e.");

    private static void PrintList(JsonElement replays)
    {
        if (replays.GetArrayLength() == 0)
        {
            ConsoleOutput.Note("No time range replay is running or unfinished.");
        }

        foreach (var (index, replay) in replays.EnumerateArray().Index())
        {
            if (index > 0)
            {
                Console.WriteLine();
            }

            ConsoleOutput.Fields(replay);
        }
    }
}
