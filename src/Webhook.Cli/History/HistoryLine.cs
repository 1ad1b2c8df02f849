using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Cli.History;

/// <summary>A line of a <see cref="HistoryFile"/>. It has either an event or an error.</summary>
internal sealed record HistoryLine(long Number, string Text, RenderedEvent? Event, string? Error)
{
    public const string Form = """{"event_id": "…", "payload": {…}}""";

    /// <summary>The field in which <see cref="RejectedLines"/> gives the reason. It is ignored on import.</summary>
    public const string ErrorField = "error";

    /// <summary>As lenient as the API. The payload's own reader enforces its depth limit.</summary>
    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, MaxDepth = 1_000 };

    public static HistoryLine Parse(long number, string text, string subscription)
    {
        try
        {
            PayloadText.TryDecodeKeepingNaN(Encoding.UTF8.GetBytes(text), out var json);
            var masked = PayloadText.MaskNaN(json);
            using var document = JsonDocument.Parse(masked, Lenient);
            if (FindError(document.RootElement, subscription) is { } error)
            {
                return new HistoryLine(number, text, null, error);
            }

            var eventId = IdOf(document.RootElement.GetProperty("event_id"));
            // The payload is taken from the original text, so that its validation sees any NaN.
            var maskedPayload = JsonMarshal.GetRawUtf8Value(document.RootElement.GetProperty("payload"));
            masked.Span.Overlaps(maskedPayload, out var start);
            var payload = json.Slice(start, maskedPayload.Length).ToArray();
            var (sendable, fault) = EventCheck.CheckForSending(new RenderedEvent(subscription, eventId, payload));
            var problem = fault is null ? DoubledBackslashes.Check(sendable!.Payload.Span) : Describe(fault.Field, fault.Detail);
            return new HistoryLine(number, text, problem is null ? sendable : null, problem);
        }
        catch (JsonException e)
        {
            return new HistoryLine(number, text, null, $"The line is not well-formed JSON at byte {e.BytePositionInLine + 1}.");
        }
    }

    /// <summary>Stands in for a line that was not kept in memory.</summary>
    public static HistoryLine TooLong(long number) =>
        new(number, "{}", null, "The line is longer than 1 MiB. Shorten it in the imported file, and copy it from there.");

    /// <summary>Formats a rejection. The detail of several invalid fields already names each field.</summary>
    public static string Describe(string? field, string detail) =>
        string.IsNullOrEmpty(field) || detail.Contains($"{field}: ", StringComparison.Ordinal) ? detail : $"{field}: {detail}";

    private static string? FindError(JsonElement line, string subscription)
    {
        if (line.ValueKind != JsonValueKind.Object)
        {
            return $"Expected an object: {Form}.";
        }

        // Sending the line anyway would give one customer's results to another.
        if (line.TryGetProperty("subscription", out var named) && IdOf(named) != subscription)
        {
            return $"subscription: The line names another subscription than {subscription}.";
        }

        HashSet<string> seen = [];
        foreach (var name in line.EnumerateObject().Select(field => field.Name).Where(name => name != ErrorField))
        {
            if (name is not ("event_id" or "payload" or "subscription"))
            {
                return $"{ValueTexts.Printable(name)}: Unknown field. Expected {Form}.";
            }

            if (!seen.Add(name))
            {
                return $"{name}: Duplicate field. Give it only once.";
            }
        }

        if (!seen.Contains("event_id"))
        {
            return $"event_id: This field is missing. Expected {Form}.";
        }

        return seen.Contains("payload") ? null : $"payload: This field is missing. Expected {Form}.";
    }

    private static string IdOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.Number => value.GetRawText(),
        _ => "",
    };
}
