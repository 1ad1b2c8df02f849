using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Prints API responses as human-readable text.</summary>
internal static class ConsoleOutput
{
    /// <summary>The relaxed encoder still escapes control characters, which a terminal would interpret.</summary>
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>
    /// Prints the response on one line. Control characters are escaped, which does not change the JSON's meaning.
    /// </summary>
    public static void Json(JsonElement response) => Console.WriteLine(TerminalText.Escape(response.GetRawText()));

    /// <summary>Formats a count with its verb: <c>1 event is</c>, <c>2 events are</c>.</summary>
    public static string Events(long count, string singular, string plural) =>
        CountText.Count(count, $"event {singular}", $"events {plural}");

    public static void SubscriptionList(JsonElement page)
    {
        var rows = page.GetProperty("subscriptions").EnumerateArray().ToList();
        string[] columns = ["id", "status", "host", "phase", "undelivered", "parked", "due_at", "last_error", "rejected"];
        Print(new TextTable(
            columns, rows.ConvertAll(row => Array.ConvertAll(columns, c => c == "status" ? StatusOf(row) : Column(row, c)))));
        NextPageHint(page, "--after");
    }

    /// <summary>Prints a subscription, with one line for each problem and for its retry state.</summary>
    public static void Subscription(JsonElement subscription)
    {
        var fields = FieldsOf(
            subscription,
            except:
            [
                "status", "problems", "filter_results", "retry", "oauth", "client_certificate", "trusted_ca", "deferred_reason",
                "parked_reason", "rejected", "outages",
            ]);
        if (subscription.TryGetProperty("problems", out var problems))
        {
            fields.Insert(1, ("status", Column(subscription, "status")));
            fields.InsertRange(2, problems.EnumerateArray().Select(problem => ("problem", DescribeProblem(problem))));
        }

        fields.AddRange(
            from field in subscription.EnumerateObject()
            where field.Name is "client_certificate" or "trusted_ca"
            let isList = field.Value.ValueKind == JsonValueKind.Array
            from certificate in isList ? field.Value.EnumerateArray().ToArray() : [field.Value]
            select (
                field.Name,
                $"{Column(certificate, "subject")}, issued by {Column(certificate, "issuer")}, "
                + $"valid until {FormatValue("expires_at", certificate.GetProperty("expires_at"))}"));
        if (subscription.TryGetProperty("rejected", out var rejected))
        {
            var latest = FormatValue("latest_at", rejected.GetProperty("latest_at"));
            fields.Add(("rejected", $"{CountRejected(rejected)}, latest {latest}: {Column(rejected, "detail")}"));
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
            var error = Column(reason.Value, "error") is { Length: > 0 } own ? own : $"HTTP {Column(reason.Value, "status")}";
            fields.Add((reason.Name, $"{Column(reason.Value, "event_id")}: {error} {Column(reason.Value, "excerpt")}"));
        }

        var retry = subscription.GetProperty("retry");
        if (retry.ValueKind == JsonValueKind.Object)
        {
            var due = FormatValue("due_at", retry.GetProperty("due_at"));
            var number = $"{Text(retry.GetProperty("number"))} of {Text(retry.GetProperty("of"))}";
            fields.Add(("retry", due.Length == 0 ? number : $"{number}, due {due}"));
            fields.Add(("last_error", Text(retry.GetProperty("last_error"))));
        }

        TextLayout.PrintFields(fields);
    }

    public static void Outages(JsonElement subscription)
    {
        if (!subscription.TryGetProperty("outages", out var outages))
        {
            return;
        }

        Console.WriteLine();
        TextLayout.PrintFields([.. outages.EnumerateArray().Select(outage => ("outage", DescribeOutage(outage)))]);
    }

    public static void LastAttempts(JsonElement list)
    {
        const int shown = 5;
        Attempts(list, shown);
        if (list.GetProperty("attempts").GetArrayLength() > shown)
        {
            Note("For earlier attempts, run `webhook subscription attempts`.");
        }
    }

