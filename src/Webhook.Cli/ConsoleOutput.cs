using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Spectre.Console;
using Spectre.Console.Rendering;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Prints the API's answers for people.</summary>
internal static class ConsoleOutput
{
    /// <summary>Wider than any cell: a program that reads lines finds each value in one.</summary>
    private const int WidthWithoutTerminal = 10_000;

    /// <summary>Escapes control characters, which a terminal would obey.</summary>
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Sees to it that lines are not broken where nobody looks at a terminal, as in a file or a pipe.</summary>
    public static void Prepare()
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = WidthWithoutTerminal;
        }
    }

    /// <summary>
    /// The API's own JSON in one line. A character that a terminal would obey is escaped, which is the same to a reader of JSON.
    /// </summary>
    public static void Json(JsonElement answer) => Console.WriteLine(TerminalText.Escape(answer.GetRawText()));

    /// <summary><c>1 event is</c>, <c>2 events are</c>.</summary>
    public static string Events(long count, string one, string many) =>
        count == 1 ? $"1 event {one}" : string.Create(CultureInfo.InvariantCulture, $"{count} events {many}");

    /// <summary>A page of the list.</summary>
    public static void SubscriptionList(JsonElement page)
    {
        var rows = page.GetProperty("subscriptions").EnumerateArray().ToList();
        Rows(rows, "id", "host", "phase", "undelivered", "parked", "due_at", "last_error");
        More(page, "--after");
    }

    /// <summary>One subscription, the retry state in a sentence.</summary>
    public static void Subscription(JsonElement subscription)
    {
        var grid = GridOf(subscription, except: ["retry", "oauth"]);
        if (subscription.TryGetProperty("oauth", out var client))
        {
            var scope = client.TryGetProperty("scope", out var text) ? $", scope {Text(text)}" : "";
            Add(grid, "oauth", $"{Text(client.GetProperty("client_id"))} at {Text(client.GetProperty("token_url"))}{scope}");
        }

        var retry = subscription.GetProperty("retry");
        if (retry.ValueKind == JsonValueKind.Object)
        {
            var due = Exact("due_at", retry.GetProperty("due_at"));
            Add(
                grid,
                "retry",
                $"{Text(retry.GetProperty("number"))} of {Text(retry.GetProperty("of"))}{(due.Length == 0 ? "" : $", due {due}")}"
            );
            Add(grid, "last_error", Text(retry.GetProperty("last_error")));
        }

        AnsiConsole.Write(grid);
    }

    /// <summary>The latest attempts: a table, or in a terminal that is too narrow for it a line for each.</summary>
    public static void Attempts(JsonElement list)
    {
        var attempts = list.GetProperty("attempts").EnumerateArray().ToList();
        var table = TableOf(attempts, "started_at", "event_id", "outcome", "status", "duration_ms", "error", "excerpt");
        if (Fits(table))
        {
            AnsiConsole.Write(table);
        }
        else
        {
            Console.WriteLine();
            attempts.ForEach(Attempt);
            Console.WriteLine();
        }

        AnsiConsole.WriteLine($"{attempts.Count} shown");
    }

    /// <summary>One attempt in a line, as in a log.</summary>
    public static void Attempt(JsonElement attempt)
    {
        var problem = Text(attempt.GetProperty("error")) is { Length: > 0 } error ? error : Text(attempt.GetProperty("excerpt"));
        string?[] parts =
        [
            TimeIn("started_at", attempt.GetProperty("started_at")) is { } time ? Utc(time) : null,
            Text(attempt.GetProperty("event_id")),
            Text(attempt.GetProperty("outcome")),
            Text(attempt.GetProperty("status")),
            $"{attempt.GetProperty("duration_ms").GetDouble().ToString("0", CultureInfo.InvariantCulture)} ms",
            problem,
        ];
        Console.WriteLine(string.Join("  ", parts.Where(part => !string.IsNullOrEmpty(part))));
    }

    /// <summary>A page of events.</summary>
    public static void EventList(JsonElement page)
    {
        var rows = page.GetProperty("events").EnumerateArray().ToList();
        var table = TableOf(
            rows, "event_id", "state", "name", "email", "accepted_at", "delivered_at", "refusals", "next_due_at");
        AnsiConsole.Write(Fits(table) ? table : NarrowEventTable(rows));
        AnsiConsole.WriteLine($"{rows.Count} shown");
        if (page.TryGetProperty("searched_back_to", out var searched))
        {
            AnsiConsole.WriteLine($"Searched back to {Exact("searched_back_to", searched)} so far");
        }

        More(page, "--after");
    }

    /// <summary>What only refused events have in common, a line for each difference.</summary>
    public static void Comparison(JsonElement compared)
    {
        foreach (var difference in compared.GetProperty("differences").EnumerateArray())
        {
            AnsiConsole.WriteLine(Text(difference.GetProperty("text")));
        }

        AnsiConsole.WriteLine(
            $"{Text(compared.GetProperty("refused"))} refused and {Text(compared.GetProperty("accepted"))} accepted events were "
                + $"compared{(compared.GetProperty("differences").GetArrayLength() == 0 ? "; no difference stands out" : "")}");
    }

    /// <summary>What was erased of a learner.</summary>
    public static void Erased(JsonElement page)
    {
        if (page.GetProperty("events").GetArrayLength() > 0)
        {
            Rows(page.GetProperty("events").EnumerateArray().ToList(), "subscription", "event_id", "state", "at");
        }

        if (page.GetProperty("unanswered") is var unanswered && unanswered.GetArrayLength() > 0)
        {
            AnsiConsole.WriteLine(
                "Not all subscriptions answered in time, and there may be more; repeat the command. No "
                    + $"answer: {Text(unanswered)}");
        }
    }

    /// <summary>A page of the audit log.</summary>
    public static void AuditList(JsonElement page)
    {
        Rows(page.GetProperty("changes").EnumerateArray().ToList(), "at", "by", "change", "subscription", "detail", "result");
        More(page, "--before");
    }

    /// <summary>One event with its payload, its attempts and the commands, which no table may break over lines.</summary>
    public static void Event(JsonElement detail)
    {
        AnsiConsole.Write(GridOf(detail, except: ["payload", "attempts", "curl", "powershell"]));
        Attempts(detail);
        Block("", JsonSerializer.Serialize(detail.GetProperty("payload"), Indented));
        foreach (var command in new[] { "curl", "powershell" })
        {
            // Nodes before 0.5 have none for PowerShell.
            if (detail.TryGetProperty(command, out var text))
            {
                Console.WriteLine();
                Block("", text.GetString()!);
            }
        }
    }

    /// <summary>The outcome of a test, and what went over the connection as <c>curl -v</c> shows it.</summary>
    public static void Test(JsonElement report)
    {
        AnsiConsole.Write(GridOf(report, except: ["request", "response"]));
        Message("> ", report.GetProperty("request"));
        Message("< ", report.GetProperty("response"));
    }

    /// <summary>A flat answer, a line for each field.</summary>
    public static void Fields(JsonElement answer) => AnsiConsole.Write(GridOf(answer));

    /// <summary>A flat answer with values to be copied, which no table may break over lines.</summary>
    public static void Lines(JsonElement answer)
    {
        foreach (var field in answer.EnumerateObject())
        {
            Console.WriteLine($"{field.Name}  {Exact(field.Name, field.Value)}");
        }
    }

    /// <summary>
    /// What a transformation makes of an event, as JSON that other programs can read; an error goes to standard error.
    /// </summary>
    public static void Preview(JsonElement answer)
    {
        if (answer.GetProperty("error").GetString() is not { } error)
        {
            Console.WriteLine(JsonSerializer.Serialize(answer.GetProperty("result"), Indented));
            return;
        }

        var position = answer.GetProperty("position");
        Console.Error.WriteLine(
            TerminalText.Escape(position.ValueKind == JsonValueKind.Null ? error : $"Character {position}: {error}"));
    }

    private static void Message(string mark, JsonElement message)
    {
        if (message.ValueKind != JsonValueKind.Object)
        {
            return;
        }

        Console.WriteLine();
        Block(mark, message.GetProperty("start_line").GetString()!);
        foreach (var header in message.GetProperty("headers").EnumerateArray())
        {
            Block(mark, $"{header.GetProperty("name").GetString()}: {header.GetProperty("value").GetString()}");
        }

        Block(mark, "");
        Block(mark, message.GetProperty("body").GetString()!);
    }

    /// <summary>Text in its own lines, each behind a mark.</summary>
    private static void Block(string mark, string text)
    {
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            Console.WriteLine(mark + TerminalText.Escape(line));
        }
    }

    /// <summary>How to get the next page, if there is one. The value is to be copied, so the line must not be broken.</summary>
    private static void More(JsonElement page, string option)
    {
        if (Text(page.GetProperty("next")) is { Length: > 0 } next)
        {
            Console.WriteLine($"More with {option} {next}");
        }
    }

    /// <summary>
    /// Only what tells events apart, and the time that matters: of the delivery, of the next attempt, or else of the acceptance.
    /// Nothing but the name is broken over lines.
    /// </summary>
    private static Table NarrowEventTable(List<JsonElement> rows)
    {
        var table = new Table().Border(TableBorder.Simple);
        table.AddColumn("event_id", column => column.NoWrap())
            .AddColumn("state", column => column.NoWrap()).AddColumn("when", column => column.NoWrap()).AddColumn("learner");
        foreach (var row in rows)
        {
            string[] times = ["delivered_at", "next_due_at", "accepted_at"];
            AddRow(
                table,
                Column(row, "event_id"),
                Column(row, "state"),
                times.Select(time => Column(row, time)).FirstOrDefault(time => time.Length > 0),
                Column(row, "name") is { Length: > 0 } name ? name : Column(row, "email"));
        }

        return table;
    }

    private static void AddRow(Table table, params string?[] cells) =>
        table.AddRow([.. cells.Select(cell => Markup.Escape(cell ?? ""))]);

    /// <summary>Whether no column of <paramref name="table"/> has to be broken over lines.</summary>
    private static bool Fits(Table table) =>
        ((IRenderable)table).Measure(RenderOptions.Create(AnsiConsole.Console), WidthWithoutTerminal).Max
        <= AnsiConsole.Profile.Width;

    private static void Rows(List<JsonElement> rows, params string[] columns)
    {
        AnsiConsole.Write(TableOf(rows, columns));
        AnsiConsole.WriteLine($"{rows.Count} shown");
    }

    private static Table TableOf(List<JsonElement> rows, params string[] columns)
    {
        var table = new Table().Border(TableBorder.Simple);
        table.AddColumns(columns);
        foreach (var row in rows)
        {
            AddRow(table, [.. columns.Select(c => Column(row, c))]);
        }

        return table;
    }

    /// <summary>The fields of an answer, a line for each.</summary>
    private static Grid GridOf(JsonElement answer, params string[] except)
    {
        var grid = new Grid().AddColumn(new GridColumn().NoWrap()).AddColumn();
        foreach (var field in answer.EnumerateObject().Where(field => !except.Contains(field.Name)))
        {
            Add(grid, field.Name, Exact(field.Name, field.Value));
        }

        return grid;
    }

    private static void Add(Grid grid, string name, string value) => grid.AddRow(Markup.Escape(name), Markup.Escape(value));

    /// <summary>A field's value; of a time also how long ago or ahead it is.</summary>
    private static string Exact(string name, JsonElement value) =>
        TimeIn(name, value) is { } time ? $"{Utc(time)} ({TimeText.Of(time, DateTimeOffset.UtcNow)})" : Text(value);

    /// <summary>
    /// The same for a column, whose field may be one of the row's learner. A terminal has little room, so there a time is only
    /// how long ago or ahead it is. Empty where an older node does not send the field.
    /// </summary>
    private static string Column(JsonElement row, string name) =>
        !row.TryGetProperty(name, out var value)
            ? row.TryGetProperty("learner", out var learner) && learner.ValueKind == JsonValueKind.Object
                ? Column(learner, name)
                : ""
        : AnsiConsole.Profile.Width < WidthWithoutTerminal && TimeIn(name, value) is { } time
            ? TimeText.Of(time, DateTimeOffset.UtcNow)
        : Exact(name, value);

    private static string Utc(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>The time in a field, told by its name: an event's id may look like one.</summary>
    private static DateTimeOffset? TimeIn(string name, JsonElement value) =>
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
