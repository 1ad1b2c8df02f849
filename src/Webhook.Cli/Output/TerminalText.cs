using System.Globalization;
using System.Text;

namespace Webhook.Cli;

/// <summary>Makes untrusted text safe to print, since terminals execute escape sequences.</summary>
internal static class TerminalText
{
    /// <summary>
    /// Escapes control and format characters as <c>\uXXXX</c>. Format characters can reverse the direction of a line.
    /// </summary>
    public static string Escape(string text)
    {
        if (!text.Any(NeedsEscaping))
        {
            return text;
        }

        var escaped = new StringBuilder(text.Length + 16);
        foreach (var c in text)
        {
            _ = NeedsEscaping(c) ? escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}") : escaped.Append(c);
        }

        return escaped.ToString();
    }

    // The zero-width joiner is a format character too, but it is harmless and emoji need it.
    private static bool NeedsEscaping(char c) =>
        c != '\u200d'
        && char.GetUnicodeCategory(c)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
