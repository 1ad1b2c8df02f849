using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>Finds expressions for which our deep <c>merge()</c> and the standard function give different results.</summary>
internal static class MergeComparison
{
    /// <summary>Returns false for an expression that fails with our <c>merge()</c>, because other checks report that.</summary>
    /// <exception cref="TransformationException">The comparison must be repeated with the whole budget.</exception>
    public static bool Differs(long budget, string expression, ReadOnlyMemory<byte> payload)
    {
        if (!expression.Contains("merge", StringComparison.Ordinal)
            || TransformationExpression.TryParse(expression) is not { } parsed)
        {
            return false;
        }

        return Evaluate(standardMerge: false) is { } deep && !JToken.DeepEquals(deep, Evaluate(standardMerge: true));

        JToken? Evaluate(bool standardMerge)
        {
            try
            {
                return parsed.Evaluate(payload, "", eventId: null, isTest: true, budget, result => result, standardMerge);
            }
            catch (TransformationException e) when (!PayloadTransformer.NeedsWholeBudget(e, budget))
            {
                return null;
            }
        }
    }
}
