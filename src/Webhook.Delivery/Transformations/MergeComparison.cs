using System.Text.Json;
using System.Text.Json.Nodes;
using DevLab.JmesPath.Expressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>Finds expressions for which our deep <c>merge()</c> and the standard function give different results.</summary>
internal static class MergeComparison
{
    /// <summary>Returns false for an expression that fails with our <c>merge()</c>, because other checks report that.</summary>
    /// <exception cref="TransformationException">The comparison must be repeated with the whole budget.</exception>
    public static bool Differs(long budget, string expression, ReadOnlyMemory<byte> sample)
    {
        if (!expression.Contains("merge", StringComparison.Ordinal) || TransformationExpression.TryParse(expression) is null)
        {
            return false;
        }

        // A copy of its own, because deliveries may be using the parsed expression.
        var parsed = ExpressionBuilder.Build(expression);
        var payload = WithCustomFields(sample, NulledKeysIn(parsed.Root));
        var branches = BranchesOf(parsed.Root).ToList();
        return Evaluate(standardMerge: false) is { } deep && !JToken.DeepEquals(deep, Evaluate(standardMerge: true));

        JArray? Evaluate(bool standardMerge)
        {
            try
            {
                return parsed.EvaluateParts(branches, payload, budget, standardMerge);
            }
            catch (TransformationException e) when (!PayloadTransformer.NeedsWholeBudget(e, budget))
            {
                return null;
            }
        }
    }

    /// <summary>The sample takes only one side of a condition, so each side is compared by itself.</summary>
    private static IEnumerable<MeteredExpression> BranchesOf(MeteredExpression node) => node.Inner switch
    {
        JmesPathAndExpression or JmesPathOrExpression or JmesPathMultiSelectHash or JmesPathMultiSelectList =>
            node.Operands.SelectMany(BranchesOf),
        _ => CallsMerge(node) ? [node] : [],
    };

    private static bool CallsMerge(MeteredExpression node) =>
        node is { Inner: FunctionCall, Name: "merge" } || node.Operands.Any(CallsMerge);

    private static IEnumerable<string> NulledKeysIn(MeteredExpression node) =>
        node.Keys.Where((_, i) => IsNull(node.Operands[i])).Concat(node.Operands.SelectMany(NulledKeysIn));

    public static bool IsNull(MeteredExpression node) =>
        node.Inner is JmesPathIdentifier { Name: "null" } or JmesPathLiteral { Value.Type: JTokenType.Null };

    /// <summary>The sample cannot know the custom fields or the data that an expression tries to blank.</summary>
    private static byte[] WithCustomFields(ReadOnlyMemory<byte> sample, IEnumerable<string> names)
    {
        var payload = JsonNode.Parse(sample.Span)!;
        foreach (var name in names)
        {
            payload["user"]!["custom_fields"]![name] = "value";
            if (payload["data"] is JsonObject data)
            {
                data[name] = "value";
            }
        }

        return JsonSerializer.SerializeToUtf8Bytes(payload);
    }
}
