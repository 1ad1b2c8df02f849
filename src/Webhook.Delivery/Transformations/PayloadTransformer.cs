using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>The result of a payload transformation: a body or an error.</summary>
/// <param name="Body">The resulting JSON; empty on failure.</param>
/// <param name="Error">The error in our own words, which never quote the payload; null on success.</param>
/// <param name="Position">The 1-based character position of the error in the expression, if known.</param>
public sealed record TransformedPayload(ReadOnlyMemory<byte> Body, string? Error, int? Position)
{
    /// <summary>The error with the library's message, which can quote the payload. Never store or log it.</summary>
    public string? PreviewError { get; init; } = Error;
}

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
            return new TransformedPayload(default, e.Message, e.Position)
            {
                PreviewError = $"{e.Message} {e.InnerException?.Message}".TrimEnd(),
            };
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
            throw new TransformationException("The expression cannot process this event's values.", cause: e);
        }

        writer.Flush();
        return buffer.WrittenMemory;
    }
}

/// <summary>An expression could not be parsed or evaluated. <paramref name="cause"/> is the library's exception.</summary>
internal sealed class TransformationException(string message, int? position = null, Exception? cause = null)
    : Exception(message, cause)
{
    public int? Position => position;
}
