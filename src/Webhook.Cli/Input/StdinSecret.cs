using System.CommandLine;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Reads an option's value from standard input when it is <c>-</c>, which keeps secrets out of process lists.</summary>
internal static class StdinSecret
{
    private const string FromInput = "-";

    /// <summary>Whether this process has taken a value from standard input.</summary>
    public static bool WasRead { get; private set; }

    /// <summary>
    /// Gets the value of <paramref name="option"/>, or null if it was omitted. Prints an error and returns false if the value
    /// should come from standard input and the input is empty.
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

    /// <summary>Like <see cref="TryRead"/>, but reads all of standard input instead of one line.</summary>
    public static bool TryReadAll(ParseResult parsed, Option<string?> option, out string? value)
    {
        value = parsed.GetValue(option);
        return value != FromInput || TryTake(Console.In.ReadToEnd(), option.Name, $"{option.Name} \"\"", out value);
    }

    /// <summary>
    /// Parses curl-style headers: <c>Name: value</c> sets a header, <c>Name:</c> removes it, and a bare <c>Name</c> reads the
    /// value from standard input.
    /// </summary>
    public static bool TryReadHeaders(
        ParseResult parsed, Option<string[]> option, out IReadOnlyDictionary<string, string?> headers)
    {
        var read = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        headers = read;
        foreach (var header in parsed.GetValue(option) ?? [])
        {
            var parts = header.Split(':', 2);
            var value = parts.ElementAtOrDefault(1);
            if (value is null && !TryReadLine($"{option.Name} {header}", $"{option.Name} \"{header}:\"", out value))
            {
                return false;
            }

            read[parts[0].Trim()] = string.IsNullOrWhiteSpace(value) ? null : value.Trim();
        }

        return true;
    }

    private static bool TryReadLine(string option, string removalSyntax, out string? value) =>
        TryTake(Console.In.ReadLine(), option, removalSyntax, out value);

    private static bool TryTake(string? input, string option, string removalSyntax, out string? value)
    {
        WasRead = true;
        value = InvisibleCharacters.Trim(input ?? "");
        if (value.Length > 0)
        {
            return true;
        }

        // The upstream command in the pipe may have failed, so empty input must not remove the setting.
        Console.Error.WriteLine(
            $"{option}: standard input was empty, so nothing was changed. Provide a value, or use {removalSyntax} for none.");
        return false;
    }
}
