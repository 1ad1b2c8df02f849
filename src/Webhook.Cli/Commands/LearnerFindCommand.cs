using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary>The <c>learner find</c> command.</summary>
internal static class LearnerFindCommand
{
    public static readonly JsonSerializerOptions Api = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter() },
    };

    public static Command Create()
    {
        var learner = new LearnerOptions();
        var subscription = new Option<string?>("--subscription")
        {
            Description = "Search only this subscription, which is much faster",
        };
        var customer = new Option<string?>("--customer") { Description = "Search only this customer's subscriptions" };
        var since = TimeOption.Create("--since", "Only events received at or after this time, which is faster");
        var until = TimeOption.Create("--until", "Only events received before this time");
        var after = new Option<string?>("--after") { Description = "Cursor from a search that stopped early" };
        var limit = new Option<int>("--limit")
        {
            Description = "Maximum number of results",
            DefaultValueFactory = _ => LearnerEvents.DefaultLimit,
        };
        var command = new Command("find", "List a learner's events in one or all subscriptions, including rejected events")
        {
            subscription,
            customer,
            since,
            until,
            after,
            limit,
        };
        learner.AddTo(command);
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            async api =>
            {
                var found = await FindAsync(api, parsed, parsed.GetValue(after));
                for (var requests = 1; found.Next is { } next && requests < LearnerEvents.MaxRequests; requests++)
                {
                    found = found.Merge(await FindAsync(api, parsed, next));
                }

                return JsonSerializer.SerializeToElement(found.KeepNewest(parsed.GetValue(limit)), Api);
            },
            found => Print(
                found, parsed.GetRequiredValue(CommandLine.Url), isContinued: parsed.GetValue(after) is not null,
                isById: learner.Read(parsed).Id is not null),
            found => found.GetProperty("next").GetString() is null && found.GetProperty("unanswered").GetArrayLength() == 0));
        return command;

        async Task<LearnerEvents> FindAsync(ApiConnection api, ParseResult parsed, string? cursor) => Read(
            await api.PostAsync(
                "/v1/learners/search",
                new
                {
                    email = learner.Read(parsed).Email,
                    id = learner.Read(parsed).Id,
                    subscription = parsed.GetValue(subscription),
                    customer = parsed.GetValue(customer),
                    since = parsed.GetValue(since),
                    until = parsed.GetValue(until),
                    // The node rejects a limit that is out of range.
                    limit = parsed.GetValue(limit) is >= 1 and < LearnerEvents.MaxLimit
                        ? LearnerEvents.MaxLimit
                        : parsed.GetValue(limit),
                    after = cursor,
                }));
    }

    private static LearnerEvents Read(JsonElement response)
    {
        try
        {
            return response.Deserialize<LearnerEvents>(Api)!;
        }
        catch (JsonException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private static void Print(JsonElement response, Uri node, bool isContinued, bool isById)
    {
        var found = Read(response);
        PrintEvents(response, node.GetLeftPart(UriPartial.Path).TrimEnd('/'));
        var searched = $"{found.Subscriptions}{(isContinued ? " more" : "")} subscription{(found.Subscriptions == 1 ? "" : "s")}";
        var count = ConsoleOutput.Events(found.Events.Count + found.Omitted, "was", "were");
        // A name is taken for an id, and then finds nothing.
        var by = isById && found.Events.Count == 0 ? " by learner id" : "";
        Note($"Searched {found.Subscription ?? searched}{by}; {count} found.");
        if (found.Covered is [_, ..] covered)
        {
            Note($"Subscriptions of {found.Customer}: {string.Join(", ", covered)}");
        }

        Note(found.Scope);
        if (found.Events.Any(e => e.Probable))
        {
            Note(EventReasons.Probable);
        }

        if (found.Omitted > 0)
        {
            Note($"Only the newest {found.Events.Count} are shown. Raise --limit, or set --until.");
        }

        RelatedOutput.Print(RelatedOutput.Describe(found.Related));
        if (found.RelatedOmitted > 0)
        {
            Note($"Only the newest {found.Related.Count} related events are shown. Raise --limit, or set --until.");
        }

        if (found.Unanswered.Count > 0)
        {
            Note($"Could not search these subscriptions completely; search again: {string.Join(", ", found.Unanswered)}");
        }

        if (found.Next is { } next)
        {
            var options = (found.Subscription ?? found.Customer) is null ? "--subscription or --since" : "--since";
            Note($"The search is not finished. For a faster search, set {options}. Continue with --after {next}");
        }
        else if (found is { Unanswered.Count: 0, Events.Count: > 0 })
        {
            Note(found.Warning ?? "If a result is not listed, --output json has the possible causes in other_causes.");
        }
        else if (found.Unanswered.Count == 0)
        {
            if (found.Warning is { } warning)
            {
                Note(warning);
            }

            Note("For possible causes, see \"A learner's result is missing\" in docs/troubleshooting.md.");
        }
    }

    /// <summary>Prints a learner's events. On a terminal each gets a paragraph, because reasons and links are long.</summary>
    private static void PrintEvents(JsonElement found, string nodeUrl)
    {
        string[] columns =
        [
            "state", "subscription", "event_id", "lesson", "at", "delivered_at", "reason", "link", "name", "learner_id", "match",
            "completed_at", "delay",
        ];
        var events = found.GetProperty("events").EnumerateArray().ToList();
        columns = JsonTable.WithType(columns, events);
        var rows = events.Select(row => Array.ConvertAll(columns, name => name switch
        {
            "link" => nodeUrl + Text(row.GetProperty("path")),
            "name" => NestedCell(row, "learner", "name"),
            "delay" => NestedCell(row, "delay", "explanation"),
            "learner_id" => NestedCell(row, "learner", "id"),
            "match" => row.GetProperty("probable").GetBoolean() ? "probable" : "",
            "lesson" => NestedCell(row, "lesson", "title"),
            "type" => Cell(row, name),
            _ => FormatValue(name, row.GetProperty(name)),
        })).ToList();
        if (TextLayout.IsRedirected)
        {
            new TextTable(columns, rows).Print();
            return;
        }

        // Scripts rely on the columns' positions, while people read the times in order.
        string[] order =
        [
            "state", "subscription", "event_id", "type", "lesson", "completed_at", "at", "delivered_at", "reason", "delay",
            "link", "name", "learner_id", "match",
        ];
        foreach (var (row, e) in rows.Zip(events))
        {
            var fields = order.Intersect(columns).Select(name =>
                (Name: name == "completed_at" ? EventOutput.NameOfTime(e) : name, Value: row[Array.IndexOf(columns, name)]));
            TextLayout.PrintFields([.. fields.Where(field => field.Value.Length > 0)]);
            Console.WriteLine();
        }
    }

    private static void Note(string text)
    {
        if (TextLayout.IsRedirected)
        {
            Console.Error.WriteLine(TerminalText.Escape(text));
        }
        else
        {
            TextLayout.PrintWrapped("", TerminalText.Escape(text));
        }
    }
}
