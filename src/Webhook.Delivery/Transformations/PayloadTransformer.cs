using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>The result of a payload transformation: a body or an error.</summary>
/// <param name="Body">The resulting JSON; empty on failure.</param>
/// <param name="Error">The error message for users; null on success.</param>
/// <param name="Position">The 1-based character position of the error in the expression, if known.</param>
public sealed record TransformedPayload(ReadOnlyMemory<byte> Body, string? Error, int? Position);

/// <summary>Transforms a payload into a request body with a customer's JMESPath expression.</summary>
public static class PayloadTransformer
{
    /// <summary>The maximum size of a result, which equals the size limit for events.</summary>
    private const int MaxBodyBytes = 64 * 1024;

    /// <summary>
    /// Parsed expressions, keyed by the string instance in a subscription's settings. Each is parsed once, and garbage-collected
    /// with those settings.
    /// </summary>
    private static readonly ConditionalWeakTable<string, TransformationExpression> Expressions = [];

    /// <summary>
    /// Applies <paramref name="expression"/> to <paramref name="payload"/>. Errors in either are returned, not thrown.
    /// </summary>
    /// <param name="expression">The JMESPath expression.</param>
    /// <param name="payload">The event's JSON.</param>
    /// <param name="eventId">The value of <c>event_id()</c>; null for the sample event, which counts as a test.</param>
    /// <param name="isTest">The value of <c>is_test()</c>.</param>
    /// <param name="subscriptionId">Used by <c>event_uuid()</c>.</param>
    public static TransformedPayload Transform(
        string expression, ReadOnlyMemory<byte> payload, string? eventId = null, bool isTest = false, string subscriptionId = "")
    {
        try
        {
            var body = Expressions.GetValue(expression, static text => ExpressionBuilder.Build(text))
                .Evaluate(payload, subscriptionId, eventId ?? "test-1", isTest || eventId is null);
            return body.Length <= MaxBodyBytes
                ? new TransformedPayload(body, null, null)
                : new TransformedPayload(
                    default, $"The result is {body.Length} bytes; the limit is {MaxBodyBytes}. Select fewer fields.", null);
        }
        catch (TransformationException e)
        {
            return new TransformedPayload(default, e.Message, e.Position);
        }
    }
}

/// <summary>A parsed expression. Its functions share mutable state, so it evaluates one payload at a time.</summary>
/// <param name="expression">The root of the expression tree.</param>
/// <param name="meter">Limits the work of each evaluation.</param>
/// <param name="current">Passes the current event to the custom functions.</param>
internal sealed class TransformationExpression(JmesPathExpression expression, WorkMeter meter, TransformedEvent current)
{
    public static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _gate = new();

    /// <exception cref="TransformationException">The evaluation failed or returned null.</exception>
    public ReadOnlyMemory<byte> Evaluate(ReadOnlyMemory<byte> payload, string subscriptionId, string eventId, bool isTest)
    {
        using var document = JsonDocument.Parse(payload);
        var buffer = new ArrayBufferWriter<byte>(payload.Length);
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        try
        {
            lock (_gate)
            {
                meter.Restart();
                (current.SubscriptionId, current.Id, current.IsTest) = (subscriptionId, eventId, isTest);
                var result = expression.Transform(new JmesPathArgument(ExactJson.Read(document.RootElement))).AsJToken();
                if (result.Type == JTokenType.Null)
                {
                    throw new TransformationException(
                        "The result is null: the expression selects nothing from this event. Check the field names.");
                }

                ExactJson.Write(writer, result);
            }
        }
        catch (Exception e) when (e is not (TransformationException or OutOfMemoryException))
        {
            throw new TransformationException(TransformationException.Describe(e));
        }

        writer.Flush();
        return buffer.WrittenMemory;
    }
}

/// <summary>An expression could not be parsed or evaluated.</summary>
/// <param name="message">The error message for users.</param>
/// <param name="position">The 1-based character position of the error in the expression, if known.</param>
internal sealed class TransformationException(string message, int? position = null) : Exception(message)
{
    private const string Received = " but received '";

    public int? Position => position;

    /// <summary>The library's error message without its <c>Error: invalid-type, </c> prefix.</summary>
    public static string Describe(Exception e)
    {
        var text = e.Message.StartsWith("Error: ", StringComparison.Ordinal) ? e.Message["Error: ".Length..] : e.Message;
        var comma = text.IndexOf(", ", StringComparison.Ordinal);
        text = comma > 0 && !text.AsSpan(0, comma).Contains(' ') ? text[(comma + 2)..] : text;
        // Remove the value that the message quotes. It may be personal data, and errors are retained longer than payloads.
        var type = text.IndexOf(Received, StringComparison.Ordinal);
        text = type > 0 && text.IndexOf('\'', type + Received.Length) is > 0 and var end ? $"{text[..(end + 1)]}." : text;
        return $"{char.ToUpperInvariant(text[0])}{text[1..]}";
    }
}
