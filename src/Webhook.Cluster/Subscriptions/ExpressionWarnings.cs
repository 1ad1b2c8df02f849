using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Says why a valid filter or transformation is unlikely to work. That a filter leaves out the example is no reason. A parameter
/// <c>label</c> is the expression's <see cref="TypeSelection.LabelOf"/>.
/// </summary>
internal static class ExpressionWarnings
{
    private const string IsCondition =
        "The transformation is a condition, but a transformation cannot leave events out. Events for which it returns null are "
        + "parked and fill the queue, and any other result is sent. Use the filter setting instead.";

    public static IEnumerable<string> ForFilter(DeliveryPolicy policy, string expression, string? label)
    {
        var advice = ExpressionAdvice.For(expression, isFilter: true, label) is { } text ? $"Check the filter. {text}" : null;
        string?[] warnings = TypeSelection.IsLesson(label)
            ? [advice ?? TryFilterOnLessons(expression, label)]
            : [advice, TryFilterOnExample(policy.FindExample(label!), expression)];
        return warnings.OfType<string>();
    }

    public static IEnumerable<string> ForTransformation(DeliveryPolicy policy, long budget, string expression, string? label)
    {
        if (PayloadTransformer.ActsAsFilter(expression))
        {
            return [IsCondition];
        }

        var advice = ExpressionAdvice.For(expression, isFilter: false, label) is { } text
            ? $"Check the transformation. {text}"
            : null;
        string?[] warnings = TypeSelection.IsLesson(label)
            ? [advice ?? TryTransformationOnLessons(budget, expression, label)]
            : [advice, TryTransformationOnExample(policy.FindExample(label!), budget, expression)];
        return warnings.OfType<string>();
    }

    /// <param name="field"><c>filter</c> or <c>transformation</c>.</param>
    public static string DescribeUntried(string field) =>
        $"The {field} could not be tried, because the platform has no example of this type.";

    private static string? TryFilterOnLessons(string expression, string? label)
    {
        if (PayloadFilter.Evaluate(expression, Label(SampleLesson.Payload, label)).Value is null
            && !expression.Contains("custom_fields", StringComparison.Ordinal))
        {
            return "The filter returns null for the sample event, and only false leaves an event out.";
        }

        return PayloadFilter.Evaluate(expression, Label(SampleLesson.Shortest, label)).Error is { } error
            ? $"The filter fails for events that have only the required fields, so they will be sent. {error}"
            : null;
    }

    private static string? TryFilterOnExample(byte[]? example, string expression)
    {
        if (example is null)
        {
            return DescribeUntried(TypeExpressions.FilterField);
        }

        var result = PayloadFilter.Evaluate(expression, example);
        return result.Outcome switch
        {
            FilterOutcome.Failed => $"The filter fails on the example, so such events will be sent. {result.Error}",
            FilterOutcome.Undecided => "The filter gives null for the example, so such events will be sent.",
            _ => null,
        };
    }

    /// <summary>Uses a lesson with only the required fields, because most real lessons lack some of the sample's.</summary>
    private static string? TryTransformationOnLessons(long budget, string expression, string? label)
    {
        var transformed = PayloadTransformer.TransformWithin(budget, expression, Label(SampleLesson.Shortest, label));
        if (transformed.PreviewError is { } error)
        {
            return $"The transformation fails for events that have only the required fields, so they will be parked. {error}";
        }

        var names = FindNulls(transformed.Body);
        if (names.Count == 0)
        {
            return null;
        }

        // The linter cannot know whether a custom field is text.
        var mayAddText = expression.Contains('+') && expression.Contains("custom_fields", StringComparison.Ordinal);
        return $"For events that have only the required fields, the transformation sends null as {string.Join(", ", names)}. If "
            + "the endpoint does not accept null, add a default, such as score_percent || `0`."
            + (mayAddText ? " With text, + always gives null; use join() instead." : "");
    }

    private static string? TryTransformationOnExample(byte[]? example, long budget, string expression)
    {
        if (example is null)
        {
            return DescribeUntried(TypeExpressions.TransformationField);
        }

        var transformed = PayloadTransformer.TransformWithin(budget, expression, example);
        if (transformed.Error is { } error)
        {
            return $"The transformation fails on the example, so such events will be parked. {error}";
        }

        if (transformed.Body.Span.SequenceEqual("false"u8))
        {
            return "The transformation gives false for the example, which will be sent as the body.";
        }

        var nulls = FindNulls(transformed.Body);
        return nulls.Count == 0 ? null : $"For the example, the transformation sends null as {EventTypeList.Describe(nulls)}.";
    }

    private static ReadOnlyMemory<byte> Label(ReadOnlyMemory<byte> lesson, string? label) =>
        label is null ? lesson : TypeSelection.AddLabel(lesson);

    /// <summary>Returns the names of the body's properties that are null or contain a null array item.</summary>
    private static List<string> FindNulls(ReadOnlyMemory<byte> body) =>
        [.. FindNulls(TransformationPreview.ParseJson(body)).Distinct(StringComparer.Ordinal)];

    private static IEnumerable<string> FindNulls(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Null => [name],
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property => FindNulls(property.Value, ShortName(property))),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => FindNulls(item, name.Length == 0 ? "an item" : name)),
        _ => [],
    };

    private static string ShortName(JsonProperty property) => Truncation.Shorten(property.Name, 100);
}
