using System.Globalization;
using System.Text.Json;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary>Prints delivery attempts, which several commands show.</summary>
internal static class AttemptOutput
{
    public static void PrintLast(JsonElement list)
    {
        const int shown = 5;
        PrintTable(list, shown, showsType: true);
        if (list.GetProperty("attempts").GetArrayLength() > shown)
        {
            ConsoleOutput.Note("For earlier attempts, run `webhook subscription attempts`.");
        }
    }

    public static void PrintTable(JsonElement list, int limit = int.MaxValue, bool showsType = false)
    {
        Console.WriteLine();
        var attempts = list.GetProperty("attempts").EnumerateArray().Take(limit).ToList();
        string[] columns = ["started_at", "event_id", "outcome", "status", "duration_ms", "error", "excerpt"];
        JsonTable.Print(attempts, showsType ? JsonTable.WithType(columns, attempts) : columns);
    }

    /// <summary>Prints an attempt as a single log-style line.</summary>
    public static void PrintLine(JsonElement attempt)
    {
        string?[] parts =
        [
            ParseTimestamp("started_at", attempt.GetProperty("started_at")) is { } time ? Utc(time) : null,
            Text(attempt.GetProperty("event_id")) is { Length: > 0 } id ? id : "(erased)",
            Text(attempt.GetProperty("outcome")),
            Text(attempt.GetProperty("status")),
            $"{attempt.GetProperty("duration_ms").GetDouble().ToString("0", CultureInfo.InvariantCulture)} ms",
            Cell(attempt, "type"),
            Text(attempt.GetProperty("error")),
            Text(attempt.GetProperty("excerpt")),
        ];
        Console.WriteLine(string.Join("  ", parts.Where(part => !string.IsNullOrEmpty(part))));
    }

    /// <summary>Prints a test's outcome, then its request and response in the style of <c>curl -v</c>.</summary>
    public static void PrintTest(JsonElement report)
    {
        TextLayout.PrintFields(FieldsOf(report, except: ["request", "response"]));
        PrintMessage("> ", report.GetProperty("request"));
        PrintMessage("< ", report.GetProperty("response"));
    }

    private static void PrintMessage(string prefix, JsonElement message)
    {
        if (message.ValueKind != JsonValueKind.Object)
        {
            return;
        }

        Console.WriteLine();
        ConsoleOutput.Block(prefix, message.GetProperty("start_line").GetString()!);
        foreach (var header in message.GetProperty("headers").EnumerateArray())
        {
            ConsoleOutput.Block(prefix, $"{header.GetProperty("name").GetString()}: {header.GetProperty("value").GetString()}");
        }

        ConsoleOutput.Block(prefix, "");
        ConsoleOutput.Block(prefix, message.GetProperty("body").GetString()!);
    }
}
