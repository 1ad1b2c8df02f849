using System.Globalization;
using System.Text;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Writes down what a test sent and got, without secrets. It passes between nodes, so everything is bounded.</summary>
internal static class TranscriptWriter
{
    private const int HeadersAtMost = 50;
    private const int LongestValue = 1_000;
    private const int LongestBody = 4_000;

    /// <summary>
    /// Headers of the request that hold no secret: those that every POST has. Whatever else a customer set is masked.
    /// </summary>
    private static readonly HashSet<string> Shown = new(StringComparer.OrdinalIgnoreCase)
    {
        "Host",
        "Accept",
        "User-Agent",
        "Content-Type",
        "Content-Length",
        "Transfer-Encoding",
        "webhook-id",
        "webhook-timestamp",
        "webhook-sequence",
        "webhook-complete-until",
        "webhook-signature",
        "webhook-test",
        "traceparent",
    };

    /// <summary>The request out of the bytes that went over the connection; null when there were none.</summary>
    public static HttpMessageText? RequestOf(ReadOnlySpan<byte> sent)
    {
        var end = sent.IndexOf("\r\n\r\n"u8);
        if (end < 0)
        {
            return null;
        }

        var lines = Encoding.UTF8.GetString(sent[..end]).Split("\r\n");
        var headers = lines.Skip(1).Select(line => line.Split(": ", 2))
            .Select(h => new HttpHeaderText(h[0], Shown.Contains(h[0]) ? h[^1] : SecretRedactor.Mark));
        return new HttpMessageText(
            lines[0], Bound(headers), WholeCharacters.Shorten(Encoding.UTF8.GetString(sent[(end + 4)..]), LongestBody));
    }

    /// <summary>The answer; an endpoint may show what it was sent.</summary>
    /// <param name="response">Status and headers.</param>
    /// <param name="body">The begin of the body, without secrets.</param>
    /// <param name="request">What it answers.</param>
    public static HttpMessageText ResponseOf(HttpResponseMessage response, string body, PostRequest request)
    {
        var redactor = SecretRedactor.Of(request);
        var headers = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
            .SelectMany(h => h.Value.Select(value => new HttpHeaderText(redactor.Redact(h.Key), redactor.Redact(value))));
        var status = string.Create(
            CultureInfo.InvariantCulture, $"HTTP/{response.Version} {(int)response.StatusCode} {response.ReasonPhrase}");
        return new HttpMessageText(redactor.Redact(status).TrimEnd(), Bound(headers), WholeCharacters.Shorten(body, LongestBody));
    }

    private static List<HttpHeaderText> Bound(IEnumerable<HttpHeaderText> headers) =>
        [
            .. headers.Take(HeadersAtMost)
                .Select(h => new HttpHeaderText(
                    WholeCharacters.Shorten(h.Name, LongestValue), WholeCharacters.Shorten(h.Value, LongestValue))),
        ];
}
