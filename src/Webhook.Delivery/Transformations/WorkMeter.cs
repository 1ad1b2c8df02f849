using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Limits an expression's work, since <c>[@,@]|[@,@]|…</c> doubles its result at each step. It counts operations rather than
/// time, so that a busy node does not park an event for being slow.
/// </summary>
internal sealed class WorkMeter
{
    /// <summary>The budget per evaluation: roughly 50 ms of CPU time and 50 MB of allocations.</summary>
    public const long TransformationBudget = 4_000_000;

    /// <summary>A filter runs in the subscription's actor, and delays the sender's receipt.</summary>
    public const long FilterBudget = TransformationBudget / 100;

    /// <summary>The fixed cost charged for each JSON value, in addition to the length of its text.</summary>
    private const int ValueCost = 8;

    /// <summary>Deeper nesting could overflow the stack and crash the process.</summary>
    private const int MaxDepth = 100;

    private long _remaining;

    public void Restart(long budget) => _remaining = budget;

    /// <exception cref="TransformationException">The budget is exhausted.</exception>
    public void Charge(long cost)
    {
        _remaining -= cost;
        if (_remaining < 0)
        {
            throw new TransformationException(
                "The expression is too expensive for this event. Select less data, or simplify it.");
        }
    }

    /// <summary>Charges for a value that will be copied or compared.</summary>
    public void Charge(JmesPathArgument value, int depth = 0)
    {
        if (!value.IsProjection)
        {
            Charge(value.Token, depth);
            return;
        }

        foreach (var item in value.Projection)
        {
            Charge(item, depth + 1);
        }
    }

    private void Charge(JToken token, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new TransformationException("The result is nested too deeply.");
        }

        Charge(ValueCost + (token is JValue { Value: string text } ? text.Length : 0));
        if (token is JObject properties)
        {
            foreach (var (name, value) in properties)
            {
                Charge(name.Length);
                Charge(value!, depth + 1);
            }
        }
        else if (token is JArray items)
        {
            foreach (var item in items)
            {
                Charge(item, depth + 1);
            }
        }
    }
}

/// <summary>An expression node whose work is charged to a <see cref="WorkMeter"/>.</summary>
/// <param name="inner">The wrapped node.</param>
/// <param name="meter">The meter to charge.</param>
/// <param name="depth">The height of this node's subtree.</param>
internal sealed class MeteredExpression(JmesPathExpression inner, WorkMeter meter, int depth) : JmesPathExpression
{
    public JmesPathExpression Inner => inner;

    public int Depth => depth;

    public MeteredExpression[] Operands { get; init; } = [];

    /// <summary>A function's name, a comparison's operator, or a string's text. The library does not expose them.</summary>
    public string? Name { get; set; }

    /// <summary>The key of each operand, if the node builds an object.</summary>
    public string[] Keys { get; set; } = [];

    /// <summary>Whether the node's result is copied or compared, rather than just passed along.</summary>
    public bool IsCopied { get; set; }

    /// <summary>Whether the result is false, null or empty for events that do not meet a condition.</summary>
    public bool IsConditional { get; set; }

    public override JmesPathArgument Transform(JmesPathArgument argument)
    {
        meter.Charge(1);
        var result = inner.Transform(argument);
        if (argument.IsProjection && result.IsProjection)
        {
            // Projections must drop nulls. The library drops missing fields, but keeps explicit nulls.
            result = new JmesPathArgument(
                result.Projection.Where(item => item.IsProjection || item.Token.Type != JTokenType.Null));
        }

        if (IsCopied || result.IsProjection)
        {
            meter.Charge(result);
        }

        return result;
    }

    protected override JmesPathArgument Transform(JToken json) => Transform(new JmesPathArgument(json));

    protected override string Format() => inner.ToString();
}
