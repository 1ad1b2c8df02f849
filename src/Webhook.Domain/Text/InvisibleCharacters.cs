using System.Globalization;
using System.Text;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Handles invisible characters, which often end up in text that is pasted or read from a file.</summary>
public static class InvisibleCharacters
{
    /// <summary>Removes leading and trailing spaces, line breaks and other invisible characters.</summary>
    public static string Trim(string text) => PastedText.Trim(text);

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
                // The dashboard turns any pasted line break into U+2028, so that code point would mislead.
                var codePoint = rune.Value == 0x2028 ? "" : $" (U+{rune.Value:X4})";
                return (rune, $"Character {position} is {NameOf(rune)}{codePoint}");
            }
        }

        return null;
    }

    internal static bool IsInvisible(Rune rune) => PastedText.IsInvisible(rune);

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
