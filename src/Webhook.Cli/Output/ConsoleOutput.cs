using System.Text.Json;
using Webhook.Domain;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary>The kinds of output that all commands share.</summary>
internal static class ConsoleOutput
{
    /// <summary>
    /// Prints the response on one line. Control characters are escaped, which does not change the JSON's meaning.
    /// </summary>
    public static void Json(JsonElement response) => Console.WriteLine(TerminalText.Escape(response.GetRawText()));

    /// <summary>Formats a count with its verb: <c>1 event is</c>, <c>2 events are</c>.</summary>
    public static string Events(long count, string singular, string plural) =>
        CountText.Count(count, $"event {singular}", $"events {plural}");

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

    /// <summary>Prints multi-line text, starting each line with <paramref name="prefix"/>.</summary>
    public static void Block(string prefix, string text)
    {
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            Console.WriteLine(prefix + TerminalText.Escape(line));
        }
    }

    /// <summary>Prints a note about a table. In a pipe it would look like a row, so it goes to standard error.</summary>
    public static void Note(string text) => (TextLayout.IsRedirected ? Console.Error : Console.Out).WriteLine(text);

    /// <summary>Prints the option that fetches the next page, if any.</summary>
    public static void NextPageHint(JsonElement page, string option)
    {
        if (Text(page.GetProperty("next")) is { Length: > 0 } next)
        {
            Note($"Next page: {option} {next}");
        }
    }
}
