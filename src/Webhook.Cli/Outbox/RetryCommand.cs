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
        var retry = new Command("retry", "Queue events again that were rejected as Invalid, or resent with an unselected type")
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
        var rows = await table.Rejected.ListAsync(named is [] ? null : named.ToHashSet(StringComparer.Ordinal), default);
        var byState = rows.ToLookup(row => row.State);
        if (byState.Contains(RejectedRowState.Retryable))
        {
            Confirm(parsed, CountBySubscription(byState[RejectedRowState.Retryable]));
        }

        var queued = await table.Rejected.RetryAsync(rows, default);
        var stillInvalid = byState[RejectedRowState.StillInvalid].Count();
        var corrected = byState[RejectedRowState.Corrected].Count();
        if (ApiConnection.PrintsJson(parsed))
        {
            var list = CountBySubscription(rows)
                .Select(count => new JsonObject { ["id"] = count.Subscription, ["rejected"] = count.Count });
            var result = new JsonObject
            {
                ["queued"] = queued,
                ["subscriptions"] = new JsonArray([.. list]),
                ["skipped"] = new JsonObject { ["still_invalid"] = stillInvalid, ["corrected"] = corrected },
            };
            Console.WriteLine(result.ToJsonString());
        }
        else if (rows.Count == 0)
        {
            var scope = named is [] ? "" : $" for {string.Join(", ", named)}";
            Console.WriteLine($"The outbox has no events{scope} that were rejected as Invalid, or for their type.");
        }
        else
        {
            Print(queued, stillInvalid, corrected);
        }
    }

    private static void Print(int queued, int stillInvalid, int corrected)
    {
        Console.WriteLine(queued == 0
            ? "No events were queued."
            : $"Queued {ConsoleOutput.Events(queued, "again", "again")}. A running relay or service sends them.");
        if (stillInvalid > 0)
        {
            Console.WriteLine(
                $"Skipped {ConsoleOutput.Events(stillInvalid, "that is", "that are")} still invalid. "
                + "The column lesson_outbox.reason says what to correct.");
        }

        if (corrected > 0)
        {
            Console.WriteLine($"Skipped {ConsoleOutput.Events(corrected, "that was", "that were")} already corrected.");
        }
    }

    private static List<(string Subscription, int Count)> CountBySubscription(IEnumerable<RejectedRow> rows) =>
    [
        .. rows.CountBy(row => row.Subscription)
            .OrderByDescending(count => count.Value).ThenBy(count => count.Key, StringComparer.Ordinal)
            .Select(count => (count.Key, count.Value)),
    ];

    /// <summary>Writes to standard error, like the prompt, so that the list stays visible if the output is redirected.</summary>
    private static void Confirm(ParseResult parsed, List<(string Subscription, int Count)> counts)
    {
        Console.Error.WriteLine("Rejected events to retry:");
        var width = counts.Max(count => OutboxTable.ToSafeId(count.Subscription).Length);
        foreach (var (subscription, count) in counts)
        {
            Console.Error.WriteLine($"  {OutboxTable.ToSafeId(subscription).PadRight(width)}  {count}");
        }

        Console.Error.WriteLine(ReusedIdWarning);
        Confirmation.Ask(parsed, "This sends these events to the cluster again.");
    }
}
