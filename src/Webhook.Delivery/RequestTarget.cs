using System.Buffers;
using System.Globalization;
using System.Text;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Sends callback URLs as they were registered. <see cref="Uri"/> rewrites what means the same by its rules, such as <c>%7E</c>
/// and <c>/../</c>, which breaks tokens and signatures.
/// </summary>
internal static class RequestTarget
{
    /// <summary>
    /// What a path or query may hold by RFC 3986, and the brackets, which <see cref="Uri"/> leaves alone as well.
    /// </summary>
    private static readonly SearchValues<char> Sent = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~:/?@!$&'()*+,;=[]");

    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary><paramref name="url"/> with the host, path and query that are sent.</summary>
    public static Uri Of(Uri url)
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

    // compat: 0.3
    /// <summary>The host in ASCII; as it was written where it has no such form, which earlier versions did not refuse.</summary>
    public static string HostOf(Uri url) => HostName.InAscii(url) ?? url.Host;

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
            if ((length == 1 && Sent.Contains(written[0])) || IsEncoded(written))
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
