using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>A response body prepared for display, with the request's secrets redacted.</summary>
/// <param name="Text">The text with its line breaks. For an HTML page, the title and the visible text.</param>
/// <param name="Excerpt">A one-line excerpt of at most 256 bytes: the start of the body, or its error messages.</param>
/// <param name="IsPage">Whether the body is an HTML page.</param>
internal sealed partial record ResponseBody(string Text, string Excerpt, bool IsPage)
{
    public static readonly ResponseBody None = new("", "", false);

    private const int MaxExcerptBytes = 256;
    private const int MaxDecompressedBytes = 16 * 1024;

    /// <summary>Matches in linear time, so that an endpoint cannot cause catastrophic backtracking.</summary>
    private const RegexOptions Linear = RegexOptions.NonBacktracking | Markup;

    private const RegexOptions Markup = RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant;

    private static readonly Regex Page = new(@"<(!doctype\s+html|html|head|body|title|h1)\b", Linear);
    private static readonly Regex Charset = new(
        @"(<meta[^>]*charset|<\?xml[^>]*encoding)\s*=\s*[""']?(?<name>[\w-]+)",
        Linear);
    private static readonly Regex Title = new(@"<title\b[^>]*>(.*?)(</title\s*>|\z)", Linear);

    /// <summary>Matches a JSON Unicode escape or an escaped surrogate pair.</summary>
    private static readonly Regex Escape = new(
        @"\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|\\u[0-9a-fA-F]{4}",
        RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

    /// <summary>Matches Java and Python charset names, such as <c>Cp1251</c> and <c>ISO8859_5</c>.</summary>
    private static readonly Regex CodePage = new(
        @"^(x-)?((cp|ms|ibm|windows)[-_]?(?<page>[0-9]{2,5})|(iso)?[-_]?8859[-_](?<part>[0-9]{1,2}))$",
        Linear);

    /// <summary>Code pages of the Japanese charset names that Java, Ruby and PHP use, but .NET does not know.</summary>
    private static readonly Dictionary<string, int> Aliases = new(StringComparer.OrdinalIgnoreCase)
    {
        ["Windows-31J"] = 932,
        ["SJIS-win"] = 932,
        ["eucJP-win"] = 51932,
        ["eucJP-ms"] = 51932,
    };

    // These patterns cover most of a page, and generated code is several times as fast. They stay linear because a match that
    // has begun cannot fail: it ends at the end of the text at the latest.
    [GeneratedRegex(@"<!--.*?(?:-->|\z)|<(?:script|style|template|svg)\b.*?(?:</(?:script|style|template|svg)\s*>|\z)", Markup)]
    private static partial Regex HiddenMarkup { get; }

    [GeneratedRegex(@"</?[a-z!?][^>]*(?:>|\z)", Markup)]
    private static partial Regex Tag { get; }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces { get; }

    /// <summary>Decompresses, decodes and redacts <paramref name="body"/>.</summary>
    /// <param name="body">The raw bytes, possibly truncated.</param>
    /// <param name="redactor">Redacts the request's secrets.</param>
    /// <param name="headers">The content encoding and charset; null for uncompressed UTF-8.</param>
    public static ResponseBody Read(ReadOnlySpan<byte> body, SecretRedactor redactor, HttpContentHeaders? headers = null)
    {
        if (body.IsEmpty)
        {
            return None;
        }

        var decompressed = Decompress(body, headers);
        var raw = Escape.Replace(EncodingOf(decompressed, headers).GetString(decompressed), Unescape).TrimStart('\ufeff');
        var text = redactor.Redact(raw);
        if (IsHtml(text, headers))
        {
            // Redact again: removing tags and decoding entities can reassemble a secret.
            text = redactor.Redact(PlainTextOf(text));
            return new ResponseBody(text, ToExcerpt(text), IsPage: true);
        }

        return new ResponseBody(
            text, ToExcerpt(IsLong(raw) && ExtractMessages(raw) is { } texts ? redactor.Redact(texts) : text), IsPage: false);
    }

    /// <summary>Replaces line breaks and other control characters with spaces.</summary>
    public static string ToOneLine(string text) => new([.. text.Select(c => char.IsControl(c) ? ' ' : c)]);

    private static bool IsHtml(string text, HttpContentHeaders? headers) =>
        text.Contains('<', StringComparison.Ordinal)
        && text.AsSpan().TrimStart() is not ['{' or '[', ..]
        && (headers?.ContentType?.MediaType?.EndsWith("html", StringComparison.OrdinalIgnoreCase) == true
            || (text.AsSpan().TrimStart() is ['<', ..] && Page.IsMatch(text)));

    /// <summary>
    /// Extracts the messages from a long JSON or XML body, whose start may be uninformative. Null for other formats.
    /// </summary>
    private static string? ExtractMessages(string body) => body.AsSpan().TrimStart() switch
    {
        ['{' or '[', ..] => JsonErrorText.Extract(body),
        ['<', ..] => StripTags(body) is { Length: > 0 } text ? text : null,
        _ => null,
    };

    /// <summary>Requests carry no <c>Accept-Encoding</c>, but some servers compress every response anyway.</summary>
    private static ReadOnlySpan<byte> Decompress(ReadOnlySpan<byte> body, HttpContentHeaders? headers)
    {
        // Compressed data almost always has non-ASCII bytes, so an all-ASCII body is mislabelled plain text.
        if (Ascii.IsValid(body) || FindDecompressor(body, headers) is not { } decompressor)
        {
            return body;
        }

        var decompressed = new byte[MaxDecompressedBytes];
        var length = 0;
        try
        {
            using var compressed = new MemoryStream(body.ToArray());
            using var stream = decompressor(compressed);
            int read;
            while (length < MaxDecompressedBytes && (read = stream.Read(decompressed, length, MaxDecompressedBytes - length)) > 0)
            {
                length += read;
            }
        }
        catch (Exception e) when (e is InvalidDataException or IOException or InvalidOperationException)
        {
            // The body is truncated or not actually compressed. Keep whatever was decoded.
        }

        return length > 0 ? decompressed.AsSpan(0, length) : body;
    }

    private static Func<Stream, Stream>? FindDecompressor(ReadOnlySpan<byte> body, HttpContentHeaders? headers)
    {
        if (body is [0x1f, 0x8b, ..])
        {
            return static compressed => new GZipStream(compressed, CompressionMode.Decompress);
        }

        if (headers?.ContentEncoding.Contains("br", StringComparer.OrdinalIgnoreCase) == true)
        {
            return static compressed => new BrotliStream(compressed, CompressionMode.Decompress);
        }

        return
            headers?.ContentEncoding.Contains("deflate", StringComparer.OrdinalIgnoreCase) != true ? null
            // Some servers omit the zlib header (RFC 1950), whose first two bytes form a multiple of 31.
            : body.Length > 1 && (body[0] & 0x0f) == 8 && ((body[0] << 8) | body[1]) % 31 == 0
                ? static compressed => new ZLibStream(compressed, CompressionMode.Decompress)
            : static compressed => new DeflateStream(compressed, CompressionMode.Decompress);
    }

    private static Encoding EncodingOf(ReadOnlySpan<byte> body, HttpContentHeaders? headers)
    {
        if (body is [0xff, 0xfe, ..] or [0xfe, 0xff, ..])
        {
            return body[0] == 0xff ? Encoding.Unicode : Encoding.BigEndianUnicode;
        }

        var name = headers?.ContentType?.CharSet?.Trim('"', '\'')
            ?? (
                body.Contains((byte)'<')
                    ? Charset.Match(Encoding.Latin1.GetString(body[..Math.Min(body.Length, 1024)])).Groups["name"].Value
                    : "");
        return name.Length == 0
            ? Encoding.UTF8
            : EncodingNamed(name)
                ?? EncodingNamed(name.Replace('_', '-'))
                ?? EncodingNamed(name.Replace("-", "", StringComparison.Ordinal))
                ?? Encoding.UTF8;
    }

    private static Encoding? EncodingNamed(string name)
    {
        try
        {
            if (Aliases.TryGetValue(name, out var page))
            {
                return CodePagesEncodingProvider.Instance.GetEncoding(page);
            }

            var match = CodePage.Match(name);
            if (!match.Success)
            {
                return CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
            }

            var number = match.Groups["page"].Success
                ? int.Parse(match.Groups["page"].Value, CultureInfo.InvariantCulture)
                : 28590 + int.Parse(match.Groups["part"].Value, CultureInfo.InvariantCulture);
            return CodePagesEncodingProvider.Instance.GetEncoding(number) ?? Encoding.GetEncoding(number);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>
    /// Decodes a Unicode escape, unless it is invalid or stands for an invisible character, a quote or a backslash.
    /// </summary>
    private static string Unescape(Match escape)
    {
        var units = escape.Value.Split("\\u", StringSplitOptions.RemoveEmptyEntries)
            .Select(unit => (char)ushort.Parse(unit, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        var text = string.Concat(units);
        return Rune.TryGetRuneAt(text, 0, out var rune) && rune.Value is not ('"' or '\\')
            && InvisibleCharacters.Find(text) is null
                ? text
                : escape.Value;
    }

    private static string PlainTextOf(string page)
    {
        page = HiddenMarkup.Replace(page, " ");
        var title = StripTags(Title.Match(page).Groups[1].Value);
        var text = StripTags(Title.Replace(page, " "));
        return title.Length == 0 || text.StartsWith(title, StringComparison.OrdinalIgnoreCase) ? text
            : text.Length == 0 ? title
            : $"{title}: {text}";
    }

    private static string StripTags(string markup) => Spaces.Replace(WebUtility.HtmlDecode(Tag.Replace(markup, " ")), " ").Trim();

    private static bool IsLong(string text) =>
        text.Length > MaxExcerptBytes || Encoding.UTF8.GetByteCount(text) > MaxExcerptBytes;

    private static string ToExcerpt(string text)
    {
        text = Truncation.Truncate(text, Math.Min(text.Length, MaxExcerptBytes));
        while (IsLong(text))
        {
            text = Truncation.Truncate(text, text.Length - 1);
        }

        return ToOneLine(text);
    }
}
