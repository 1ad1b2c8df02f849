using System.Buffers;
using System.Collections;
using System.Net;
using System.Text;
using System.Text.Encodings.Web;

namespace Webhook.Delivery;

/// <summary>One form in which an endpoint may echo a secret: verbatim, escaped, or in hex or base64.</summary>
/// <param name="Letters">The form's letters and digits, in lower case.</param>
/// <param name="IsSensitive">
/// For each letter, whether the fragment that starts there must be redacted. A fragment within an ordinary word is kept.
/// </param>
internal sealed record SecretForm(string Letters, BitArray IsSensitive)
{
    /// <summary>The length of a fragment, in letters and digits. Shorter fragments would match unrelated text.</summary>
    public const int FragmentLength = 8;

    private const int OverheadBytes = 128;

    public int Bytes => OverheadBytes + (sizeof(char) * Letters.Length) + (IsSensitive.Length / 8);

    /// <summary>Lists the verbatim forms first, because the first form with a fragment decides whether it is sensitive.</summary>
    public static SecretForm[] CreateAll(string[] secrets)
    {
        var forms = new List<SecretForm>();
        var verbatim = secrets.Select(secret => (secret, SecretRedactor.PublicPrefixLength(secret)));
        foreach (var (text, prefix) in verbatim.Concat(secrets.SelectMany(EncodedForms)))
        {
            var letters = LettersOf(text);

            // The forms of a token add no fragment to those of "Bearer" and that token.
            if (!forms.Exists(earlier => earlier.Letters.EndsWith(letters, StringComparison.Ordinal)))
            {
                forms.Add(new SecretForm(letters, FindSensitive(text, prefix, letters.Length)));
            }
        }

        return [.. forms];
    }

    /// <summary>Extracts the letters and digits of <paramref name="text"/>, in lower case.</summary>
    public static string LettersOf(string text)
    {
        var buffer = ArrayPool<char>.Shared.Rent(text.Length);
        var count = 0;
        foreach (var character in text)
        {
            if (char.IsLetterOrDigit(character))
            {
                buffer[count++] = char.IsAscii(character) ? (char)(character | 0x20) : char.ToLowerInvariant(character);
            }
        }

        var letters = new string(buffer, 0, count);
        ArrayPool<char>.Shared.Return(buffer, clearArray: true);
        return letters;
    }

    private static BitArray FindSensitive(string text, int prefix, int letterCount)
    {
        var isSensitive = new BitArray(letterCount, defaultValue: true);
        var position = prefix;
        var letter = CountLetters(text.AsSpan(0, prefix));
        KeepFragmentsWithin(0, letter);
        foreach (var word in SecretRedactor.Word.EnumerateMatches(text, prefix))
        {
            letter += CountLetters(text.AsSpan(position..word.Index));
            position = word.Index;
            KeepFragmentsWithin(letter, letter + word.Length);
        }

        return isSensitive;

        void KeepFragmentsWithin(int start, int end)
        {
            for (var at = start; at + FragmentLength <= end; at++)
            {
                isSensitive[at] = false;
            }
        }
    }

    private static int CountLetters(ReadOnlySpan<char> text)
    {
        var count = 0;
        foreach (var character in text)
        {
            count += char.IsLetterOrDigit(character) ? 1 : 0;
        }

        return count;
    }

    /// <summary>
    /// The encoded forms of <paramref name="secret"/>, each with the length of its non-secret prefix. Endpoints may echo a
    /// request with URL, JSON or HTML escaping, or in hex or base64.
    /// </summary>
    private static IEnumerable<(string Form, int PrefixLength)> EncodedForms(string secret)
    {
        var prefix = secret[..SecretRedactor.PublicPrefixLength(secret)];
        foreach (var escape in new Func<string, string>[]
        {
            Uri.EscapeDataString, JavaScriptEncoder.Default.Encode, text => WebUtility.HtmlEncode(text),
        })
        {
            if (escape(secret) is var escaped && escaped != secret)
            {
                yield return (escaped, escape(prefix).Length);
            }
        }

        var bytes = Encoding.UTF8.GetBytes(secret);
        yield return (Convert.ToHexString(bytes), 0);
        for (var shift = 0; shift < 3; shift++)
        {
            // Inside a longer base64 string, the same bytes have three encodings, depending on their offset. The characters at
            // the edges also depend on the neighbouring bytes.
            var shifted = Convert.ToBase64String([.. new byte[shift], .. bytes]).TrimEnd('=');
            yield return (shift == 0 ? shifted : shifted[Math.Min(4, shifted.Length)..], 0);
        }
    }
}
