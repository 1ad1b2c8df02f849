using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Redacts secrets that an endpoint echoes in its response. It finds whole and partial secrets: verbatim, in base64 or hex, in
/// any case, and with punctuation or whitespace inserted. Ordinary words are kept, because the endpoint's own message is the best
/// diagnostic.
/// </summary>
internal sealed partial class SecretRedactor
{
    /// <summary>The replacement for a redacted secret.</summary>
    public const string Mark = "[secret]";

    /// <summary>
    /// The shortest fragment that is redacted, in letters and digits. Shorter fragments would match unrelated text.
    /// </summary>
    private const int MinMatchLength = 8;

    /// <summary>
    /// The shortest truncated secret that is redacted at the end of a text. Shorter prefixes would match by chance.
    /// </summary>
    private const int MinTruncatedLength = 4;

    /// <summary>
    /// Shorter custom header values, such as <c>1</c> or <c>true</c>, are not secrets and appear in most responses.
    /// </summary>
    private const int MinHeaderSecretLength = 6;

    /// <summary>The shapes of ordinary words. Keys and tokens are longer, or mix in digits or upper and lower case.</summary>
    private const string WordForms = @"\p{Lu}?\p{Ll}{1,14}|\p{Lu}{1,15}|\p{Lo}{1,15}";

    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>Each secret, with the length of its non-secret prefix.</summary>
    private readonly List<(string Text, int PrefixLength)> _secrets = [];

    /// <summary>Patterns for secrets that are ordinary words, or too short to distinguish from other text.</summary>
    private readonly List<Regex> _words = [];

    /// <summary>
    /// Maps each fragment of a secret to whether it must be redacted; fragments within an ordinary word are kept. Built lazily,
    /// since most responses are too short to need it.
    /// </summary>
    private readonly Lazy<Dictionary<string, bool>> _fragments;

    /// <summary>Creates a redactor for <paramref name="secrets"/>, which must be ordered longest first.</summary>
    public SecretRedactor(params string[] secrets)
    {
        _fragments = new Lazy<Dictionary<string, bool>>(BuildFragments, LazyThreadSafetyMode.None);
        foreach (var secret in secrets.Where(s => s.Length > 0))
        {
            var prefix = PublicPrefixLength(secret);
            var word = Word.Match(secret, prefix);
            if (word.Length == secret.Length || secret.Length < MinTruncatedLength)
            {
                _words.Add(AsValue(secret));
                continue;
            }

            _secrets.Add((secret, word.Success && word.Index == prefix ? prefix + word.Length : prefix));
        }
    }

    /// <summary>
    /// Matches the non-secret prefix of a header value: the scheme, and the header name if it was pasted in too.
    /// </summary>
    [GeneratedRegex(@"^\s*(authorization\s*[:=]\s*)?([a-z]+(-[a-z]+)*\s+)?", AnyCase)]
    private static partial Regex PublicPrefix { get; }

    /// <summary>Matches an ordinary word.</summary>
    [GeneratedRegex(@"(?<![\p{L}\p{Nd}])(" + WordForms + @")(?![\p{L}\p{Nd}])")]
    private static partial Regex Word { get; }

    /// <summary>
    /// Matches values made of words and short numbers, such as <c>production</c>, <c>eu-west-1</c> and <c>application/json</c>.
    /// </summary>
    [GeneratedRegex(@"^[^\p{L}\p{Nd}]*(?>(" + WordForms + @"|\p{L}?\p{Nd}{1,4})([^\p{L}\p{Nd}]+|$))+$")]
    private static partial Regex Words { get; }

    /// <summary>Matches the names of headers whose values are secret even if they are ordinary words.</summary>
    [GeneratedRegex("key|token|secret|auth|pass|credential|sign|cookie|session", AnyCase)]
    private static partial Regex SecretName { get; }

    /// <summary>Creates a redactor for all secrets in <paramref name="request"/>.</summary>
    public static SecretRedactor For(PostRequest request)
    {
        var settings = request.Settings;
        var secrets = new[] { settings.SigningSecret, settings.PreviousSecret }.OfType<Secret>().Select(s => s.Value).ToList();
        var headers = (settings.Headers ?? HeaderCollection.None)
            .Where(header => header.Value?.Value is { Length: >= MinHeaderSecretLength } value
                && (SecretName.IsMatch(header.Key) || !Words.IsMatch(value)))
            .Select(header => header.Value?.Value);
        foreach (var value in headers.Append(settings.Authorization?.Value).OfType<string>())
        {
            secrets.Add(value);
            secrets.Add(value.Trim());
            secrets.Add(value[PublicPrefixLength(value)..].Trim());
            secrets.AddRange(PasswordsOf(value));
        }

        // Longest first, so that redacting a substring does not break the match for the whole secret.
        return new([.. secrets.Distinct(StringComparer.Ordinal).OrderByDescending(s => s.Length)]);
    }

    /// <summary>Replaces every secret or fragment in <paramref name="text"/> with <see cref="Mark"/>.</summary>
    public string Redact(string text)
    {
        foreach (var (secret, prefix) in _secrets)
        {
            text = RedactTruncatedEnd(text.Replace(secret, Mark, StringComparison.Ordinal), secret, prefix);
        }

        foreach (var word in _words)
        {
            text = word.Replace(text, Mark);
        }

        return RedactFragments(text);
    }

