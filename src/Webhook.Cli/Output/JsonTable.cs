using System.Text.Json;

namespace Webhook.Cli;

/// <summary>Prints JSON objects as the rows of a table.</summary>
internal static class JsonTable
{
    /// <summary>Each column shows the field of its name, unless <paramref name="cell"/> formats the cells.</summary>
    public static void Print(IEnumerable<JsonElement> rows, string[] columns, Func<JsonElement, string, string>? cell = null) =>
        Print(Create(rows, columns, cell ?? JsonText.Cell));

    public static void Print(TextTable table)
    {
        table.Print();
        if (!TextLayout.IsRedirected)
        {
            Console.WriteLine($"{table.Count} shown");
        }
    }

    /// <summary>Adds the column <c>type</c> if an event has one. It comes last, because scripts rely on positions.</summary>
    public static string[] WithType(string[] columns, IEnumerable<JsonElement> events) =>
        events.Any(HasType) ? [.. columns, "type"] : columns;

    /// <summary>Whether an event has another type than a lesson.</summary>
    public static bool HasType(JsonElement e) => e.TryGetProperty("type", out _);

    public static TextTable Create(IEnumerable<JsonElement> rows, string[] columns, Func<JsonElement, string, string> cell) =>
        new(columns, [.. rows.Select(row => Array.ConvertAll(columns, column => cell(row, column)))]);
}
