using System.Buffers.Text;
using System.Net;
using System.Text;

namespace Webhook.Delivery;

/// <summary>Reads answers that are not quite HTTP, which the HTTP client refuses.</summary>
internal static class LenientReader
{
    /// <summary>
    /// The status that counts, and where its line begins; null while there is none. Interim answers are passed over.
    /// </summary>
    public static int? FindStatus(ReadOnlySpan<byte> answer, out int begin)
    {
        begin = 0;
        while (true)
        {
            begin += answer[begin..].Length - answer[begin..].TrimStart("\r\n"u8).Length;
            var rest = answer[begin..];
            var space = rest.IndexOf((byte)' ');
            if (rest.IndexOf((byte)'\n') < space || space < 0 || !rest.StartsWith("HTTP/"u8)
                || !Utf8Parser.TryParse(rest[space..].TrimStart((byte)' '), out int status, out var digits) || digits != 3
                // "-20" has three characters, too.
                || status < 0)
            {
                return null;
            }

            if (status is < 100 or > 199 or 101)
            {
                return status;
            }

            if (EndOfHead(rest) is not { } end)
            {
                return null;
            }

            begin += end;
        }
    }

    /// <summary>Whether <paramref name="answer"/> may be the begin of one.</summary>
    public static bool CanBegin(ReadOnlySpan<byte> answer)
    {
        answer = answer.TrimStart("\r\n"u8);
        return answer.StartsWith("HTTP/"u8[..Math.Min(answer.Length, 5)]);
    }

    /// <summary>The answer as far as it can be understood; null while there is no status.</summary>
    public static HttpResponseMessage? Parse(ReadOnlySpan<byte> answer)
    {
        if (FindStatus(answer, out var begin) is not { } status)
        {
            return null;
        }

        answer = answer[begin..];
        var end = EndOfHead(answer) ?? answer.Length;
        var response = new HttpResponseMessage((HttpStatusCode)status)
        {
            Content = new ByteArrayContent(answer[end..].ToArray()),
        };
        foreach (var line in Encoding.Latin1.GetString(answer[..end]).Split('\n').Skip(1))
        {
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0 && !response.Headers.TryAddWithoutValidation(line[..colon], line[(colon + 1)..].Trim()))
            {
                response.Content.Headers.TryAddWithoutValidation(line[..colon], line[(colon + 1)..].Trim());
            }
        }

        return response;
    }

    private static int? EndOfHead(ReadOnlySpan<byte> answer)
    {
        var (strict, loose) = (answer.IndexOf("\r\n\r\n"u8), answer.IndexOf("\n\n"u8));
        return strict >= 0 && (loose < 0 || strict < loose) ? strict + 4 : loose >= 0 ? loose + 2 : null;
    }
}
