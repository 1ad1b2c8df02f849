using Newtonsoft.Json.Linq;
using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>The result of a filter for one event. Only <c>false</c> leaves the event out.</summary>
/// <param name="Value">The Boolean result; null if the result is null, or on failure.</param>
/// <param name="Error">Why the filter failed; null on success. It can quote the payload, so never store or log it.</param>
/// <param name="Position">The 1-based character position of the error in the expression, if known.</param>
public readonly record struct FilterResult(bool? Value, string? Error = null, int? Position = null)
{
    public bool LeavesOut => Value == false;

    public FilterOutcome Outcome => this switch
    {
        { LeavesOut: true } => FilterOutcome.LeftOut,
        { Error: not null } => FilterOutcome.Failed,
        { Value: null } => FilterOutcome.Undecided,
        _ => FilterOutcome.Passed,
    };
}

/// <summary>Decides with a customer's JMESPath condition whether an event is delivered.</summary>
public static class PayloadFilter
{
    /// <summary>
    /// Applies <paramref name="expression"/> to <paramref name="payload"/>. Errors in either are returned, not thrown.
    /// </summary>
    /// <param name="expression">The JMESPath expression.</param>
    /// <param name="payload">The event's JSON.</param>
    /// <param name="eventId">The value of <c>event_id()</c>; null for the sample event.</param>
    /// <param name="subscriptionId">Used by <c>event_uuid()</c>.</param>
    public static FilterResult Evaluate(
        string expression, ReadOnlyMemory<byte> payload, string? eventId = null, string subscriptionId = "")
    {
        try
        {
            return TransformationExpression.Parse(expression)
                .Evaluate(payload, subscriptionId, eventId, isTest: false, WorkMeter.FilterBudget, ToResult);
        }
        catch (TransformationException e)
        {
            return new FilterResult(null, e.PreviewMessage, e.Position);
        }
    }

    private static FilterResult ToResult(JToken result) => result.Type switch
    {
        JTokenType.Boolean => new FilterResult(result.Value<bool>()),
        JTokenType.Null => default,
        JTokenType.Object => NotACondition("an object"),
        JTokenType.Array => NotACondition("an array"),
        JTokenType.Integer or JTokenType.Float => NotACondition("a number"),
        _ => NotACondition("a string"),
    };

    private static FilterResult NotACondition(string type) => new(null, $"The result is {type}, not true or false.");
}
