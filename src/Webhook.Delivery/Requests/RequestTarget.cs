using System.Buffers;
using System.Globalization;
using System.Text;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Preserves callback URLs exactly as registered. <see cref="Uri"/> normalizes sequences such as <c>%7E</c> and <c>/../</c>,
/// which breaks tokens and signatures in URLs.
/// </summary>
internal static class RequestTarget
{
    /// <summary>
    /// The characters that RFC 3986 allows in a path or query, plus brackets, which <see cref="Uri"/> also leaves as is. Other
    /// characters are percent-encoded.
    /// </summary>
    private static readonly SearchValues<char> AllowedCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~:/?@!$&'()*+,;=[]");

    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>Returns <paramref name="url"/> with the host, path and query as they are sent.</summary>
    public static Uri From(Uri url)
    {
        var text = url.OriginalString.AsSpan();
        var rest = text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..];
        var path = rest.IndexOfAny("/?#\\") is >= 0 and var at ? at : rest.Length;
        var isAscii = url.HostNameType != UriHostNameType.Dns || Ascii.IsValid(rest[..path]);
        var written = rest[path..];
        if (isAscii && (written.IsEmpty || written.SequenceEqual(url.PathAndQuery)))
        {
            return url;
        }

        var port = url.IsDefaultPort ? "" : string.Create(CultureInfo.InvariantCulture, $":{url.Port}");
        return new Uri($"{url.Scheme}://{(isAscii ? url.Authority : HostOf(url) + port)}{Encode(written)}", AsWritten);
    }

    // old data: 0.3 accepted host names that have no ASCII (IDNA) form.
    /// <summary>The host in ASCII, or as registered if it has no ASCII form.</summary>
    public static string HostOf(Uri url) => HostName.ToAscii(url) ?? url.Host;

    private static string Encode(ReadOnlySpan<char> written)
    {
        var fragment = written.IndexOf('#');
        written = fragment < 0 ? written : written[..fragment];
        var result = new StringBuilder(written.Length + 8);
        if (written is not ['/' or '\\', ..])
        {
            result.Append('/');
        }

        var isQuery = false;
        Span<byte> bytes = stackalloc byte[4];
        while (!written.IsEmpty)
        {
            Rune.DecodeFromUtf16(written, out var rune, out var length);
            isQuery |= rune.Value == '?';
            if ((length == 1 && AllowedCharacters.Contains(written[0])) || IsEncoded(written))
            {
                result.Append(written[0]);
            }
            else if (rune.Value == '\\' && !isQuery)
            {
                result.Append('/');
            }
            else
            {
                foreach (var b in bytes[..rune.EncodeToUtf8(bytes)])
                {
                    result.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
                }
            }

            written = written[length..];
        }

        return result.ToString();
    }

    private static bool IsEncoded(ReadOnlySpan<char> text) =>
        text is ['%', var high, var low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low);
}
