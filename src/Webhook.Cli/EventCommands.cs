using System.CommandLine;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cli;

/// <summary><c>event send | list | show | compare | drop | statement</c>.</summary>
internal static class EventCommands
{
    private static readonly Option<string> Subscription = new Option<string>("--subscription")
    {
        Description = "The subscription's id",
        Required = true,
    }.Checked(Ids.CheckAnySubscriptionId);
    private static readonly Argument<string> Id = ApiPath.EventArgument();

    public static Command Create() =>
        new("event", "Hand over events, and see what became of them")
        {
            ApiConnection.Output, Send(), List(), Show(), Compare(), Drop(), Statement(),
        };

    private static Command Send()
    {
        var file = new Argument<string>("file") { Description = "File with one event's JSON payload; - for standard input" };
        var id = new Option<string?>("--id")
        {
            Description = "The event's id; by default made of the payload, so that sending a file twice is a duplicate",
        }.Checked(Ids.CheckEventId);
        var command = new Command("send", "Hand over an event from a file") { file, Subscription, id };
        command.SetAction(async (parsed, cancellation) =>
        {
            var path = parsed.GetRequiredValue(file);
            byte[] payload;
            try
            {
                payload = path == "-" ? await ReadInputAsync(cancellation) : await File.ReadAllBytesAsync(path, cancellation);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                Console.Error.WriteLine($"file: {e.Message}");
                return 1;
            }

            // Hash the canonical payload, so that differently formatted copies of an event get the same id.
            LessonPayload.Parse(payload, out var canonical);
            var eventId = parsed.GetValue(id)
                ?? $"sha256-{Convert.ToHexStringLower(SHA256.HashData(canonical ?? payload))[..32]}";
            using var content = new ByteArrayContent(payload);
            content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
            return await ApiConnection.RunAsync(
                parsed,
                api => api.SendAsync(HttpMethod.Post, PathOf(parsed), content, ("Idempotency-Key", eventId)),
                ConsoleOutput.Fields);
        });
        return command;
    }

    private static Command List()
    {
        var state = new Option<string>("--state")
        {
            Description = $"One of {string.Join(", ", EventFilter.States)}",
            DefaultValueFactory = _ => EventFilter.All,
        };
        var search = new Option<string?>("--search")
        {
            Description = "Only with this in the event's id, or in the learner's name or e-mail address",
        };
        var since = new Option<string?>("--since")
        {
            Description = "From this time on, ISO 8601 with an offset: when it was delivered, or else accepted",
        };
        var until = new Option<string?>("--until") { Description = "Before this time" };
        var after = new Option<string?>("--after") { Description = "Go on where a page ended" };
        var limit = new Option<int>("--limit") { Description = "At most this many", DefaultValueFactory = _ => 100 };
        var command = new Command("list", "List events: undelivered, parked and delivered ones")
        {
            Subscription,
            state,
            search,
            since,
            until,
            after,
            limit,
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.GetAsync($"{PathOf(parsed)}{ApiPath.Query(parsed, state, search, since, until, after, limit)}"),
                ConsoleOutput.EventList));
        return command;
    }

    private static Command Show()
    {
        var command = new Command("show", "Show an event: payload, attempts, and commands for curl and PowerShell that send it")
        {
            Id,
            Subscription,
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(parsed, api => api.GetAsync(EventPathOf(parsed)), ConsoleOutput.Event));
        return command;
    }

    private static Command Compare()
    {
        var command = new Command("compare", "Say what only refused events have in common") { Subscription };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                api => api.GetAsync($"{ApiPath.ForSubscription(parsed.GetRequiredValue(Subscription))}/comparison"),
                ConsoleOutput.Comparison));
        return command;
    }

    private static Command Drop()
    {
        var command = new Command("drop", "Drop an event that was not delivered, for good")
        {
            Id,
            Subscription,
            Confirmation.Yes,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api =>
            {
                Confirmation.Ask(parsed, $"{parsed.GetValue(Id)} will never be delivered, and its payload is deleted.");
                return api.DeleteAsync(EventPathOf(parsed));
            },
            _ => Console.WriteLine($"{TerminalText.Escape(parsed.GetRequiredValue(Id))} was dropped, and will not be sent.")));
        return command;
    }

    private static Command Statement()
    {
        var since = new Option<string?>("--since")
        {
            Description = "Accepted from this time on, ISO 8601 with an offset; by default a month before --until",
        };
        var until = new Option<string?>("--until") { Description = "Accepted before this time; by default now" };
        var command = new Command("statement", "Print each event with its number and what became of it, as CSV for a spreadsheet")
        {
            Subscription,
            since,
            until,
        };
        command.SetAction(parsed =>
            ApiConnection.RunAsync(
                parsed,
                async api =>
                {
                    await using var output = Console.OpenStandardOutput();
                    await api.DownloadAsync(
                        $"{ApiPath.ForSubscription(parsed.GetRequiredValue(Subscription))}/statement"
                            + ApiPath.Query(parsed, since, until),
                        output);
                    return default;
                },
                ConsoleOutput.Fields));
        return command;
    }

    private static string PathOf(ParseResult parsed) =>
        $"{ApiPath.ForSubscription(parsed.GetRequiredValue(Subscription))}/events";

    private static string EventPathOf(ParseResult parsed) =>
        ApiPath.ForEvent(parsed.GetRequiredValue(Subscription), parsed.GetRequiredValue(Id));

    private static async Task<byte[]> ReadInputAsync(CancellationToken cancellation)
    {
        using var buffer = new MemoryStream();
        await Console.OpenStandardInput().CopyToAsync(buffer, cancellation);
        return buffer.ToArray();
    }
}
