using System.Globalization;
using System.Text;

namespace Webhook.Cli;

/// <summary>Makes text of users and endpoints safe to print: a terminal takes escape sequences as commands.</summary>
internal static class TerminalText
{
    /// <summary>
    /// The text with each control and format character as <c>\uXXXX</c>; the latter can turn a line's order around.
    /// </summary>
    public static string Escape(string text)
    {
        if (!text.Any(IsCommand))
        {
            return text;
        }

        var escaped = new StringBuilder(text.Length + 16);
        foreach (var c in text)
        {
            _ = IsCommand(c) ? escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}") : escaped.Append(c);
        }

        return escaped.ToString();
    }

    // The joiner between emoji is a format character, too, and does no harm.
    private static bool IsCommand(char c) =>
        c != '\u200d'
        && char.GetUnicodeCategory(c)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
