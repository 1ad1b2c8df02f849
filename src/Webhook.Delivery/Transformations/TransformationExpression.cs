using System.Runtime.CompilerServices;
using System.Text.Json;
using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;
using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>A parsed transformation or filter. Its functions share mutable state, so it runs one evaluation at a time.</summary>
/// <param name="source">The expression's text.</param>
/// <param name="expression">The root of the expression tree.</param>
/// <param name="meter">Limits the work of each evaluation.</param>
/// <param name="current">Passes the current event to the custom functions.</param>
internal sealed class TransformationExpression(
    string source, MeteredExpression expression, WorkMeter meter, TransformedEvent current)
{
    /// <summary>
    /// Parsed expressions, keyed by the string instance in a subscription's settings. Each is parsed once, and garbage-collected
    /// with those settings.
    /// </summary>
    private static readonly ConditionalWeakTable<string, TransformationExpression> Parsed = [];

    private readonly Lock _gate = new();

    public MeteredExpression Root => expression;

    /// <exception cref="TransformationException">The expression is invalid or unsupported.</exception>
    public static TransformationExpression Parse(string text) => Parsed.GetValue(text, ExpressionBuilder.Build);

    /// <summary>Returns null if the expression is invalid or unsupported.</summary>
    public static TransformationExpression? TryParse(string text)
    {
        try
        {
            return Parse(text);
        }
        catch (TransformationException)
        {
            return null;
        }
    }

    /// <summary>
    /// Passes the result to <paramref name="read"/>. <paramref name="eventId"/> is null for the sample, which counts as a test.
    /// </summary>
    /// <exception cref="TransformationException">The evaluation failed.</exception>
    public T Evaluate<T>(
        ReadOnlyMemory<byte> payload, string subscriptionId, string? eventId, bool isTest, long budget, Func<JToken, T> read)
    {
        if (!_gate.TryEnter())
        {
            // The other evaluation may be costly, so parse a copy instead of blocking this thread.
            return ExpressionBuilder.Build(source).Evaluate(payload, subscriptionId, eventId, isTest, budget, read);
        }

        try
        {
            using var document = JsonDocument.Parse(payload);
            meter.Restart(budget);
            current.Set(subscriptionId, eventId ?? "test-1", isTest || eventId is null);
            return read(expression.Transform(new JmesPathArgument(ExactJson.Read(document.RootElement))).AsJToken());
        }
        catch (Exception e) when (e is not (TransformationException or OutOfMemoryException))
        {
            throw new TransformationException("The expression cannot process this event's values.", cause: e);
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Evaluates nodes of an unshared expression within one budget. A node that fails gives null.</summary>
    /// <exception cref="TransformationException">The budget is used up.</exception>
    public JArray EvaluateParts(List<MeteredExpression> parts, ReadOnlyMemory<byte> sample, long budget, bool standardMerge)
    {
        using var document = JsonDocument.Parse(sample);
        var root = new JmesPathArgument(ExactJson.Read(document.RootElement));
        meter.Restart(budget);
        current.Set("", "test-1", isTest: true);
        current.UsesStandardMerge = standardMerge;
        return new JArray(parts.Select(TryEvaluate));

        JToken TryEvaluate(MeteredExpression part)
        {
            try
            {
                return part.Transform(root).AsJToken();
            }
            catch (Exception e) when (e is not (TransformationException { IsOverBudget: true } or OutOfMemoryException))
            {
                return JValue.CreateNull();
            }
        }
    }
}

/// <summary>An expression could not be parsed or evaluated. <paramref name="cause"/> is the library's exception.</summary>
internal sealed class TransformationException(string message, int? position = null, Exception? cause = null)
    : Exception(message, cause)
{
    public int? Position => position;

    public bool IsOverBudget { get; init; }

    /// <summary>The message with the library's message, which can quote the payload. Never store or log it.</summary>
    public string PreviewMessage => $"{Message} {Truncation.Shorten(InnerException?.Message ?? "", 400)}".TrimEnd();
}
