using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary><c>learner find | erase</c>.</summary>
internal static class LearnerCommands
{
    public static Command Create()
    {
        var learner = new LearnerOptions();
        var dryRun = new Option<bool>("--dry-run") { Description = "List what would be erased, without erasing it" };
        var subscription = new Option<string?>("--subscription")
        {
            Description = "Search and erase only in this subscription, which is much faster. 'database recover --erase' "
                + "still covers every customer",
        };
        var erase = new Command(
            "erase",
            "Erase all of a learner's data, even queued and parked events, and list them. Exit code: 0 done, 1 run it again, "
                + "3 done, but related events are left")
        {
            subscription,
            dryRun,
            Confirmation.Yes,
        };
        learner.AddToErasure(erase);
        var find = LearnerFindCommand.Create();
        erase.SetAction(async parsed =>
        {
            var (email, id) = learner.Read(parsed);
            var only = parsed.GetValue(subscription);
            var place = only is null ? "" : $" in {TerminalText.Escape(only)}";
            var (isComplete, count) = (true, 0);
            var listed = new HashSet<(string Subscription, EventKey Event)>();
            var related = new List<RelatedEvent>();
            var code = await ApiConnection.RunAsync(
                parsed,
                async api =>
                {
                    if (!parsed.GetValue(dryRun))
                    {
                        Confirmation.Ask(
                            parsed,
                            $"This permanently deletes all of the learner's events{place}, including queued and parked events."
                                + learner.WarnOfMentions(parsed));
                    }

                    // Each request is time-limited, and returns a cursor for the next request.
                    string? after = null;
                    string? scope;
                    do
                    {
                        var page = await api.PostAsync(
                            "/v1/erasures",
                            new
                            {
                                email,
                                id,
                                subscription = only,
                                dry_run = parsed.GetValue(dryRun),
                                with_mentions = learner.HasMentions(parsed) ? true : (bool?)null,
                                after,
                            });
                        related.AddRange(RelatedOutput.Read(page));
                        Print(page);
                        isComplete &= page.GetProperty("unanswered").GetArrayLength() == 0;
                        after = page.GetProperty("next").GetString();
                        scope = page.TryGetProperty("siblings", out _) ? Cell(page, "scope") : null;
                    }
                    while (after is not null);

                    if (!ApiConnection.PrintsJson(parsed))
                    {
                        Console.WriteLine(
                            count == 0 && related.Count == 0 ? $"No data was found for this learner{place}."
                            : parsed.GetValue(dryRun)
                                ? $"{ConsoleOutput.Events(count, "would", "would")} be erased. Nothing was changed."
                            : $"{ConsoleOutput.Events(count, "was", "were")} erased.");
                        if (only is not null)
                        {
                            Console.WriteLine(
                                $"{scope ?? "Other subscriptions were not searched."} To cover them, omit --subscription.");
                        }
                    }

                    return default;
                },
                Print,
                _ => isComplete);

            // Also after an error, because the next run cannot find these by the events that are now erased.
            if (!ApiConnection.PrintsJson(parsed))
            {
                RelatedOutput.Print(RelatedOutput.Describe(related.DistinctBy(e => e.Key)));
            }

            return code == 0 && related.Count > 0 && !parsed.GetValue(dryRun) ? RelatedOutput.ExitCode : code;

            void Print(JsonElement page)
            {
                // A page can repeat the events of earlier pages.
                var events = page.GetProperty("events").EnumerateArray().Where(e => !listed.Contains(Identify(e))).ToList();
                listed.UnionWith(events.Select(Identify));
                count += events.Count;
                if (ApiConnection.PrintsJson(parsed))
                {
                    var json = JsonObject.Create(page)!;
                    json["events"] = JsonSerializer.SerializeToNode(events);
                    ConsoleOutput.Json(JsonSerializer.SerializeToElement(json));
                }
                else
                {
                    PrintErased(events, page.GetProperty("unanswered"));
                }
            }
        });
        return new Command("learner", "Find or erase a learner's events") { ApiConnection.Output, find, erase };
    }

    private static (string, EventKey) Identify(JsonElement erased) => (
        erased.GetProperty("subscription").GetString()!,
        new EventKey(erased.GetProperty("event_id").GetString()!, erased.GetProperty("at").GetDateTimeOffset()));

    private static void PrintErased(List<JsonElement> events, JsonElement unanswered)
    {
        if (events.Count > 0)
        {
            JsonTable.Print(events, JsonTable.WithType(["subscription", "event_id", "state", "at", "probable"], events));
        }

        if (unanswered.GetArrayLength() > 0)
        {
            Console.WriteLine(
                $"The erasure may be incomplete. These subscriptions timed out or have corrupt records: {Text(unanswered)}. "
                    + "Run the command again; if they are still listed, run `webhook database verify`.");
        }
    }
}