    /// <summary>The length of the non-secret prefix of <paramref name="value"/>, such as "Bearer ".</summary>
    internal static int PublicPrefixLength(string value) => PublicPrefix.Match(value).Length;

    /// <summary>
    /// Matches <paramref name="word"/> only where it is used as a value: in quotes, or after "=", ":" or "password".
    /// </summary>
    private static Regex AsValue(string word)
    {
        word = Regex.Escape(word);
        return new Regex(
            $$"""(?<=["'`]|[=:]\s?){{word}}(?=["'`]|\s*([,;&)}\]<]|$))|(?<=password\s(is\s)?){{word}}\b""", AnyCase);
    }

    private Dictionary<string, bool> BuildFragments()
    {
        var fragments = new Dictionary<string, bool>(StringComparer.Ordinal);
        var plain = _secrets.Select(secret => (secret.Text, PublicPrefixLength(secret.Text)));
        foreach (var (form, prefix) in plain.Concat(_secrets.SelectMany(secret => EncodedForms(secret.Text))))
        {
            AddFragments(fragments, form, prefix);
        }

        return fragments;
    }

    /// <summary>
    /// Adds the fragments of <paramref name="form"/>, whose first <paramref name="prefix"/> characters are not secret.
    /// </summary>
    private static void AddFragments(Dictionary<string, bool> fragments, string form, int prefix)
    {
        // For each character, the end index of the ordinary word that contains it.
        var ends = new int[form.Length];
        ends.AsSpan(0, prefix).Fill(prefix);
        foreach (var word in Word.EnumerateMatches(form, prefix))
        {
            ends.AsSpan(word.Index, word.Length).Fill(word.Index + word.Length);
        }

        var parts = fragments.GetAlternateLookup<ReadOnlySpan<char>>();
        var (positions, letters) = LettersOf(form);
        for (var at = 0; at + MinMatchLength <= letters.Length; at++)
        {
            parts.TryAdd(letters.AsSpan(at, MinMatchLength), positions[at + MinMatchLength - 1] >= ends[positions[at]]);
        }
    }

    private string RedactFragments(string text)
    {
        var (positions, letters) = LettersOf(text);
        if (letters.Length < MinMatchLength || _secrets.Count == 0)
        {
            return text;
        }

        var fragments = _fragments.Value.GetAlternateLookup<ReadOnlySpan<char>>();
        var result = new StringBuilder(text.Length);
        var copied = 0;
        for (var at = 0; at + MinMatchLength <= letters.Length;)
        {
            var (next, isSecret) = (at, false);
            while (next + MinMatchLength <= letters.Length
                && fragments.TryGetValue(letters.AsSpan(next, MinMatchLength), out var isSensitive))
            {
                isSecret |= isSensitive;
                next++;
            }

            if (!isSecret)
            {
                at = next + 1;
                continue;
            }

            var end = next + MinMatchLength - 1;
            result.Append(text, copied, positions[at] - copied).Append(Mark);
            copied = positions[end - 1] + 1;
            at = end;
        }

        return result.Append(text, copied, text.Length - copied).ToString();
    }

    /// <summary>
    /// Extracts the letters and digits of <paramref name="text"/> in lower case, with their original positions.
    /// </summary>
    private static (int[] Positions, string Letters) LettersOf(string text)
    {
        var (positions, letters, count) = (new int[text.Length], new char[text.Length], 0);
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsLetterOrDigit(text[i]))
            {
                (positions[count], letters[count]) = (i, char.ToLowerInvariant(text[i]));
                count++;
            }
        }

        return (positions, new string(letters, 0, count));
    }

    /// <summary>Redacts the start of a secret at the end of a truncated text.</summary>
    private static string RedactTruncatedEnd(string text, string secret, int prefix)
    {
        for (var length = Math.Min(secret.Length - 1, text.Length); length >= MinTruncatedLength && length > prefix; length--)
        {
            if (text.AsSpan().EndsWith(secret.AsSpan(0, length)))
            {
                return string.Concat(text.AsSpan(0, text.Length - length), Mark);
            }
        }

        return text;
    }

    /// <summary>Decodes Basic credentials into "user:password" and the password, since an endpoint may echo either.</summary>
    private static string[] PasswordsOf(string value)
    {
        var encoded = value.Trim().Split(' ')[^1];
        var bytes = new byte[encoded.Length];
        if (!value.Contains("Basic ", StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64String(encoded, bytes, out var length))
        {
            return [];
        }

        var pair = Encoding.UTF8.GetString(bytes, 0, length);
        return [pair, pair[(pair.IndexOf(':', StringComparison.Ordinal) + 1)..]];
    }

    /// <summary>
    /// The encoded forms of <paramref name="secret"/>, each with the length of its non-secret prefix. Endpoints may echo a
    /// request with URL, JSON or HTML escaping, or in hex or base64.
    /// </summary>
    private static IEnumerable<(string Form, int PrefixLength)> EncodedForms(string secret)
    {
        var prefix = secret[..PublicPrefixLength(secret)];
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
