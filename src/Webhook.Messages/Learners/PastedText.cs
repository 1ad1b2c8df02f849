using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Webhook.Messages;

/// <summary>Cleans up pasted text. Nodes and outboxes share these rules, so that the same text finds the same learner.</summary>
internal static partial class PastedText
{
    /// <summary>Characters that render as blank although Unicode does not classify them as spaces or controls.</summary>
    private const string Blanks = "\u034F\u115F\u1160\u17B4\u17B5\u2800\u3164\uFFA0";

    /// <summary>Finds the email addresses in pasted text, such as <c>Ann &lt;ann@example.com&gt;</c> or a mailto link.</summary>
    public static IReadOnlyList<string> FindAddresses(string text) =>
    [
        .. string.Concat(ExpandLinks(text).Select(c => char.IsWhiteSpace(c) || "<>()[],;:\"“”„«»".Contains(c) ? ' ' : c))
            .Split(' ').Select(word => Trim(word).Trim('.', '\'', '‘', '’', '?', '!'))
            .Where(word => word.Length > 2 && word[1..^1].Contains('@'))
            .DistinctBy(AddressSpelling.Normalize, StringComparer.OrdinalIgnoreCase),
    ];

    /// <summary>Replaces each mailto link with its recipients, without the query and the percent-encoding.</summary>
    public static string ExpandLinks(string text) =>
        MailtoLink().Replace(text, link => $" {Uri.UnescapeDataString(link.Groups[1].Value)}");

    /// <summary>Removes leading and trailing spaces, line breaks and other invisible characters.</summary>
    public static string Trim(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var (start, end) = (0, text.Length);
        while (start < end && Rune.TryGetRuneAt(text, start, out var first) && IsInvisible(first))
        {
            start += first.Utf16SequenceLength;
        }

        while (start < end
            && Rune.DecodeLastFromUtf16(text.AsSpan(start, end - start), out var last, out var length)
                == System.Buffers.OperationStatus.Done
            && IsInvisible(last))
        {
            end -= length;
        }

        return text[start..end];
    }

    public static bool IsInvisible(Rune rune) =>
        Rune.GetUnicodeCategory(rune)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.SpaceSeparator
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator
        || (rune.IsBmp && Blanks.Contains((char)rune.Value, StringComparison.Ordinal));

    [GeneratedRegex("""mailto:([^?\s<>"]*)(?:\?[^\s<>"]*)?""", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex MailtoLink();
}
