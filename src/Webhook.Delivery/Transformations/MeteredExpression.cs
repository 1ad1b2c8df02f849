using DevLab.JmesPath.Expressions;
using DevLab.JmesPath.Utils;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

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

    /// <summary>The cost of hashing the names that the node looks up or stores.</summary>
    public int NameCost { get; set; }

    public override JmesPathArgument Transform(JmesPathArgument argument)
    {
        meter.Charge(1 + NameCost);

        // Flattening is the only step that ends a projection, instead of being applied to each item.
        if (argument.IsProjection && inner is not Wildcard { Flattens: true })
        {
            meter.Charge(argument.Projection.Length == 0 ? WorkMeter.ValueCost : 0);
            return ApplyToEach(argument.Projection, nesting: 1);
        }

        var result = inner.Transform(argument);
        if (IsCopied || result.IsProjection)
        {
            meter.Charge(result);
        }

        return result;
    }

    protected override JmesPathArgument Transform(JToken json) => Transform(new JmesPathArgument(json));

    protected override string Format() => inner.ToString();

    /// <summary>Charges each item's result before it computes the next.</summary>
    private JmesPathArgument ApplyToEach(JmesPathArgument[] items, int nesting)
    {
        var results = new List<JmesPathArgument>(items.Length);
        foreach (var item in items)
        {
            if (item.IsProjection)
            {
                meter.Charge(WorkMeter.ValueCost);
                results.Add(ApplyToEach(item.Projection, nesting + 1));
                continue;
            }

            meter.Charge(NameCost);
            var result = inner.Transform(item);

            // Projections must drop nulls. Nested ones drop only missing fields, which stored expressions rely on.
            var isDropped = nesting == 1 ? result.Token?.Type == JTokenType.Null : result.Token == JTokens.Null;
            if (!isDropped)
            {
                meter.Charge(result, nesting);
                results.Add(result);
            }
        }

        return new JmesPathArgument(results);
    }
}
