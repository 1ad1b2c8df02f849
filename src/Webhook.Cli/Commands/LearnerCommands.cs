using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary><c>learner find | erase</c>.</summary>
internal static class LearnerCommands
{
    public static Command Create()
    {
        var email = new Option<string?>("--email") { Description = "The learner's email address" };
        var id = new Option<string?>("--id") { Description = "The learner's id (user.id in events), instead of --email" };
        var dryRun = new Option<bool>("--dry-run") { Description = "List what would be erased, without erasing it" };
        var erase = new Command("erase", "Erase all of a learner's data, even queued and parked events, and list them")
        {
            email,
            id,
            dryRun,
            Confirmation.Yes,
        };
        var find = LearnerFindCommand.Create(email, id);
        Array.ForEach([find, erase], command => command.Validators.Add(result =>
        {
            if (string.IsNullOrWhiteSpace(result.GetValue(email)) == string.IsNullOrWhiteSpace(result.GetValue(id)))
            {
                result.AddError("Specify the learner with either --email or --id.");
            }
        }));
        erase.SetAction(parsed =>
        {
            Action<JsonElement> print = ApiConnection.PrintsJson(parsed) ? ConsoleOutput.Json : ConsoleOutput.Erased;
            var (isComplete, count) = (true, 0);
            return ApiConnection.RunAsync(
                parsed,
                async api =>
                {
                    if (!parsed.GetValue(dryRun))
                    {
                        Confirmation.Ask(
                            parsed, "This permanently deletes all of the learner's events, including queued and parked events.");
                    }

                    // Each request is time-limited, and returns a cursor for the next request.
                    string? after = null;
                    do
                    {
                        var page = await api.PostAsync(
                            "/v1/erasures",
                            new
                            {
                                email = parsed.GetValue(email),
                                id = parsed.GetValue(id),
                                dry_run = parsed.GetValue(dryRun),
                                after,
                            });
                        print(page);
                        count += page.GetProperty("events").GetArrayLength();
                        isComplete &= page.GetProperty("unanswered").GetArrayLength() == 0;
                        after = page.GetProperty("next").GetString();
                    }
                    while (after is not null);

                    if (!ApiConnection.PrintsJson(parsed))
                    {
                        Console.WriteLine(
                            count == 0 ? "No data was found for this learner."
                            : parsed.GetValue(dryRun)
                                ? $"{ConsoleOutput.Events(count, "would", "would")} be erased. Nothing was changed."
                            : $"{ConsoleOutput.Events(count, "was", "were")} erased.");
                    }

                    return default;
                },
                print,
                _ => isComplete);
        });
        return new Command("learner", "Find or erase a learner's events") { ApiConnection.Output, find, erase };
    }
}
