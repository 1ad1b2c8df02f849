using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Strikes out what an endpoint shows of the secrets it was sent, in whole or in parts: as they are, in base64 or hexadecimal, in
/// either case, and with anything but letters and digits put between. Ordinary words stay, since the endpoint's own words are the
/// best help.
/// </summary>
internal sealed partial class SecretRedactor
{
    /// <summary>Stands in the place of a secret.</summary>
    public const string Mark = "[secret]";

    /// <summary>A part of a secret with this many letters and digits is removed; shorter ones are found in any text.</summary>
    private const int Telling = 8;

    /// <summary>Fewer characters of a secret are found at the end of any text.</summary>
    private const int CutLength = 4;

    /// <summary>A further header may hold <c>1</c> or <c>true</c>, which is no secret and stands in most answers.</summary>
    private const int SecretLength = 6;

    /// <summary>Keys and tokens mix cases or digits, or are longer.</summary>
    private const string WordForms = @"\p{Lu}?\p{Ll}{1,14}|\p{Lu}{1,15}|\p{Lo}{1,15}";

    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>Each with the length of its begin that any text may hold.</summary>
    private readonly List<(string Text, int Open)> _secrets = [];

    /// <summary>Finds the secrets that are an ordinary word, or too short to be told from any text.</summary>
    private readonly List<Regex> _words = [];

    /// <summary>
    /// Parts of secrets. Those within an ordinary word tell nothing by themselves, so their value is false. Most answers are too
    /// short to need them.
    /// </summary>
    private readonly Lazy<Dictionary<string, bool>> _traces;

    /// <summary>A redactor of <paramref name="secrets"/>, the longest first.</summary>
    public SecretRedactor(params string[] secrets)
    {
        _traces = new Lazy<Dictionary<string, bool>>(FindTraces, LazyThreadSafetyMode.None);
        foreach (var secret in secrets.Where(s => s.Length > 0))
        {
            var open = OpenLengthOf(secret);
            var word = Word.Match(secret, open);
            if (word.Length == secret.Length || secret.Length < CutLength)
            {
                _words.Add(AsValue(secret));
                continue;
            }

            _secrets.Add((secret, word.Success && word.Index == open ? open + word.Length : open));
        }
    }

    /// <summary>The begin of a header value that is no secret: the header's name, if it was pasted too, and the scheme.</summary>
    [GeneratedRegex(@"^\s*(authorization\s*[:=]\s*)?([a-z]+(-[a-z]+)*\s+)?", AnyCase)]
    private static partial Regex OpenBegin { get; }

    /// <summary>Words as people write them.</summary>
    [GeneratedRegex(@"(?<![\p{L}\p{Nd}])(" + WordForms + @")(?![\p{L}\p{Nd}])")]
    private static partial Regex Word { get; }

    /// <summary>Words and short numbers, as in <c>production</c>, <c>eu-west-1</c> and <c>application/json</c>.</summary>
    [GeneratedRegex(@"^[^\p{L}\p{Nd}]*(?>(" + WordForms + @"|\p{L}?\p{Nd}{1,4})([^\p{L}\p{Nd}]+|$))+$")]
    private static partial Regex Words { get; }

    /// <summary>Names of headers whose values are secret even if they are ordinary words.</summary>
    [GeneratedRegex("key|token|secret|auth|pass|credential|sign|cookie|session", AnyCase)]
    private static partial Regex SecretName { get; }

    /// <summary>A redactor of all that <paramref name="request"/> holds.</summary>
    public static SecretRedactor Of(PostRequest request)
    {
        var settings = request.Settings;
        var secrets = new[] { settings.SigningSecret, settings.PreviousSecret }.OfType<Secret>().Select(s => s.Value).ToList();
        var headers = (settings.Headers ?? HeaderCollection.None)
            .Where(header => header.Value?.Value is { Length: >= SecretLength } value
                && (SecretName.IsMatch(header.Key) || !Words.IsMatch(value)))
            .Select(header => header.Value?.Value);
        foreach (var value in headers.Append(settings.Authorization?.Value).OfType<string>())
        {
            secrets.Add(value);
            secrets.Add(value.Trim());
            secrets.Add(value[OpenLengthOf(value)..].Trim());
            secrets.AddRange(PasswordsOf(value));
        }

        // Longest first, so that a part is not struck out of the whole.
        return new([.. secrets.Distinct(StringComparer.Ordinal).OrderByDescending(s => s.Length)]);
    }

    /// <summary><paramref name="text"/> with a mark in the place of each trace.</summary>
    public string Redact(string text)
    {
        foreach (var (secret, open) in _secrets)
        {
            text = StrikeCutEnd(text.Replace(secret, Mark, StringComparison.Ordinal), secret, open);
        }

        foreach (var word in _words)
        {
            text = word.Replace(text, Mark);
        }

        return StrikeTraces(text);
    }

    /// <summary>How many characters at the begin of <paramref name="value"/> are no secret.</summary>
    internal static int OpenLengthOf(string value) => OpenBegin.Match(value).Length;