    public static void Attempts(JsonElement list, int limit = int.MaxValue)
    {
        Console.WriteLine();
        var attempts = list.GetProperty("attempts").EnumerateArray().Take(limit).ToList();
        Rows(attempts, "started_at", "event_id", "outcome", "status", "duration_ms", "error", "excerpt");
    }

    /// <summary>Prints an attempt as a single log-style line.</summary>
    public static void Attempt(JsonElement attempt)
    {
        string?[] parts =
        [
            ParseTimestamp("started_at", attempt.GetProperty("started_at")) is { } time ? Utc(time) : null,
            Text(attempt.GetProperty("event_id")) is { Length: > 0 } id ? id : "(erased)",
            Text(attempt.GetProperty("outcome")),
            Text(attempt.GetProperty("status")),
            $"{attempt.GetProperty("duration_ms").GetDouble().ToString("0", CultureInfo.InvariantCulture)} ms",
            Text(attempt.GetProperty("error")),
            Text(attempt.GetProperty("excerpt")),
        ];
        Console.WriteLine(string.Join("  ", parts.Where(part => !string.IsNullOrEmpty(part))));
    }

    public static void EventList(JsonElement page)
    {
        var rows = page.GetProperty("events").EnumerateArray().ToList();
        var table = TableOf(
            rows, "event_id", "state", "name", "email", "lesson", "number", "accepted_at", "delivered_at", "refusals",
            "next_due_at", "delay");
        Print(table.Fits ? table : NarrowEventTable(rows));
        foreach (var e in page.TryGetProperty("rejected", out var rejected) ? rejected.EnumerateArray().ToList() : [])
        {
            Note($"Rejected as {Column(e, "reason")}: {Column(e, "event_id")}, {Column(e, "at")}. {Column(e, "detail")}");
        }

        if (page.TryGetProperty("retained_since", out var retained))
        {
            Note(
                $"Events that were delivered or filtered before {Utc(retained.GetDateTimeOffset())} may have expired. "
                    + "For those, run `webhook event statement`.");
        }

        if (page.TryGetProperty("searched_back_to", out var searched))
        {
            Note($"Searched back to {FormatValue("searched_back_to", searched)} so far");
        }

        NextPageHint(page, "--after");
    }

    public static void EmptySearchHint(JsonElement page)
    {
        if (page.GetProperty("events").GetArrayLength() == 0 && !page.TryGetProperty("rejected", out _)
            && page.GetProperty("next").ValueKind == JsonValueKind.Null)
        {
            Note(
                "No event matches these filters. Rejections are found only with --state all, by event id, lesson, learner id "
                    + "or full email address. `webhook learner find` also searches expired and dropped events.");
        }
    }

    /// <summary>Prints how refused events differ from accepted events, one difference per line.</summary>
    public static void Comparison(JsonElement compared)
    {
        foreach (var difference in compared.GetProperty("differences").EnumerateArray())
        {
            Console.WriteLine(Text(difference.GetProperty("text")));
        }

        Console.WriteLine(
            $"Compared {Text(compared.GetProperty("refused"))} refused and {Text(compared.GetProperty("accepted"))} accepted "
            + $"events{(compared.GetProperty("differences").GetArrayLength() == 0 ? "; found no clear difference" : "")}");
    }

