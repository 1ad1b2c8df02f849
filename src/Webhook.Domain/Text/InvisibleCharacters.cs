using System.Globalization;
using System.Text;

namespace Webhook.Domain;

/// <summary>Characters that nobody sees, and that come along when text is copied or read from a file.</summary>
public static class InvisibleCharacters
{
    /// <summary>
    /// Letters, marks and symbols that Unicode does not count as spaces or controls, and that show nothing all the same.
    /// </summary>
    private const string Blanks = "\u034F\u115F\u1160\u17B4\u17B5\u2800\u3164\uFFA0";

    /// <summary><paramref name="text"/> without spaces, line breaks and other invisible characters at its ends.</summary>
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

    /// <summary><paramref name="text"/> without any invisible character.</summary>
    public static string Remove(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return string.Concat(text.EnumerateRunes().Where(rune => !IsInvisible(rune)));
    }

    /// <summary>
    /// The first invisible character of <paramref name="text"/> that is not among <paramref name="allowed"/>; null when there is
    /// none.
    /// </summary>
    /// <returns>The character, and a phrase that says which it is and where.</returns>
    public static (Rune Character, string Phrase)? Find(string text, params ReadOnlySpan<Rune> allowed)
    {
        ArgumentNullException.ThrowIfNull(text);
        var position = 0;
        foreach (var rune in text.EnumerateRunes())
        {
            position++;
            if (IsInvisible(rune) && !allowed.Contains(rune))
            {
                return (rune, $"Character {position} is {NameOf(rune)} (U+{rune.Value:X4})");
            }
        }

        return null;
    }

    /// <summary>Whether nobody sees <paramref name="rune"/>.</summary>
    internal static bool IsInvisible(Rune rune) =>
        Rune.GetUnicodeCategory(rune)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.SpaceSeparator
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator
        || (rune.IsBmp && Blanks.Contains((char)rune.Value, StringComparison.Ordinal));

    /// <summary>An invisible character in words.</summary>
    internal static string NameOf(Rune rune) => rune.Value switch
    {
        ' ' => "a space",
        '\t' => "a tab",
        '\r' or '\n' or 0x85 or 0x2028 or 0x2029 => "a line break",
        0xA0 or 0x202F => "a no-break space",
        0xAD => "a soft hyphen",
        0x200B => "a zero width space",
        0x200C => "a zero width non-joiner",
        0x200D => "a zero width joiner",
        0x2060 => "a word joiner",
        0xFEFF => "a byte order mark",
        _ => Rune.GetUnicodeCategory(rune) == UnicodeCategory.Control ? "a control character" : "an invisible character",
    };
}
