using System.Globalization;
using System.Text;

namespace Webhook.Domain;

/// <summary>Handles invisible characters, which often end up in text that is pasted or read from a file.</summary>
public static class InvisibleCharacters
{
    /// <summary>Characters that render as blank although Unicode does not classify them as spaces or controls.</summary>
    private const string Blanks = "\u034F\u115F\u1160\u17B4\u17B5\u2800\u3164\uFFA0";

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

    public static string Remove(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return string.Concat(text.EnumerateRunes().Where(rune => !IsInvisible(rune)));
    }

    /// <summary>Finds the first invisible character that is not in <paramref name="allowed"/>.</summary>
    /// <returns>The character and a phrase with its name and position; null if there is none.</returns>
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

    internal static bool IsInvisible(Rune rune) =>
        Rune.GetUnicodeCategory(rune)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.SpaceSeparator
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator
        || (rune.IsBmp && Blanks.Contains((char)rune.Value, StringComparison.Ordinal));

    /// <summary>The name of an invisible character, for error messages.</summary>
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
