using System.Buffers.Text;
using System.Net;
using System.Text;

namespace Webhook.Delivery;

/// <summary>Parses malformed HTTP responses that the HTTP client rejects.</summary>
internal static class LenientReader
{
    /// <summary>
    /// Finds the final status code and the offset of its line, skipping 1xx interim responses. Null if it has not arrived.
    /// </summary>
    public static int? FindStatus(ReadOnlySpan<byte> data, out int start)
    {
        start = 0;
        while (true)
        {
            start += data[start..].Length - data[start..].TrimStart("\r\n"u8).Length;
            var rest = data[start..];
            var space = rest.IndexOf((byte)' ');
            if (rest.IndexOf((byte)'\n') < space || space < 0 || !rest.StartsWith("HTTP/"u8)
                || !Utf8Parser.TryParse(rest[space..].TrimStart((byte)' '), out int status, out var digits) || digits != 3
                // Reject negative numbers such as "-20", which have three characters like a status code.
                || status < 0)
            {
                return null;
            }

            if (status is < 100 or > 199 or 101)
            {
                return status;
            }

            if (EndOfHeaders(rest) is not { } end)
            {
                return null;
            }

            start += end;
        }
    }

    /// <summary>Whether the final response's headers have ended.</summary>
    public static bool HasAllHeaders(ReadOnlySpan<byte> data) =>
        FindStatus(data, out var start) is not null && EndOfHeaders(data[start..]) is not null;

    /// <summary>Whether the final response has a <c>Transfer-Encoding</c>, or a <c>Content-Length</c> other than 0.</summary>
    public static bool AnnouncesBody(ReadOnlySpan<byte> data)
    {
        FindStatus(data, out var start);
        data = data[start..];
        foreach (var range in data.Split((byte)'\n'))
        {
            var line = data[range];
            var colon = line.IndexOf((byte)':');
            if (colon < 0)
            {
                continue;
            }

            var name = line[..colon].TrimEnd((byte)' ');
            var isZero = !line[(colon + 1)..].ContainsAnyExcept("0, \t\r"u8);
            if (Ascii.EqualsIgnoreCase(name, "Transfer-Encoding"u8)
                || (Ascii.EqualsIgnoreCase(name, "Content-Length"u8) && !isZero))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether <paramref name="data"/> could be the start of an HTTP response.</summary>
    public static bool CouldBeHttp(ReadOnlySpan<byte> data)
    {
        data = data.TrimStart("\r\n"u8);
        return data.StartsWith("HTTP/"u8[..Math.Min(data.Length, 5)]);
    }

    /// <summary>Parses as much of the response as possible; null if it has no status line.</summary>
    public static HttpResponseMessage? Parse(ReadOnlySpan<byte> data)
    {
        if (FindStatus(data, out var start) is not { } status)
        {
            return null;
        }

        data = data[start..];
        var end = EndOfHeaders(data) ?? data.Length;
        var response = new HttpResponseMessage((HttpStatusCode)status)
        {
            Content = new ByteArrayContent(data[end..].ToArray()),
        };
        foreach (var line in Encoding.Latin1.GetString(data[..end]).Split('\n').Skip(1))
        {
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0 && !response.Headers.TryAddWithoutValidation(line[..colon], line[(colon + 1)..].Trim()))
            {
                response.Content.Headers.TryAddWithoutValidation(line[..colon], line[(colon + 1)..].Trim());
            }
        }

        return response;
    }

    private static int? EndOfHeaders(ReadOnlySpan<byte> data)
    {
        var (strict, loose) = (data.IndexOf("\r\n\r\n"u8), data.IndexOf("\n\n"u8));
        return strict >= 0 && (loose < 0 || strict < loose) ? strict + 4 : loose >= 0 ? loose + 2 : null;
    }
}
