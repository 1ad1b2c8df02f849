using System.Text;
using System.Text.Json;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Problems;
using Webhook.Messages;

namespace Webhook.Cluster.Api.Events;

/// <summary>
/// Splits the body of <c>POST /v1/events</c> into events. Only a fault in the outer JSON fails the request. Payloads are left
/// unparsed for the gateway, and any other fault rejects only its own event.
/// </summary>
internal sealed class EventBatchBody
{
    private const string EventsField = "events";
    private const string ReportsField = "rejected";
    private const string Subscription = "subscription";
    private const string EventId = "event_id";
    private const string Payload = "payload";
    private const string TraceParent = "traceparent";
    private const string DuplicateField = "Duplicate field. Send it only once.";

    private static readonly string[] EventFields = [Subscription, EventId, Payload, TraceParent];
    private static readonly byte[][] Utf8EventFields = [.. EventFields.Select(Encoding.UTF8.GetBytes)];

    /// <summary>As lenient as the payload's own reader, which enforces the depth limit for each event.</summary>
    private static readonly JsonReaderOptions Options = new() { AllowTrailingCommas = true, MaxDepth = int.MaxValue };

    private EventBatchBody()
    {
    }

    /// <summary>The events in order, each with its rejection if its fields or ids are invalid.</summary>
    public List<(RenderedEvent Event, Rejected? Fault)> Events { get; } = [];

    /// <summary>The rejections that a <see cref="LessonEventSender"/> reports. They get no receipts.</summary>
    public List<Rejected> Reports { get; } = [];

    /// <summary>Returns an error response, or null if the body is a list of events.</summary>
    /// <param name="bytes">The request body.</param>
    /// <param name="traceParent">The trace context of events that have none of their own.</param>
    /// <param name="body">The result.</param>
    public static IResult? Read(ReadOnlyMemory<byte> bytes, string? traceParent, out EventBatchBody body)
    {
        for (var isDecoded = false; ; isDecoded = true)
        {
            body = new EventBatchBody();
            try
            {
                return body.Read(bytes, isDecoded ? PayloadText.MaskNaN(bytes) : bytes, traceParent);
            }
            catch (Exception e) when (e is JsonException or InvalidOperationException)
            {
                // Make the repairs that a single payload gets, such as for UTF-16 or a byte order mark, and read again.
                if (isDecoded)
                {
                    return JsonBody.Malformed(e);
                }

                if (PayloadText.TryDecodeKeepingNaN(bytes, out bytes) is { } undecodable)
                {
                    return Problem.Create(StatusCodes.Status400BadRequest, null, undecodable);
                }
            }
        }
    }

    /// <summary>Parses <paramref name="masked"/>, but takes the payloads from <paramref name="json"/>, with any NaN.</summary>
    private IResult? Read(ReadOnlyMemory<byte> json, ReadOnlyMemory<byte> masked, string? traceParent)
    {
        var reader = new Utf8JsonReader(masked.Span, Options);
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            return Problem.Create(
                StatusCodes.Status400BadRequest, null, "The request body must be a JSON object: {\"events\": […]}.");
        }

