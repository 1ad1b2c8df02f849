using System.CommandLine;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>A value that <c>-</c> has read from standard input, so that no process list shows it.</summary>
internal static class StdinSecret
{
    private const string FromInput = "-";

    /// <summary>
    /// The value of <paramref name="option"/>, null when it was not given; false, and a sentence on standard error, when standard
    /// input has none.
    /// </summary>
    public static bool TryRead(ParseResult parsed, Option<string?> option, out string? value)
    {
        value = parsed.GetValue(option);
        if (value != FromInput)
        {
            return true;
        }

        return TryReadLine(option.Name, $"{option.Name} \"\"", out value);
    }

    /// <summary>The same for a text of several lines: all of standard input.</summary>
    public static bool TryReadAll(ParseResult parsed, Option<string?> option, out string? value)
    {
        value = parsed.GetValue(option);
        return value != FromInput || TryTake(Console.In.ReadToEnd(), option.Name, $"{option.Name} \"\"", out value);
    }

    /// <summary>
    /// Headers as curl takes them, <c>Name: value</c> or <c>Name:</c> for none; of a name alone the value is read from standard
    /// input.
    /// </summary>
    public static bool TryReadHeaders(
        ParseResult parsed, Option<string[]> option, out IReadOnlyDictionary<string, string?> headers)
    {
        var read = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        headers = read;
        foreach (var given in parsed.GetValue(option) ?? [])
        {
            var parts = given.Split(':', 2);
            var value = parts.ElementAtOrDefault(1);
            if (value is null && !TryReadLine($"{option.Name} {given}", $"{option.Name} \"{given}:\"", out value))
            {
                return false;
            }

            read[parts[0].Trim()] = string.IsNullOrWhiteSpace(value) ? null : value.Trim();
        }

        return true;
    }

    private static bool TryReadLine(string option, string none, out string? value) =>
        TryTake(Console.In.ReadLine(), option, none, out value);

    private static bool TryTake(string? input, string option, string none, out string? value)
    {
        value = InvisibleCharacters.Trim(input ?? "");
        if (value.Length > 0)
        {
            return true;
        }

        // What was to write it may have failed; nothing may be removed for that.
        Console.Error.WriteLine(
            $"{option}: standard input gave no value, so nothing was done; give one line, or write {none} for none.");
        return false;
    }
}
