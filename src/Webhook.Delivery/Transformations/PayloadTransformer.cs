using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>What an expression makes of a payload, or why it makes nothing of it.</summary>
/// <param name="Body">JSON; empty when it failed.</param>
/// <param name="Error">What is wrong, in sentences for people; null when it worked.</param>
/// <param name="Position">Where in the expression the error is, counted in characters from 1; null when that is not
/// known.</param>
public sealed record TransformedPayload(ReadOnlyMemory<byte> Body, string? Error, int? Position);

/// <summary>Makes the body of a POST out of a payload by a customer's JMESPath expression.</summary>
public static class PayloadTransformer
{
    /// <summary>The largest body, in bytes; as much as an event may have.</summary>
    private const int BodyBytes = 64 * 1024;

    /// <summary>
    /// By the very text that a subscription's settings hold, so that an expression is read once and forgotten with them.
    /// </summary>
    private static readonly ConditionalWeakTable<string, TransformationExpression> Expressions = [];

    /// <summary>
    /// What <paramref name="expression"/> makes of <paramref name="payload"/>. Never throws for what either of them says.
    /// </summary>
    /// <param name="expression">The expression.</param>
    /// <param name="payload">JSON.</param>
    /// <param name="eventId">What <c>event_id()</c> gives; null for a sample, which counts as a test.</param>
    /// <param name="isTest">What <c>is_test()</c> gives.</param>
    /// <param name="subscriptionId">Whose event it is, for <c>event_uuid()</c>.</param>
    public static TransformedPayload Transform(
        string expression, ReadOnlyMemory<byte> payload, string? eventId = null, bool isTest = false, string subscriptionId = "")
    {
        try
        {
            var body = Expressions.GetValue(expression, static text => ExpressionBuilder.Build(text))
                .Evaluate(payload, subscriptionId, eventId ?? "test-1", isTest || eventId is null);
            return body.Length <= BodyBytes
                ? new TransformedPayload(body, null, null)
                : new TransformedPayload(
                    default, $"The result has {body.Length} bytes; at most {BodyBytes} are sent. Select less.", null);
        }
        catch (TransformationException e)
        {
            return new TransformedPayload(default, e.Message, e.Position);
        }
    }
}

/// <summary>An expression that was read. Its functions keep what they work on, so it works on one payload at a time.</summary>
/// <param name="expression">The expression.</param>
/// <param name="meter">Bounds its work.</param>
/// <param name="about">Tells its functions of the event.</param>
internal sealed class TransformationExpression(JmesPathExpression expression, WorkMeter meter, TransformedEvent about)
{
    public static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _gate = new();

    /// <exception cref="TransformationException">It makes nothing of the payload.</exception>
    public ReadOnlyMemory<byte> Evaluate(ReadOnlyMemory<byte> payload, string subscriptionId, string eventId, bool isTest)
    {
        using var document = JsonDocument.Parse(payload);
        var buffer = new ArrayBufferWriter<byte>(payload.Length);
        using var writer = new Utf8JsonWriter(buffer, Writing);
        try
        {
            lock (_gate)
            {
                meter.Restart();
                (about.SubscriptionId, about.Id, about.IsTest) = (subscriptionId, eventId, isTest);
                var result = expression.Transform(new JmesPathArgument(ExactJson.Read(document.RootElement))).AsJToken();
                if (result.Type == JTokenType.Null)
                {
                    throw new TransformationException(
                        "The result is null: the expression selects nothing of this event. Check the names of the fields.");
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

/// <summary>An expression cannot be read, or makes nothing of a payload.</summary>
/// <param name="message">What is wrong, in sentences for people.</param>
/// <param name="position">Where in the expression, counted in characters from 1; null when that is not known.</param>
internal sealed class TransformationException(string message, int? position = null) : Exception(message)
{
    private const string Received = " but received '";

    public int? Position => position;

    /// <summary>The library's words without its codes: <c>Error: invalid-type, function …</c>.</summary>
    public static string Describe(Exception e)
    {
        var text = e.Message.StartsWith("Error: ", StringComparison.Ordinal) ? e.Message["Error: ".Length..] : e.Message;
        var comma = text.IndexOf(", ", StringComparison.Ordinal);
        text = comma > 0 && !text.AsSpan(0, comma).Contains(' ') ? text[(comma + 2)..] : text;
        // Behind the type stands the value. It may be a learner's data, and errors are kept for longer.
        var type = text.IndexOf(Received, StringComparison.Ordinal);
        text = type > 0 && text.IndexOf('\'', type + Received.Length) is > 0 and var end ? $"{text[..(end + 1)]}." : text;
        return $"{char.ToUpperInvariant(text[0])}{text[1..]}";
    }
}
