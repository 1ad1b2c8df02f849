using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Webhook.Cli.Sample;

/// <summary>Formats a received request for the terminal, with its credentials masked.</summary>
internal static class RequestText
{
    /// <summary>Larger than any webhook.</summary>
    public const int MaxBodyBytes = 256 * 1024;

    private const string Mask = "********";

    /// <summary>All other headers are masked, because a subscription's custom headers are secrets with arbitrary names.</summary>
    private static readonly HashSet<string> PublicHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        "Accept", "Accept-Encoding", "Connection", "Content-Length", "Content-Type", "Host", "Transfer-Encoding", "User-Agent",
        "traceparent", "webhook-complete-until", "webhook-id", "webhook-sequence", "webhook-signature", "webhook-test",
        "webhook-timestamp",
    };

    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Reads the body, and returns the request line, the headers and the body, indented as one block.</summary>
    public static async Task<string> ReadAsync(HttpRequest request, CancellationToken cancellation)
    {
        var buffer = new byte[MaxBodyBytes + 1];
        var length = await request.Body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation);
        IEnumerable<string> lines =
        [
            $"{request.Method} {request.Path}{MaskQuery(request.QueryString)} {request.Protocol}",
            .. request.Headers.OrderBy(header => header.Key, StringComparer.OrdinalIgnoreCase)
                .SelectMany(header => header.Value.Select(value => $"{header.Key}: {MaskHeader(header.Key, value ?? "")}")),
            "",
            .. FormatBody(buffer.AsMemory(0, length)).Split('\n'),
        ];
        return string.Join(Environment.NewLine, lines.Select(line => $"    {TerminalText.Escape(line)}".TrimEnd()));
    }

    /// <summary>A parameter without a value may itself be a token.</summary>
    private static string MaskQuery(QueryString query) =>
        query.Value is { Length: > 1 } text
            ? "?" + string.Join('&', text[1..].Split('&').Select(
                part => part.Split('=', 2) is [var name, var value] && value.Trim('=') != "" ? $"{name}={Mask}" : Mask))
            : "";

    private static string MaskHeader(string name, string value) =>
        PublicHeaders.Contains(name) ? value
        : value.Split(' ') is [("Basic" or "Bearer") and var scheme, _, ..] ? $"{scheme} {Mask}"
        : Mask;

    private static string FormatBody(ReadOnlyMemory<byte> body)
    {
        if (body.Length > MaxBodyBytes)
        {
            return $"(The body is larger than {MaxBodyBytes / 1024} KiB, and is not shown.)";
        }

        try
        {
            using var json = JsonDocument.Parse(body);
            return JsonSerializer.Serialize(json.RootElement, Indented);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return Encoding.UTF8.GetString(body.Span);
        }
    }
}