        HashSet<string> seen = [];
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = ReadName(ref reader);
            reader.Read();
            var problem = !seen.Add(name) ? Problem.Invalid(name, DuplicateField)
                : name == EventsField ? ReadEvents(ref reader, json, traceParent)
                : name == ReportsField ? ReadReports(ref reader)
                : Problem.Invalid(name, $"Unknown field. Put the events in an array named {EventsField}.");
            if (problem is not null)
            {
                return problem;
            }
        }

        // Throws if anything but whitespace follows the object.
        reader.Read();
        return seen.Contains(EventsField) ? null : NotAList();
    }

    private IResult? ReadEvents(ref Utf8JsonReader reader, ReadOnlyMemory<byte> json, string? traceParent)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            return NotAList();
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (Events.Count == HttpBatch.MaxEvents)
            {
                return Problem.Create(
                    StatusCodes.Status413PayloadTooLarge, EventsField,
                    $"The request has more than {HttpBatch.MaxEvents} events, and none was stored. Split it.");
            }

            Events.Add(ReadEvent(ref reader, json, traceParent));
        }

        return null;
    }

    private IResult? ReadReports(ref Utf8JsonReader reader)
    {
        try
        {
            var reports = JsonSerializer.Deserialize(ref reader, HttpJson.Default.ListRejected) ?? [];
            if (reports.Count <= HttpBatch.MaxReports && reports.TrueForAll(IsReport))
            {
                Reports.AddRange(reports);
                return null;
            }
        }
        catch (JsonException)
        {
            // Reported below.
        }

        return Problem.Invalid(ReportsField, "This field is reserved for LessonEventSender. Remove it.");

        static bool IsReport(Rejected? report) =>
            report is { SubscriptionId: not null, EventId: not null }
            && (report.Reason is RejectReason.Invalid or RejectReason.TooLarge || EventType.IsUnselected(report));
    }

    private static (RenderedEvent, Rejected?) ReadEvent(ref Utf8JsonReader reader, ReadOnlyMemory<byte> json, string? traceParent)
    {
        var (subscription, eventId, payload) = ("", "", ReadOnlyMemory<byte>.Empty);
        PayloadFault? fault = null;
        var isObject = reader.TokenType == JsonTokenType.StartObject;
        if (!isObject)
        {
            reader.Skip();
            fault = new PayloadFault("", $"Expected an object with {Subscription}, {EventId} and {Payload}.");
        }

        for (var seen = 0; isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName;)
        {
            var field = IndexOfField(ref reader);
            if (field < 0 || (seen & (1 << field)) != 0)
            {
                fault ??= field < 0
                    ? new(ReadName(ref reader), $"Unknown field. Valid fields: {string.Join(", ", EventFields)}.")
                    {
                        Problem = FieldProblem.Unknown,
                    }
                    : new(EventFields[field], DuplicateField);
                reader.Skip();
                continue;
            }

            seen |= 1 << field;
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            switch (EventFields[field])
            {
                case Subscription:
                    subscription = ReadText(ref reader);
                    break;
                case EventId:
                    eventId = ReadText(ref reader);
                    break;
                case TraceParent:
                    traceParent = Tracing.Checked(ReadText(ref reader)) ?? traceParent;
                    break;
                default:
                    reader.Skip();
                    payload = json[start..(int)reader.BytesConsumed];
                    break;
            }
        }

        var rendered = new RenderedEvent(subscription, eventId, payload) { TraceParent = traceParent };
        return (
            rendered,
            fault is not null ? EventCheck.Reject(rendered, fault)
            : EventCheck.CheckIds(rendered) is null ? null
            : EventCheck.Check(rendered, Subscription, EventId).Fault);
    }

    private static int IndexOfField(ref Utf8JsonReader reader)
    {
        var index = Utf8EventFields.Length - 1;
        while (index >= 0 && !reader.ValueTextEquals(Utf8EventFields[index]))
        {
            index--;
        }

        return index;
    }

    private static string ReadName(ref Utf8JsonReader reader) => ValueTexts.Printable(ReadText(ref reader));

    /// <summary>Reads a string or a number. Any other value counts as empty.</summary>
    private static string ReadText(ref Utf8JsonReader reader)
    {
        if (reader.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName or JsonTokenType.Number))
        {
            reader.Skip();
            return "";
        }

        try
        {
            return reader.ValueIsEscaped ? reader.GetString()! : Encoding.UTF8.GetString(reader.ValueSpan);
        }
        catch (InvalidOperationException)
        {
            // Not valid Unicode. The escaped form is not a valid id either.
            return Encoding.UTF8.GetString(reader.ValueSpan);
        }
    }

    private static IResult NotAList() =>
        Problem.Invalid(EventsField, $"Expected an array of objects with {Subscription}, {EventId} and {Payload}.");
}
