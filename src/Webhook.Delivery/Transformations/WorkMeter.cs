using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Bounds what an expression may do, by counting and not by the clock: <c>[@,@]|[@,@]|…</c> doubles its result with each part,
/// and a busy node must not park an event for being slow.
/// </summary>
internal sealed class WorkMeter
{
    /// <summary>About 50 ms of work, and as many megabytes.</summary>
    private const long Allowed = 4_000_000;

    /// <summary>What a value costs beside its text.</summary>
    private const int ValueCost = 8;

    /// <summary>Deeper values could use up the stack, and so end the process.</summary>
    private const int DepthAtMost = 100;

    private long _left;

    public void Restart() => _left = Allowed;

    /// <exception cref="TransformationException">It is too much.</exception>
    public void Charge(long cost)
    {
        _left -= cost;
        if (_left < 0)
        {
            throw new TransformationException(
                "The expression takes too much work for this event. Select less, or say it in fewer steps.");
        }
    }

    /// <summary>Counts a value that is to be copied or compared.</summary>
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
        if (depth > DepthAtMost)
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

/// <summary>A part of an expression whose work is counted.</summary>
/// <param name="inner">The part.</param>
/// <param name="meter">Counts.</param>
/// <param name="depth">How many parts stand in each other here.</param>
internal sealed class MeteredExpression(JmesPathExpression inner, WorkMeter meter, int depth) : JmesPathExpression
{
    public JmesPathExpression Inner => inner;

    public int Depth => depth;

    /// <summary>Whether what it gives is copied or compared, rather than only passed on.</summary>
    public bool IsCopied { get; set; }

    public override JmesPathArgument Transform(JmesPathArgument argument)
    {
        meter.Charge(1);
        var result = inner.Transform(argument);
        if (argument.IsProjection && result.IsProjection)
        {
            // The library leaves out fields that are missing, and keeps those that are null.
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
