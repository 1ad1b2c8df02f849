using System.Globalization;
using System.Text;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// Converts international host names to their DNS form (IDNA). .NET relies on ICU for case folding and composition, and many
/// machines lack it; <c>Ärzte</c> and <c>ärzte</c> would then resolve differently.
/// </summary>
public static class HostName
{
    private const char FirstLeading = '\u1100';
    private const char FirstVowel = '\u1161';
    private const char BeforeTrailing = '\u11a7';
    private const char FirstSyllable = '\uac00';
    private const int Vowels = 21;
    private const int Trailings = 28;

    private static readonly IdnMapping Mapping = new();

    /// <summary>Host names also need the Arabic compositions.</summary>
    private static readonly Dictionary<(char Letter, char Mark), char> Composed = Compositions.Create(
        "\u0653\u0627\u0622",
        "\u0654\u0627\u0623\u0648\u0624\u064a\u0626\u06c1\u06c2\u06d2\u06d3\u06d5\u06c0",
        "\u0655\u0627\u0625");

    /// <summary>The ASCII (Punycode) form of the URL's host; null if the host has no valid form.</summary>
    public static string? ToAscii(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        try
        {
            var host = url.HostNameType == UriHostNameType.Dns && !Ascii.IsValid(url.Host)
                ? Mapping.GetAscii(Compose(url.Host.ToLowerInvariant()))
                : url.IdnHost;
            // IdnHost leaves non-ASCII characters in an IPv6 zone id.
            return host.Length > 0 && Ascii.IsValid(host) ? host : null;
        }
        catch (Exception e) when (e is UriFormatException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>The Unicode form of the URL's host for display, such as <c>bücher.example</c>.</summary>
    public static string ToUnicode(Uri url)
    {
        var host = ToAscii(url) ?? url.Host;
        try
        {
            return Mapping.GetUnicode(host) is var name && InvisibleCharacters.Find(name) is null ? name : host;
        }
        catch (ArgumentException)
        {
            return host;
        }
    }

    /// <summary>Composes lowercase letters with their combining marks, which is the form in which names are registered.</summary>
    private static string Compose(string text)
    {
        var composed = new StringBuilder(text.Length);
        foreach (var next in text)
        {
            if (composed.Length > 0 && Compose(composed[^1], next) is { } one)
            {
                composed[^1] = one;
            }
            else
            {
                composed.Append(next);
            }
        }

        return composed.ToString();
    }

    private static char? Compose(char letter, char next)
    {
        if (Composed.TryGetValue((letter, next), out var composed))
        {
            return composed;
        }

        // Hangul syllables are composed arithmetically, without a table (Unicode, section 3.12).
        var (leading, vowel, trailing) = (letter - FirstLeading, next - FirstVowel, next - BeforeTrailing);
        var syllable = letter - FirstSyllable;
        return leading is >= 0 and < 19 && vowel is >= 0 and < Vowels
                ? (char)(FirstSyllable + (((leading * Vowels) + vowel) * Trailings))
            : syllable is >= 0 and < 11_172 && syllable % Trailings == 0 && trailing is > 0 and < Trailings
                ? (char)(letter + trailing)
            : null;
    }
}