    /// <summary>Prints a learner's events. On a terminal each gets a paragraph, because reasons and links are long.</summary>
    public static void LearnerEvents(JsonElement found, string nodeUrl)
    {
        string[] columns =
        [
            "state", "subscription", "event_id", "lesson", "at", "delivered_at", "reason", "link", "name", "learner_id", "match",
            "completed_at", "delay",
        ];
        var rows = found.GetProperty("events").EnumerateArray().Select(row => Array.ConvertAll(columns, name => name switch
        {
            "link" => nodeUrl + Text(row.GetProperty("path")),
            "name" => Column(row, name),
            "delay" => ExplainDelay(row),
            "learner_id" => row.GetProperty("learner") is { ValueKind: JsonValueKind.Object } found ? Column(found, "id") : "",
            "match" => row.GetProperty("probable").GetBoolean() ? "probable" : "",
            "lesson" when row.GetProperty(name).ValueKind == JsonValueKind.Object => Column(row, name),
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
            "state", "subscription", "event_id", "lesson", "completed_at", "at", "delivered_at", "reason", "delay", "link",
            "name", "learner_id", "match",
        ];
        foreach (var row in rows)
        {
            var fields = order.Select(name => (Name: name, Value: row[Array.IndexOf(columns, name)]));
            TextLayout.PrintFields([.. fields.Where(field => field.Value.Length > 0)]);
            Console.WriteLine();
        }
    }

    /// <summary>Prints the events that an erasure request removed.</summary>
    public static void Erased(JsonElement page)
    {
        if (page.GetProperty("events").GetArrayLength() > 0)
        {
            Rows(page.GetProperty("events").EnumerateArray().ToList(), "subscription", "event_id", "state", "at", "probable");
        }

        if (page.GetProperty("unanswered") is var unanswered && unanswered.GetArrayLength() > 0)
        {
            Console.WriteLine(
                $"The erasure may be incomplete. These subscriptions timed out or have corrupt records: {Text(unanswered)}. "
                    + "Run the command again; if they are still listed, run `webhook database verify`.");
        }
    }

    public static void Rejections(JsonElement list) =>
        Rows(
            [.. list.GetProperty("rejections").EnumerateArray()], "at", "event_id", "reason", "detail", "accepted_later",
            "resolved", "lesson");

    public static void AuditList(JsonElement page)
    {
        var rows = page.GetProperty("changes").EnumerateArray().ToList();
        Rows(rows, "at", "by", "change", "subscription", "detail", "result", "discarded");
        NextPageHint(page, "--before");
    }

    public static void OutboxList(JsonElement list)
    {
        var rows = list.GetProperty("outboxes").EnumerateArray().ToList();
        string[] columns = ["id", "status", "resending", "checked_until", "updated_at", "silent", "retired"];
        Print(new TextTable(
            columns, rows.ConvertAll(row => Array.ConvertAll(columns, c => c == "status" ? OutboxStatus(row) : Column(row, c)))));
        var silent = rows.FindAll(IsSilent);
        foreach (var outbox in silent)
        {
            Note($"{Column(outbox, "id")} has been silent since {FormatValue("updated_at", outbox.GetProperty("updated_at"))}.");
        }

        if (silent.Count > 0)
        {
            Note("Check each silent outbox's relay or service. If an outbox is no longer used, run `webhook outbox retire ID`.");
        }

        static bool IsSilent(JsonElement outbox) => Column(outbox, "silent") == "true";

        // The API's status describes the last checkpoint, however old that is.
        static string OutboxStatus(JsonElement outbox) => (IsSilent(outbox), Column(outbox, "status")) switch
        {
            (true, "current") => "silent",
            (true, var status) => $"silent, {status}",
            (false, var status) => status,
        };
    }

    /// <summary>Prints an event with its payload and attempts. The curl and PowerShell commands are never wrapped.</summary>
    public static void Event(JsonElement detail)
    {
        var fields = FieldsOf(detail, except: ["payload", "attempts", "curl", "powershell", "completed_at", "delay"]);
        if (detail.TryGetProperty("completed_at", out var completed))
        {
            var accepted = fields.FindIndex(field => field.Name == "accepted_at");
            fields.Insert(accepted, ("completed_at", FormatValue("completed_at", completed)));
        }

        if (ExplainDelay(detail) is { Length: > 0 } delay)
        {
            fields.Add(("delay", delay));
        }

        TextLayout.PrintFields(fields);
        Attempts(detail);
        Console.WriteLine();
        Block("", JsonSerializer.Serialize(detail.GetProperty("payload"), Indented));
        foreach (var command in new[] { "curl", "powershell" })
        {
            // Nodes older than 0.5 do not return a PowerShell command.
            if (detail.TryGetProperty(command, out var text))
            {
                Console.WriteLine();
                Block("", text.GetString()!);
            }
        }
    }

    /// <summary>Prints a test's outcome, then its request and response in the style of <c>curl -v</c>.</summary>
    public static void Test(JsonElement report)
    {
        TextLayout.PrintFields(FieldsOf(report, except: ["request", "response"]));
        Message("> ", report.GetProperty("request"));
        Message("< ", report.GetProperty("response"));
    }

    /// <summary>Prints a flat JSON object, one field per line.</summary>
    public static void Fields(JsonElement response) => TextLayout.PrintFields(FieldsOf(response));

    /// <summary>Prints a flat JSON object without wrapping, so that its values can be copied.</summary>
    public static void Lines(JsonElement response)
    {
        foreach (var field in response.EnumerateObject())
        {
            Console.WriteLine($"{field.Name}  {FormatValue(field.Name, field.Value)}");
        }
    }

    /// <summary>Prints a transformation's result as JSON, or its error to standard error.</summary>
    public static void Preview(JsonElement response)
    {
        if (response.GetProperty("error").GetString() is not { } error)
        {
            Console.WriteLine(JsonSerializer.Serialize(response.GetProperty("result"), Indented));
            return;
        }

        var position = response.GetProperty("position");
        Console.Error.WriteLine(
            TerminalText.Escape(position.ValueKind == JsonValueKind.Null ? error : $"Character {position}: {error}"));
    }

    /// <summary>The kinds of all open problems, or the status if there are none.</summary>
    private static string StatusOf(JsonElement row) =>
        row.TryGetProperty("problems", out var problems) && problems.GetArrayLength() > 0
            ? string.Join(", ", problems.EnumerateArray().Select(problem => Column(problem, "kind")))
            : Column(row, "status");

    private static string ExplainDelay(JsonElement e) =>
        e.TryGetProperty("delay", out var delay) && delay.ValueKind == JsonValueKind.Object ? Column(delay, "explanation") : "";

    private static string DescribeProblem(JsonElement problem) =>
        $"{Column(problem, "kind")}: {Column(problem, "message")}"
        + (problem.TryGetProperty("since", out var since) ? $" Since {FormatValue("since", since)}" : "");

    private static string DescribeOutage(JsonElement outage)
    {
        var start = outage.GetProperty("started_at").GetDateTimeOffset();
        var end = outage.GetProperty("ended_at").GetDateTimeOffset();
        var suspended = outage.GetProperty("suspended").GetBoolean() ? ", suspended" : "";
        return $"{Utc(start)} to {Utc(end)} ({TimeText.Format(end - start)}{suspended}): {Column(outage, "error")}";
    }

    private static void Message(string prefix, JsonElement message)
    {
        if (message.ValueKind != JsonValueKind.Object)
        {
            return;
        }

        Console.WriteLine();
        Block(prefix, message.GetProperty("start_line").GetString()!);
        foreach (var header in message.GetProperty("headers").EnumerateArray())
        {
            Block(prefix, $"{header.GetProperty("name").GetString()}: {header.GetProperty("value").GetString()}");
        }

        Block(prefix, "");
        Block(prefix, message.GetProperty("body").GetString()!);
    }

    /// <summary>Prints multi-line text, starting each line with <paramref name="prefix"/>.</summary>
    private static void Block(string prefix, string text)
    {
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            Console.WriteLine(prefix + TerminalText.Escape(line));
        }
    }

    /// <summary>Prints the option that fetches the next page, if any.</summary>
    public static void NextPageHint(JsonElement page, string option)
    {
        if (Text(page.GetProperty("next")) is { Length: > 0 } next)
        {
            Note($"Next page: {option} {next}");
        }
    }

    /// <summary>
    /// A compact event table for narrow terminals. It shows the first available of delivery time, next attempt and acceptance
    /// time.
    /// </summary>
    private static TextTable NarrowEventTable(List<JsonElement> rows)
    {
        return new(
            ["event_id", "state", "when", "number", "learner", "lesson", "delay"],
            rows.ConvertAll<string[]>(row =>
            [
                Column(row, "event_id"),
                Column(row, "state"),
                First(row, "delivered_at", "next_due_at", "accepted_at"),
                Column(row, "number"),
                First(row, "name", "email"),
                Column(row, "lesson"),
                Column(row, "delay"),
            ]));

        static string First(JsonElement row, params string[] names) =>
            names.Select(name => Column(row, name)).FirstOrDefault(cell => cell.Length > 0, "");
    }

    private static void Rows(List<JsonElement> rows, params string[] columns) => Print(TableOf(rows, columns));

    private static void Print(TextTable table)
    {
        table.Print();
        if (!TextLayout.IsRedirected)
        {
            Console.WriteLine($"{table.Count} shown");
        }
    }

    /// <summary>Prints a note about a table. In a pipe it would look like a row, so it goes to standard error.</summary>
    public static void Note(string text) => (TextLayout.IsRedirected ? Console.Error : Console.Out).WriteLine(text);

    private static TextTable TableOf(List<JsonElement> rows, params string[] columns) =>
        new(columns, [.. rows.Select(row => Array.ConvertAll(columns, column => Column(row, column)))]);

    private static List<(string Name, string Value)> FieldsOf(JsonElement response, params string[] except) =>
    [
        .. response.EnumerateObject().Where(field => !except.Contains(field.Name))
            .Select(field => (field.Name, FormatValue(field.Name, field.Value))),
    ];

    /// <summary>Formats a field's value. Timestamps are shown both in UTC and relative to now.</summary>
    private static string FormatValue(string name, JsonElement value) =>
        ParseTimestamp(name, value) is { } time ? $"{Utc(time)} ({TimeText.Format(time, DateTimeOffset.UtcNow)})" : Text(value);

    /// <summary>
    /// Formats a table cell from a field of the row or of its learner. On a terminal, timestamps are only relative, to save
    /// space. The cell is empty if an older node omits the field.
    /// </summary>
    private static string Column(JsonElement row, string name) =>
        !row.TryGetProperty(name, out var value)
            ? row.TryGetProperty("learner", out var learner) && learner.ValueKind == JsonValueKind.Object
                ? Column(learner, name)
                : ""
        : name == "lesson" ? Column(value, "title")
        : name == "delay" ? Column(value, "summary")
        : name == "rejected" && value.ValueKind == JsonValueKind.Object ? CountRejected(value)
        : !TextLayout.IsRedirected && ParseTimestamp(name, value) is { } time
            ? TimeText.Format(time, DateTimeOffset.UtcNow)
        : FormatValue(name, value);

    private static string CountRejected(JsonElement summary) =>
        summary.GetProperty("count").GetInt32() == 0
            ? "unknown"
            : $"{(summary.GetProperty("has_more").GetBoolean() ? "at least " : "")}{summary.GetProperty("count")}";

    private static string Utc(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>
    /// Parses a timestamp field. Such fields are recognized by name, because an event id may look like a timestamp.
    /// </summary>
    private static DateTimeOffset? ParseTimestamp(string name, JsonElement value) =>
        name.Split('_')[^1] is "at" or "since" or "until" or "to"
        && value.ValueKind == JsonValueKind.String
        && value.TryGetDateTimeOffset(out var time)
            ? time
            : null;

    private static string Text(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => "",
        JsonValueKind.String => TerminalText.Escape(value.GetString()!),
        JsonValueKind.Array => string.Join(", ", value.EnumerateArray().Select(Text)),
        _ => TerminalText.Escape(value.GetRawText()),
    };
}
