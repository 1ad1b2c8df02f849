using System.Globalization;
using System.Text;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Builds the redacted transcript of a test's request and response. It is sent between nodes, so every part is size-limited.
/// </summary>
internal static class TranscriptWriter
{
    private const int MaxHeaders = 50;
    private const int MaxValueLength = 1_000;
    private const int MaxBodyLength = 4_000;

    /// <summary>The standard request headers, which contain no secrets. All other header values are masked.</summary>
    private static readonly HashSet<string> UnmaskedHeaders = new(StringComparer.OrdinalIgnoreCase)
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

    /// <summary>Parses the raw request bytes; null if no complete header section was sent.</summary>
    public static HttpMessageText? RequestOf(ReadOnlySpan<byte> sent)
    {
        var end = sent.IndexOf("\r\n\r\n"u8);
        if (end < 0)
        {
            return null;
        }

        var lines = Encoding.UTF8.GetString(sent[..end]).Split("\r\n");
        var headers = lines.Skip(1).Select(line => line.Split(": ", 2))
            .Select(h => new HttpHeaderText(h[0], UnmaskedHeaders.Contains(h[0]) ? h[^1] : SecretRedactor.Mark));
        return new HttpMessageText(
            lines[0], Truncate(headers), Truncation.Shorten(Encoding.UTF8.GetString(sent[(end + 4)..]), MaxBodyLength));
    }

    /// <summary>Builds the response's transcript. Headers are redacted too, since an endpoint may echo the request.</summary>
    /// <param name="response">The status and headers.</param>
    /// <param name="body">The start of the body, already redacted.</param>
    /// <param name="request">The request whose secrets are redacted.</param>
    public static HttpMessageText ResponseOf(HttpResponseMessage response, string body, PostRequest request)
    {
        var redactor = SecretRedactor.For(request);
        var headers = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
            .SelectMany(h => h.Value.Select(value => new HttpHeaderText(redactor.Redact(h.Key), redactor.Redact(value))));
        var status = string.Create(
            CultureInfo.InvariantCulture, $"HTTP/{response.Version} {(int)response.StatusCode} {response.ReasonPhrase}");
        return new HttpMessageText(
            redactor.Redact(status).TrimEnd(), Truncate(headers), Truncation.Shorten(body, MaxBodyLength));
    }

    private static List<HttpHeaderText> Truncate(IEnumerable<HttpHeaderText> headers) =>
        [
            .. headers.Take(MaxHeaders)
                .Select(h => new HttpHeaderText(
                    Truncation.Shorten(h.Name, MaxValueLength), Truncation.Shorten(h.Value, MaxValueLength))),
        ];
}
