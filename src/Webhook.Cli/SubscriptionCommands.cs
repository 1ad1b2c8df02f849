using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary>
/// <c>subscription list | show | attempts | set | cancel | pause | resume | replay | test | secret | preview | link | unlink |
/// contact | verify-contact</c>.
/// </summary>
internal static class SubscriptionCommands
{
    private static readonly Argument<string> Id = ApiPath.SubscriptionArgument();

    public static Command Create() => new("subscription", "Look at subscriptions and steer them")
    {
        ApiConnection.Output,
        List(), Show(), AttemptsCommand.Create(), SubscriptionSetCommand.Create(), Cancel(),
        ActionCommand("pause", "Pause: accept and queue events, send nothing"),
        ActionCommand("resume", "Try now; all retries are available again"),
        Replay(), Test(), Secret(), Preview(), Link(), Unlink(), ContactCommands.Show(), ContactCommands.Verify(),
    };

    private static Command List()
    {
        var phase = new Option<string?>("--phase") { Description = "Only this phase; Idle stands for Idle and Delivering" };
        var after = new Option<string?>("--after") { Description = "Start after this id" };
        var limit = new Option<int>("--limit") { Description = "At most this many", DefaultValueFactory = _ => 100 };
        var command = new Command("list", "List subscriptions by id") { phase, after, limit };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.GetAsync($"/v1/subscriptions{ApiPath.Query(parsed, phase, after, limit)}"),
                ConsoleOutput.SubscriptionList));
        return command;
    }

    private static Command Show()
    {
        var command = new Command("show", "Show a subscription with its latest attempts") { Id };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            async api =>
            {
                var path = PathOf(parsed);
                var subscription = await api.GetAsync(path);
                if (ApiConnection.PrintsJson(parsed))
                {
                    return subscription;
                }

                ConsoleOutput.Subscription(subscription);
                return await api.GetAsync($"{path}/attempts");
            },
            ConsoleOutput.Attempts));
        return command;
    }

    private static Command Cancel()
    {
        var command = new Command(
            "cancel",
            "Stop sending and accepting; what is held is kept for Persistence:Retention, in which set continues with it")
        {
            Id,
            Confirmation.Yes,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            async api =>
            {
                var path = PathOf(parsed);
                if (Confirmation.IsNeeded(parsed))
                {
                    var held = await api.GetAsync(path);
                    Confirmation.Ask(
                        parsed,
                        $"{parsed.GetValue(Id)} will neither send nor accept events. It "
                            + $"holds {held.GetProperty("undelivered")} undelivered and {held.GetProperty("parked")} parked "
                            + "events: "
                            + "they are held back, and lost unless it is created again within Persistence:Retention.");
                }

                return await api.DeleteAsync(path);
            },
            ConsoleOutput.Subscription));
        return command;
    }

    private static Command ActionCommand(string verb, string description)
    {
        var command = new Command(verb, description) { Id };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(parsed, api => api.PostAsync($"{PathOf(parsed)}/{verb}"), ConsoleOutput.Subscription));
        return command;
    }

    private static Command Replay()
    {
        var events = new Option<string[]>("--event") { Description = "An event's id; may be given several times" };
        var all = new Option<bool>("--all") { Description = "All that are parked" };
        var since = new Option<string?>("--since")
        {
            Description = "From this time on, ISO 8601 with an offset; delivered ones too",
        };
        var until = new Option<string?>("--until") { Description = "Before this time" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only count what --since would send again" };
        var command = new Command("replay", "Queue events again: --event, --all, or --since with --until")
        {
            Id,
            events,
            all,
            since,
            until,
            dryRun,
            Confirmation.Yes,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            async api =>
            {
                var path = $"{PathOf(parsed)}/replay";
                if (parsed.GetValue(since) is not null && !parsed.GetValue(dryRun) && Confirmation.IsNeeded(parsed))
                {
                    var counted = await api.PostAsync(path, Body(parsed, isDryRun: true));
                    Confirmation.Ask(
                        parsed, $"{ConsoleOutput.Events(counted.GetProperty("queued").GetInt64(), "is", "are")} sent again.");
                }

                return await api.PostAsync(path, Body(parsed, parsed.GetValue(dryRun)));
            },
            ConsoleOutput.Fields));
        return command;

        object Body(ParseResult parsed, bool isDryRun) => new
        {
            events = parsed.GetValue(events) is { Length: > 0 } ids ? ids : null,
            all = parsed.GetValue(all) ? true : (bool?)null,
            since = parsed.GetValue(since),
            until = parsed.GetValue(until),
            dry_run = isDryRun ? true : (bool?)null,
        };
    }

    private static Command Test()
    {
        var command = new Command("test", "POST a sample payload and report the outcome; exit code 1 unless it was delivered")
        {
            Id,
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.PostAsync($"{PathOf(parsed)}/test"),
                ConsoleOutput.Test,
                response => response.GetProperty("outcome").GetString() == "Delivered"));
        return command;
    }

    private static Command Secret()
    {
        var command = new Command("secret", "Make a signing secret and show it once; the one before it signs too for 24 hours")
        {
            Id,
            Confirmation.Yes,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            async api =>
            {
                var path = PathOf(parsed);
                if (Confirmation.IsNeeded(parsed) && await api.GetAsync(path) is var current
                    && current.GetProperty("secret_set").GetBoolean())
                {
                    Confirmation.Ask(
                        parsed,
                        $"This rotates the signing secret of {parsed.GetValue(Id)}. The current secret stops working in 24 hours"
                            + (current.TryGetProperty("previous_secret_until", out _) ? ", and the previous secret now." : "."));
                }

                return await api.PostAsync($"{path}/secret");
            },
            ConsoleOutput.Lines));
        return command;
    }

    private static Command Preview()
    {
        var transformation = new Option<string?>("--transformation")
        {
            Description = "JMESPath expression; - reads it from standard input",
            Required = true,
        };
        var eventId = new Option<string?>("--event") { Description = "An event's id; the sample if not given" };
        var command = new Command("preview", "Show what a transformation makes of an event; exit code 1 if it fails")
        {
            Id,
            transformation,
            eventId,
        };
        command.SetAction(parsed =>
            !StdinSecret.TryReadAll(parsed, transformation, out var expression)
                ? Task.FromResult(1)
                : ApiConnection.RunAsync(
                    parsed,
                    api =>
                        api.PostAsync(
                            $"{PathOf(parsed)}/preview", new { transformation = expression, @event = parsed.GetValue(eventId) }),
                    ConsoleOutput.Preview,
                    response => response.GetProperty("error").ValueKind == JsonValueKind.Null));
        return command;
    }

    private static Command Link()
    {
        var validFor = new Option<string?>("--valid-for")
        {
            Description = "How long, as [days.]hours:minutes:seconds; 7.00:00:00 by default, 30.00:00:00 at most",
        };
        var command = new Command(
            "link", "Make a link that opens this one subscription to its customer; whoever has it has the customer's rights")
        {
            Id,
            validFor,
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.PostAsync($"{PathOf(parsed)}/link", new { valid_for = parsed.GetValue(validFor) }),
                ConsoleOutput.Lines));
        return command;
    }

    private static Command Unlink()
    {
        var command = new Command(
            "unlink", "Revoke all links that were made for the customer until now, and end the sessions opened with them")
        {
            Id,
            Confirmation.Yes,
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api =>
                {
                    Confirmation.Ask(parsed, $"The customer of {parsed.GetValue(Id)} will need a new link.");
                    return api.DeleteAsync($"{PathOf(parsed)}/links");
                },
                _ =>
                    Console.WriteLine(
                        $"No link to {TerminalText.Escape(parsed.GetRequiredValue(Id))} that was made until now opens it any "
                            + "more.")));
        return command;
    }

    private static string PathOf(ParseResult parsed) => ApiPath.ForSubscription(parsed.GetRequiredValue(Id));
}
