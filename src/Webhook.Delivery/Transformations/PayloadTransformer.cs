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
    /// Applies <paramref name="expression"/> to <paramref name="payload"/>. Errors in either are returned, not thrown.
    /// </summary>
    /// <remarks>
    /// This runs on the caller's thread, so a node uses the <see cref="TransformationScheduler"/> instead. Keep the signature:
    /// each release compares its results with those of this method in the previous release.
    /// </remarks>
    /// <param name="expression">The JMESPath expression.</param>
    /// <param name="payload">The event's JSON.</param>
    /// <param name="eventId">The value of <c>event_id()</c>; null for the sample event, which counts as a test.</param>
    /// <param name="isTest">The value of <c>is_test()</c>.</param>
    /// <param name="subscriptionId">Used by <c>event_uuid()</c>.</param>
    public static TransformedPayload Transform(
        string expression, ReadOnlyMemory<byte> payload, string? eventId = null, bool isTest = false, string subscriptionId = "")
    {
        return TransformWithin(WorkMeter.TransformationBudget, expression, payload, eventId, isTest, subscriptionId);
    }

    /// <summary>Like <see cref="Transform"/>, with a budget from the <see cref="TransformationScheduler"/>.</summary>
    /// <exception cref="TransformationException">The evaluation must be repeated with the whole budget.</exception>
    internal static TransformedPayload TransformWithin(
        long budget, string expression, ReadOnlyMemory<byte> payload, string? eventId = null, bool isTest = false,
        string subscriptionId = "")
    {
        try
        {
            var body = TransformationExpression.Parse(expression)
                .Evaluate(payload, subscriptionId, eventId, isTest, budget, ToBody);
            return new TransformedPayload(body, null, null);
        }
        catch (TransformationException e) when (!NeedsWholeBudget(e, budget))
        {
            return new TransformedPayload(default, e.Message, e.Position) { PreviewError = e.PreviewMessage };
        }
    }

    /// <summary>
    /// Counts the events for which the expression fails. They share one budget, because an editor asks after each keystroke. An
    /// event that needs more than its share stays unchecked.
    /// </summary>
    /// <exception cref="TransformationException">The count must be repeated with the whole budget.</exception>
    internal static (int Failed, int Unchecked) CountFailures(
        long budget, string expression, IReadOnlyCollection<(string Id, ReadOnlyMemory<byte> Payload)> events,
        string subscriptionId)
    {
        if (TransformationExpression.TryParse(expression) is not { } parsed)
        {
            return (events.Count, 0);
        }

        var counts = (Failed: 0, Unchecked: 0);
        foreach (var (id, payload) in events)
        {
            try
            {
                var share = budget / events.Count;
                parsed.Evaluate(payload, subscriptionId, id, isTest: false, share, ToBody);
            }
            catch (TransformationException e) when (NeedsWholeBudget(e, budget))
            {
                throw;
            }
            catch (TransformationException e) when (e.IsOverBudget)
            {
                counts.Unchecked++;
            }
            catch (TransformationException)
            {
                counts.Failed++;
            }
        }

        return counts;
    }

    /// <summary>Whether the expression is valid, but has no useful result for events that do not meet a condition.</summary>
    public static bool ActsAsFilter(string expression) =>
        TransformationExpression.TryParse(expression) is { Root.IsConditional: true };

    internal static bool NeedsWholeBudget(TransformationException failure, long budget) =>
        failure.IsOverBudget && budget < WorkMeter.TransformationBudget;

    private static ReadOnlyMemory<byte> ToBody(JToken result)
    {
        if (result.Type == JTokenType.Null)
        {
            throw new TransformationException(
                "The result is null: the expression selects nothing from this event. Check the field names. To leave events out, "
                + "use the filter setting instead.");
        }

        return ExactJson.TryWrite(result, MaxBodyBytes, out var body)
            ? body
            : throw new TransformationException($"The result exceeds the limit of {MaxBodyBytes} bytes. Select fewer fields.");
    }
}
