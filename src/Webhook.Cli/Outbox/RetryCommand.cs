using System.CommandLine;
using System.Text.Json.Nodes;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Cli;

/// <summary>The <c>outbox retry</c> command.</summary>
internal static class RetryCommand
{
    private const string ReusedIdWarning =
        "Warning: If one of these subscription ids now belongs to another customer, that customer gets the events. "
        + "To retry only some subscriptions, use --subscription.";

    public static Command Create()
    {
        var subscriptions = new Option<string[]>("--subscription")
        {
            Description = "Retry only this subscription's events. Can be repeated",
            HelpName = "id",
        };
        var retry = new Command("retry", "Queue the events that were rejected as Invalid again, in your service's database")
        {
            OutboxConnection.Option, subscriptions, Confirmation.Yes,
        };
        retry.SetAction(parsed => OutboxCommands.ReportErrorsAsync(() => RunAsync(parsed, parsed.GetValue(subscriptions) ?? [])));
        return retry;
    }

    private static async Task RunAsync(ParseResult parsed, string[] named)
    {
        OutboxCommands.CheckSubscriptions(named);
        var table = OutboxConnection.From(parsed).CreateTable(TimeSpan.Zero, new StandardErrorLogger("Warning"));
        var counts = await table.Invalid.CountAsync(named is [] ? null : named.ToHashSet(StringComparer.Ordinal), default);
        var queued = 0;
        if (counts.Count > 0)
        {
            Confirm(parsed, counts);
            // A subscription whose first event was rejected during the prompt was not confirmed.
            queued = await new LessonOutbox([table], logger: null).RetryAsync(counts.Select(count => count.Subscription));
        }

        if (ApiConnection.PrintsJson(parsed))
        {
            var list = counts.Select(count => new JsonObject { ["id"] = count.Subscription, ["rejected"] = count.Count });
            var result = new JsonObject { ["queued"] = queued, ["subscriptions"] = new JsonArray([.. list]) };
            Console.WriteLine(result.ToJsonString());
        }
        else if (counts.Count == 0)
        {
            var scope = named is [] ? "" : $" for {string.Join(", ", named)}";
            Console.WriteLine($"The outbox has no events{scope} that were rejected as Invalid.");
        }
        else
        {
            Console.WriteLine($"Queued {ConsoleOutput.Events(queued, "again", "again")}. A running relay or service sends them.");
        }
    }

    /// <summary>Writes to standard error, like the prompt, so that the list stays visible if the output is redirected.</summary>
    private static void Confirm(ParseResult parsed, List<(string Subscription, long Count)> counts)
    {
        Console.Error.WriteLine("Events that were rejected as Invalid:");
        var width = counts.Max(count => OutboxTable.ToSafeId(count.Subscription).Length);
        foreach (var (subscription, count) in counts)
        {
            Console.Error.WriteLine($"  {OutboxTable.ToSafeId(subscription).PadRight(width)}  {count}");
        }

        Console.Error.WriteLine(ReusedIdWarning);
        Confirmation.Ask(parsed, "This sends these events to the cluster again.");
    }
}