    /// <summary>Finds <paramref name="word"/> where it stands as a value: in quotes, behind a sign, or as the password.</summary>
    private static Regex AsValue(string word)
    {
        word = Regex.Escape(word);
        return new Regex(
            $$"""(?<=["'`]|[=:]\s?){{word}}(?=["'`]|\s*([,;&)}\]<]|$))|(?<=password\s(is\s)?){{word}}\b""", AnyCase);
    }

    private Dictionary<string, bool> FindTraces()
    {
        var traces = new Dictionary<string, bool>(StringComparer.Ordinal);
        var plain = _secrets.Select(secret => (secret.Text, OpenLengthOf(secret.Text)));
        foreach (var (form, open) in plain.Concat(_secrets.SelectMany(secret => CodedFormsOf(secret.Text))))
        {
            AddTraces(traces, form, open);
        }

        return traces;
    }

    /// <summary>Adds the parts of <paramref name="form"/>, whose begin is no secret up to <paramref name="open"/>.</summary>
    private static void AddTraces(Dictionary<string, bool> traces, string form, int open)
    {
        // For each character, where the ordinary word ends that it belongs to.
        var ends = new int[form.Length];
        ends.AsSpan(0, open).Fill(open);
        foreach (var word in Word.EnumerateMatches(form, open))
        {
            ends.AsSpan(word.Index, word.Length).Fill(word.Index + word.Length);
        }

        var parts = traces.GetAlternateLookup<ReadOnlySpan<char>>();
        var (places, letters) = LettersOf(form);
        for (var at = 0; at + Telling <= letters.Length; at++)
        {
            parts.TryAdd(letters.AsSpan(at, Telling), places[at + Telling - 1] >= ends[places[at]]);
        }
    }

    private string StrikeTraces(string text)
    {
        var (places, letters) = LettersOf(text);
        if (letters.Length < Telling || _secrets.Count == 0)
        {
            return text;
        }

        var traces = _traces.Value.GetAlternateLookup<ReadOnlySpan<char>>();
        var result = new StringBuilder(text.Length);
        var copied = 0;
        for (var at = 0; at + Telling <= letters.Length;)
        {
            var (next, isSecret) = (at, false);
            while (next + Telling <= letters.Length && traces.TryGetValue(letters.AsSpan(next, Telling), out var tells))
            {
                isSecret |= tells;
                next++;
            }

            if (!isSecret)
            {
                at = next + 1;
                continue;
            }

            var end = next + Telling - 1;
            result.Append(text, copied, places[at] - copied).Append(Mark);
            copied = places[end - 1] + 1;
            at = end;
        }

        return result.Append(text, copied, text.Length - copied).ToString();
    }

    /// <summary>The letters and digits of <paramref name="text"/> in lower case, and where each stands.</summary>
    private static (int[] Places, string Letters) LettersOf(string text)
    {
        var (places, letters, count) = (new int[text.Length], new char[text.Length], 0);
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsLetterOrDigit(text[i]))
            {
                (places[count], letters[count]) = (i, char.ToLowerInvariant(text[i]));
                count++;
            }
        }

        return (places, new string(letters, 0, count));
    }

    /// <summary>The text may end where a limit cut a secret in two.</summary>
    private static string StrikeCutEnd(string text, string secret, int open)
    {
        for (var length = Math.Min(secret.Length - 1, text.Length); length >= CutLength && length > open; length--)
        {
            if (text.AsSpan().EndsWith(secret.AsSpan(0, length)))
            {
                return string.Concat(text.AsSpan(0, text.Length - length), Mark);
            }
        }

        return text;
    }

    /// <summary>What Basic credentials hold: the pair and the password, which an endpoint may show decoded.</summary>
    private static string[] PasswordsOf(string value)
    {
        var coded = value.Trim().Split(' ')[^1];
        var bytes = new byte[coded.Length];
        if (!value.Contains("Basic ", StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64String(coded, bytes, out var length))
        {
            return [];
        }

        var pair = Encoding.UTF8.GetString(bytes, 0, length);
        return [pair, pair[(pair.IndexOf(':', StringComparison.Ordinal) + 1)..]];
    }

    /// <summary>
    /// Other ways to write <paramref name="secret"/>, each with the length of its begin that is no secret. Endpoints show
    /// requests in URLs, JSON or HTML, where some signs are escaped.
    /// </summary>
    private static IEnumerable<(string Form, int Open)> CodedFormsOf(string secret)
    {
        var open = secret[..OpenLengthOf(secret)];
        foreach (var escape in new Func<string, string>[]
        {
            Uri.EscapeDataString, JavaScriptEncoder.Default.Encode, text => WebUtility.HtmlEncode(text),
        })
        {
            if (escape(secret) is var escaped && escaped != secret)
            {
                yield return (escaped, escape(open).Length);
            }
        }

        var bytes = Encoding.UTF8.GetBytes(secret);
        yield return (Convert.ToHexString(bytes), 0);
        for (var shift = 0; shift < 3; shift++)
        {
            // In the middle of other data the same bytes have three forms, by where they begin; the edges mix with the
            // neighbours.
            var shifted = Convert.ToBase64String([.. new byte[shift], .. bytes]).TrimEnd('=');
            yield return (shift == 0 ? shifted : shifted[Math.Min(4, shifted.Length)..], 0);
        }
    }
}
