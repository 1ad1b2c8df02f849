using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary><c>learner erase</c>.</summary>
internal static class LearnerCommands
{
    public static Command Create()
    {
        var email = new Option<string?>("--email") { Description = "The learner's e-mail address" };
        var id = new Option<string?>("--id") { Description = "Or the learner's id: user.id of the events" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only list what would be erased" };
        var erase = new Command("erase", "Erase all that is held about a learner, undelivered events too, and list what it was")
        {
            email,
            id,
            dryRun,
            Confirmation.Yes,
        };
        erase.Validators.Add(result =>
        {
            if (string.IsNullOrWhiteSpace(result.GetValue(email)) == string.IsNullOrWhiteSpace(result.GetValue(id)))
            {
                result.AddError("Name the learner with either --email or --id.");
            }
        });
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
                            parsed, "All events of this learner are deleted for good, also those that were not delivered yet.");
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
                            count == 0 ? "Nothing is held about this learner."
                            : parsed.GetValue(dryRun)
                                ? $"{ConsoleOutput.Events(count, "would", "would")} be erased. Nothing was changed."
                            : $"{ConsoleOutput.Events(count, "was", "were")} erased.");
                    }

                    return default;
                },
                print,
                _ => isComplete);
        });
        return new Command("learner", "Answer a learner's request to be forgotten") { ApiConnection.Output, erase };
    }
}
