using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Limits an expression's work, since <c>[@,@]|[@,@]|…</c> doubles its result at each step. It counts operations rather than
/// time, so that a busy node does not park an event for being slow.
/// </summary>
internal sealed class WorkMeter
{
    /// <summary>The budget per evaluation. <c>docs/limits.md</c> has the CPU time that it allows.</summary>
    public const long TransformationBudget = 4_000_000;

    /// <summary>A filter runs in the subscription's actor, and delays the sender's receipt.</summary>
    public const long FilterBudget = TransformationBudget / 100;

    /// <summary>How many characters a vectorized search passes for one unit of work.</summary>
    public const int SearchedPerUnit = 64;

    /// <summary>How many characters of a field's name are hashed for one unit of work.</summary>
    public const int HashedPerUnit = 16;

    /// <summary>The fixed cost charged for each JSON value, in addition to the length of its text.</summary>
    public const int ValueCost = 8;

    /// <summary>Deeper nesting could overflow the stack and crash the process.</summary>
    private const int MaxDepth = 100;

    public long Remaining { get; private set; }

    public static TransformationException Exhausted() =>
        new("The expression is too expensive for this event. Select less data, or simplify it.") { IsOverBudget = true };

    public void Restart(long budget) => Remaining = budget;

    /// <exception cref="TransformationException">The budget is exhausted.</exception>
    public void Charge(long cost)
    {
        Remaining -= cost;
        if (Remaining < 0)
        {
            throw Exhausted();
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

        // The items pay for the list that holds them, but not for an empty list or for further levels.
        Charge(depth > 0 || value.Projection.Length == 0 ? ValueCost : 0);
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

        if (token is JValue value)
        {
            Charge(ValueCost + (value.Value is string text ? text.Length : 0));
            return;
        }

        Charge(ValueCost);
        for (var child = token.First; child is not null; child = child.Next)
        {
            var property = child as JProperty;
            Charge(property?.Name.Length ?? 0);
            Charge(property?.Value ?? child, depth + 1);
        }
    }
}
