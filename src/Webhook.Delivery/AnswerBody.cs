using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>The body of an answer as people see it, without the request's secrets.</summary>
/// <param name="Text">In its own lines. Of an HTML page it is the title and the text.</param>
/// <param name="Excerpt">The begin in one line, or what tells most: at most 256 bytes.</param>
/// <param name="IsPage">Whether it is an HTML page.</param>
internal sealed record AnswerBody(string Text, string Excerpt, bool IsPage)
{
    /// <summary>No body.</summary>
    public static readonly AnswerBody None = new("", "", false);

    private const int ExcerptBytes = 256;
    private const int UnpackedBytes = 16 * 1024;

    /// <summary>Endpoints must not be able to make a match take long.</summary>
    private const RegexOptions Linear =
        RegexOptions.NonBacktracking | RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant;

    private static readonly Regex Page = new(@"<(!doctype\s+html|html|head|body|title|h1)\b", Linear);
    private static readonly Regex Charset = new(
        @"(<meta[^>]*charset|<\?xml[^>]*encoding)\s*=\s*[""']?(?<name>[\w-]+)",
        Linear);
    private static readonly Regex Title = new(@"<title\b[^>]*>(.*?)(</title\s*>|\z)", Linear);
    private static readonly Regex Unseen = new(
        @"<!--.*?(-->|\z)|<(script|style|template|svg)\b.*?(</(script|style|template|svg)\s*>|\z)",
        Linear);
    private static readonly Regex Tag = new(@"</?[a-z!?][^>]*(>|\z)", Linear);
    private static readonly Regex Spaces = new(@"\s+", Linear);

    /// <summary>Letters that JSON writes by their numbers, some of them as a pair.</summary>
    private static readonly Regex Escape = new(
        @"\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|\\u[0-9a-fA-F]{4}",
        RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

    /// <summary>Names that Java and Python give to charsets, such as <c>Cp1251</c> and <c>ISO8859_5</c>.</summary>
    private static readonly Regex CodePage = new(
        @"^((cp|ms|ibm|windows)[-_]?(?<page>[0-9]{2,5})|(iso)?[-_]?8859[-_](?<part>[0-9]{1,2}))$",
        Linear);

    /// <summary>Reads <paramref name="body"/>.</summary>
    /// <param name="body">As it came; the end may be missing.</param>
    /// <param name="redactor">Knows the secrets of the request.</param>
    /// <param name="headers">Say how the body is packed and written; null for plain UTF-8.</param>
    public static AnswerBody Read(ReadOnlySpan<byte> body, SecretRedactor redactor, HttpContentHeaders? headers = null)
    {
        if (body.IsEmpty)
        {
            return None;
        }

        var unpacked = Unpack(body, headers);
        var raw = Escape.Replace(EncodingOf(unpacked, headers).GetString(unpacked), Unescape).TrimStart('\ufeff');
        var text = redactor.Redact(raw);
        if (HoldsPage(text, headers))
        {
            // Secrets that tags or entities took apart come together only now.
            text = redactor.Redact(PlainTextOf(text));
            return new AnswerBody(text, Cut(text), IsPage: true);
        }

        return new AnswerBody(text, Cut(IsLong(raw) && TextsIn(raw) is { } texts ? redactor.Redact(texts) : text), IsPage: false);
    }

    private static bool HoldsPage(string text, HttpContentHeaders? headers) =>
        text.Contains('<', StringComparison.Ordinal)
        && text.AsSpan().TrimStart() is not ['{' or '[', ..]
        && (headers?.ContentType?.MediaType?.EndsWith("html", StringComparison.OrdinalIgnoreCase) == true
            || (text.AsSpan().TrimStart() is ['<', ..] && Page.IsMatch(text)));

    /// <summary>What JSON or XML says to people, since its begin may say nothing; null for anything else.</summary>
    private static string? TextsIn(string body) => body.AsSpan().TrimStart() switch
    {
        ['{' or '[', ..] => JsonTexts.Of(body),
        ['<', ..] => Plain(body) is { Length: > 0 } text ? text : null,
        _ => null,
    };

    /// <summary>Nobody asked for a packed body, but some servers pack every one.</summary>
    private static ReadOnlySpan<byte> Unpack(ReadOnlySpan<byte> body, HttpContentHeaders? headers)
    {
        // Text that is only called packed has no byte beyond ASCII, or hardly any.
        if (Ascii.IsValid(body) || UnpackerOf(body, headers) is not { } unpacker)
        {
            return body;
        }

        var unpacked = new byte[UnpackedBytes];
        var length = 0;
        try
        {
            using var packed = new MemoryStream(body.ToArray());
            using var stream = unpacker(packed);
            int read;
            while (length < UnpackedBytes && (read = stream.Read(unpacked, length, UnpackedBytes - length)) > 0)
            {
                length += read;
            }
        }
        catch (Exception e) when (e is InvalidDataException or IOException or InvalidOperationException)
        {
            // The end is missing, or it is something else.
        }

        return length > 0 ? unpacked.AsSpan(0, length) : body;
    }

    private static Func<Stream, Stream>? UnpackerOf(ReadOnlySpan<byte> body, HttpContentHeaders? headers)
    {
        if (body is [0x1f, 0x8b, ..])
        {
            return static packed => new GZipStream(packed, CompressionMode.Decompress);
        }

        if (headers?.ContentEncoding.Contains("br", StringComparer.OrdinalIgnoreCase) == true)
        {
            return static packed => new BrotliStream(packed, CompressionMode.Decompress);
        }

        return
            headers?.ContentEncoding.Contains("deflate", StringComparer.OrdinalIgnoreCase) != true ? null
            // Some servers leave out the header that "deflate" has (RFC 1950): its first two bytes are divisible by 31.
            : body.Length > 1 && (body[0] & 0x0f) == 8 && ((body[0] << 8) | body[1]) % 31 == 0
                ? static packed => new ZLibStream(packed, CompressionMode.Decompress)
            : static packed => new DeflateStream(packed, CompressionMode.Decompress);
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

    /// <summary>The letter that an escape stands for; the escape itself where it is no letter, or would end a text.</summary>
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
        page = Unseen.Replace(page, " ");
        var title = Plain(Title.Match(page).Groups[1].Value);
        var text = Plain(Title.Replace(page, " "));
        return title.Length == 0 || text.StartsWith(title, StringComparison.OrdinalIgnoreCase) ? text
            : text.Length == 0 ? title
            : $"{title}: {text}";
    }

    private static string Plain(string markup) => Spaces.Replace(WebUtility.HtmlDecode(Tag.Replace(markup, " ")), " ").Trim();

    private static bool IsLong(string text) => text.Length > ExcerptBytes || Encoding.UTF8.GetByteCount(text) > ExcerptBytes;

    private static string Cut(string text)
    {
        text = WholeCharacters.Begin(text, Math.Min(text.Length, ExcerptBytes));
        while (IsLong(text))
        {
            text = WholeCharacters.Begin(text, text.Length - 1);
        }

        return new string([.. text.Select(c => char.IsControl(c) ? ' ' : c)]);
    }
}
