using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Redacts secrets that an endpoint echoes in its response. It finds whole and partial secrets: verbatim, in base64 or hex, in
/// any case, and with punctuation or whitespace inserted. Ordinary words are kept, because the endpoint's own message is the best
/// diagnostic. A redactor is immutable, so concurrent POSTs can share it.
/// </summary>
internal sealed partial class SecretRedactor
{
    /// <summary>The replacement for a redacted secret.</summary>
    public const string Mark = "[secret]";

    /// <summary>
    /// The shortest truncated secret that is redacted at the end of a text. Shorter prefixes would match by chance.
    /// </summary>
    private const int MinTruncatedLength = 4;

    /// <summary>
    /// Shorter custom header values, such as <c>1</c> or <c>true</c>, are not secrets and appear in most responses.
    /// </summary>
    private const int MinHeaderSecretLength = 6;

    private const int BytesPerRegex = 4 * 1024;

    /// <summary>The shapes of ordinary words. Keys and tokens are longer, or mix in digits or upper and lower case.</summary>
    private const string WordForms = @"\p{Lu}?\p{Ll}{1,14}|\p{Lu}{1,15}|\p{Lo}{1,15}";

    /// <summary>Includes the escapes of JSON, URLs and HTML.</summary>
    private const string Base64Digit = @"(?>[a-z0-9+/]|\\/|\\u002[BF]|%2[BF]|&#x2[BF];|&#4[37];)";

    /// <inheritdoc cref="Base64Digit"/>
    private const string Base64Padding = @"(?:=|\\u003D|%3D|&#x3D;|&#61;)";

    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>Each secret, with the length of its non-secret prefix.</summary>
    private readonly List<(string Text, int PrefixLength)> _secrets = [];

    /// <summary>Patterns for secrets that are ordinary words, or too short to distinguish from other text.</summary>
    private readonly List<Regex> _words = [];

    private readonly SecretFragments _fragments;

    private readonly int _patternBytes;

    /// <summary>Creates a redactor for <paramref name="secrets"/>, which must be ordered longest first.</summary>
    public SecretRedactor(params string[] secrets)
    {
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

        _fragments = new SecretFragments([.. _secrets.Select(secret => secret.Text)]);
        _patternBytes = _secrets.Sum(secret => sizeof(char) * secret.Text.Length) + (_words.Count * BytesPerRegex);
    }

    /// <summary>The estimated memory. It grows once, with the first text that is long enough to contain a fragment.</summary>
    public int Bytes => _patternBytes + _fragments.Bytes;

    /// <summary>
    /// Matches the non-secret prefix of a header value: the scheme, and the header name if it was pasted in too.
    /// </summary>
    [GeneratedRegex(@"^\s*(authorization\s*[:=]\s*)?([a-z]+(-[a-z]+)*\s+)?", AnyCase)]
    private static partial Regex PublicPrefix { get; }

    /// <summary>Matches an ordinary word.</summary>
    [GeneratedRegex(@"(?<![\p{L}\p{Nd}])(" + WordForms + @")(?![\p{L}\p{Nd}])")]
    internal static partial Regex Word { get; }

    /// <summary>
    /// Matches values made of words and short numbers, such as <c>production</c>, <c>eu-west-1</c> and <c>application/json</c>.
    /// </summary>
    [GeneratedRegex(@"^[^\p{L}\p{Nd}]*(?>(" + WordForms + @"|\p{L}?\p{Nd}{1,4})([^\p{L}\p{Nd}]+|$))+$")]
    private static partial Regex Words { get; }

    /// <summary>Matches the names of headers whose values are secret even if they are ordinary words.</summary>
    [GeneratedRegex("key|token|secret|auth|pass|credential|sign|cookie|session", AnyCase)]
    private static partial Regex SecretName { get; }

    /// <summary>
    /// Matches a value of <c>webhook-signature</c> that is truncated after its prefix, or complete without it. Staff who may read
    /// responses, but not replay events, could send the event again with it.
    /// </summary>
    [GeneratedRegex(
        $"(?<prefix>v1(?:,|%2C)){Base64Digit}{{28,}}{Base64Padding}?|(?<![a-z0-9+/]){Base64Digit}{{43}}{Base64Padding}", AnyCase)]
    private static partial Regex Signature { get; }

    /// <summary>The redactor for the secrets that <paramref name="request"/> sends.</summary>
    public static SecretRedactor For(PostRequest request) => request.Decrypted?.Redactor ?? For(request.Settings);

    /// <summary>Creates a redactor for all secrets in the decrypted <paramref name="settings"/>.</summary>
    public static SecretRedactor For(SubscriptionSettings settings)
    {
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

    /// <summary>Replaces every secret, fragment or signature in <paramref name="text"/> with <see cref="Mark"/>.</summary>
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

        return Signature.Replace(_fragments.Redact(text), "${prefix}" + Mark);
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

    /// <summary>Redacts the start of a secret at the end of a truncated text.</summary>
    private static string RedactTruncatedEnd(string text, string secret, int prefix)
    {
        var shortest = Math.Max(MinTruncatedLength, prefix + 1);
        var end = text.AsSpan(Math.Max(0, text.Length - secret.Length + 1));
        while (end.Length >= shortest && end.IndexOf(secret.AsSpan(0, shortest)) is >= 0 and var start)
        {
            end = end[start..];
            if (secret.AsSpan().StartsWith(end))
            {
                return string.Concat(text.AsSpan(0, text.Length - end.Length), Mark);
            }

            end = end[1..];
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
}
