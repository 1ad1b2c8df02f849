using System.Text.Json;
using Webhook.Domain;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary>The text output of the <c>subscription</c> commands.</summary>
internal static class SubscriptionOutput
{
    public static void PrintList(JsonElement page)
    {
        string[] columns = ["id", "status", "host", "phase", "undelivered", "parked", "due_at", "last_error", "rejected"];
        var rows = page.GetProperty("subscriptions").EnumerateArray().ToList();
        if (rows.Exists(row => row.TryGetProperty("customer", out _) || row.TryGetProperty("name", out _)))
        {
            // These come last, because scripts rely on positions.
            columns = [.. columns, "customer", "name", "paused_by"];
        }

        JsonTable.Print(rows, columns, (row, column) => column switch
        {
            "status" => StatusOf(row),
            "rejected" when row.TryGetProperty(column, out var rejected) && rejected.ValueKind == JsonValueKind.Object =>
                CountRejected(rejected),
            _ => Cell(row, column),
        });
        ConsoleOutput.NextPageHint(page, "--after");
        if (page.TryGetProperty("unchecked", out var count))
        {
            ConsoleOutput.Note(
                $"The list leaves out {CountText.Count(count.GetInt32(), "subscription")} whose types are not known yet. Repeat "
                + "the command a few minutes after the upgrade is complete.");
        }
    }

    /// <summary>Prints a subscription, with one line for each problem and for its retry state.</summary>
    public static void Print(JsonElement subscription)
    {
        var fields = FieldsOf(
            subscription,
            except:
            [
                "status", "problems", "filter_results", "retry", "oauth", "client_certificate", "trusted_ca", "deferred_reason",
                "parked_reason", "undelivered_types", "rejected", "outages", "expressions",
            ]);
        if (subscription.TryGetProperty("expressions", out var entries))
        {
            fields.AddRange(
                from entry in entries.EnumerateObject()
                from expression in entry.Value.EnumerateObject()
                select ($"{entry.Name} {expression.Name}", Cell(entry.Value, expression.Name)));
        }

        if (subscription.TryGetProperty("problems", out var problems))
        {
            fields.Insert(1, ("status", Cell(subscription, "status")));
            fields.InsertRange(2, problems.EnumerateArray().Select(problem => ("problem", DescribeProblem(problem))));
        }

        fields.AddRange(
            from field in subscription.EnumerateObject()
            where field.Name is "client_certificate" or "trusted_ca"
            let isList = field.Value.ValueKind == JsonValueKind.Array
            from certificate in isList ? field.Value.EnumerateArray().ToArray() : [field.Value]
            select (
                field.Name,
                $"{Cell(certificate, "subject")}, issued by {Cell(certificate, "issuer")}, "
                + $"valid until {FormatValue("expires_at", certificate.GetProperty("expires_at"))}"));
        if (subscription.TryGetProperty("rejected", out var rejected))
        {
            var latest = FormatValue("latest_at", rejected.GetProperty("latest_at"));
            fields.Add(("rejected", $"{CountRejected(rejected)}, latest {latest}: {Cell(rejected, "detail")}"));
            if (rejected.TryGetProperty("first_at", out var first))
            {
                var last = rejected.GetProperty("latest_at").GetDateTimeOffset().AddSeconds(1);
                fields.Add(("resend", $"from {Utc(first.GetDateTimeOffset())} to {Utc(last)}"));
            }

            if (rejected.TryGetProperty("untracked", out var untracked) && untracked.GetInt32() > 0)
            {
                fields.Add(("untracked", $"{untracked}; after resending, run `webhook subscription resolve`"));
            }
        }

        if (subscription.TryGetProperty("oauth", out var client))
        {
            var options = string.Concat(
                FieldsOf(client, except: ["client_id", "token_url"]).Select(field => $", {field.Name} {field.Value}"));
            fields.Add(("oauth", $"{Text(client.GetProperty("client_id"))} at {Text(client.GetProperty("token_url"))}{options}"));
        }

        foreach (var reason in subscription.EnumerateObject().Where(field => field.Name is "deferred_reason" or "parked_reason"))
        {
            var error = Cell(reason.Value, "error") is { Length: > 0 } own ? own : $"HTTP {Cell(reason.Value, "status")}";
            fields.Add((reason.Name, $"{Cell(reason.Value, "event_id")}: {error} {Cell(reason.Value, "excerpt")}"));
        }

        var retry = subscription.GetProperty("retry");
        if (retry.ValueKind == JsonValueKind.Object)
        {
            var due = FormatValue("due_at", retry.GetProperty("due_at"));
            var number = $"{Text(retry.GetProperty("number"))} of {Text(retry.GetProperty("of"))}";
            fields.Add(("retry", due.Length == 0 ? number : $"{number}, due {due}"));
            if (retry.TryGetProperty("late_until", out var until))
            {
                var isLast = subscription.GetProperty("next_due_at") is { ValueKind: JsonValueKind.String } next
                    && next.GetDateTimeOffset() >= until.GetDateTimeOffset();
                fields.Add(("late_retries", isLast ? "one left" : $"until at least {Utc(until.GetDateTimeOffset())}"));
            }
            else if (retry.TryGetProperty("late_ended_at", out var ended))
            {
                fields.Add(("late_retries", $"none left; the last one failed at {Utc(ended.GetDateTimeOffset())}"));
            }

            fields.Add(("last_error", Text(retry.GetProperty("last_error"))));
        }

        TextLayout.PrintFields(fields);
    }

    public static void PrintOutages(JsonElement subscription)
    {
        if (!subscription.TryGetProperty("outages", out var outages))
        {
            return;
        }

        Console.WriteLine();
        TextLayout.PrintFields([.. outages.EnumerateArray().Select(outage => ("outage", DescribeOutage(outage)))]);
    }

    /// <summary>Prints a transformation's result as JSON, or its error to standard error.</summary>
    public static void PrintPreview(JsonElement response)
    {
        if (response.GetProperty("error").GetString() is not { } error)
        {
            Console.WriteLine(Indent(response.GetProperty("result")));
            return;
        }

        var position = response.GetProperty("position");
        Console.Error.WriteLine(
            TerminalText.Escape(position.ValueKind == JsonValueKind.Null ? error : $"Character {position}: {error}"));
    }

    /// <summary>The kinds of all open problems, or the status if there are none.</summary>
    private static string StatusOf(JsonElement row) =>
        row.TryGetProperty("problems", out var problems) && problems.GetArrayLength() > 0
            ? string.Join(", ", problems.EnumerateArray().Select(problem => Cell(problem, "kind")))
            : Cell(row, "status");

    private static string DescribeProblem(JsonElement problem) =>
        $"{Cell(problem, "kind")}: {Cell(problem, "message")}"
        + (problem.TryGetProperty("since", out var since) ? $" Since {FormatValue("since", since)}" : "");

    private static string DescribeOutage(JsonElement outage)
    {
        var start = outage.GetProperty("started_at").GetDateTimeOffset();
        var end = outage.GetProperty("ended_at").GetDateTimeOffset();
        var suspended = outage.GetProperty("suspended").GetBoolean() ? ", suspended" : "";
        return $"{Utc(start)} to {Utc(end)} ({TimeText.Format(end - start)}{suspended}): {Cell(outage, "error")}";
    }

    private static string CountRejected(JsonElement summary) =>
        summary.GetProperty("count").GetInt32() == 0
            ? "unknown"
            : $"{(summary.GetProperty("has_more").GetBoolean() ? "at least " : "")}{summary.GetProperty("count")}";
}
