using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Tries a subscription's expressions on the example of each selected type. Nodes' catalogs can differ, so this only warns.
/// </summary>
internal static class ExampleWarnings
{
    private const int MaxWarnings = 5;

    /// <summary>Together, the examples may cost as much as a transformation, so each takes a turn of its own.</summary>
    public static async Task<IReadOnlyList<string>> FindAsync(
        TransformationScheduler scheduler, DeliveryPolicy policy, string id, ExpressionSettings settings,
        CancellationToken cancellation)
    {
        if (!EventTypeList.SelectsOthers(settings.EventTypes) || (settings.Filter ?? settings.Transformation) is null)
        {
            return [];
        }

        var findings = new List<(string Type, string Finding)>();
        foreach (var type in EventTypeList.Parse(settings.EventTypes)!)
        {
            var example = EventTypeRules.SampleOf(policy, type, hasList: true);
            var finding = await scheduler.RunAsync(
                id, EvaluationKind.Interactive,
                _ => TryFilter(settings.Filter, type, example) ?? TryTransformation(settings.Transformation, type, example),
                cancellation);
            if (finding is not null)
            {
                findings.Add((type, finding));
            }
        }

        return
        [
            .. findings.GroupBy(item => item.Finding, item => item.Type).Take(MaxWarnings)
                .Select(types => $"For the example of {ExpressionRules.ListNames([.. types])}, {types.Key}"),
        ];
    }

    private static string? TryFilter(string? filter, string type, ReadOnlyMemory<byte> example)
    {
        // A filter on a lesson's fields or its learner is expected to leave some lessons out.
        if (filter is null
            || (type == EventType.Lesson
                && (FieldUseAnalysis.Analyze(filter) & (FieldUse.ReadsLesson | FieldUse.ReadsUser)) != FieldUse.None))
        {
            return null;
        }

        return PayloadFilter.Evaluate(filter, example).Outcome switch
        {
            FilterOutcome.LeftOut => "the filter gives false. Check that it lets through the events that you want.",
            FilterOutcome.Failed => "the filter fails, so such events will be sent.",
            FilterOutcome.Undecided => "the filter gives null, so such events will be sent.",
            _ => null,
        };
    }

    /// <summary><see cref="ExpressionChecks"/> tries the transformation on lessons.</summary>
    private static string? TryTransformation(string? transformation, string type, ReadOnlyMemory<byte> example)
    {
        if (transformation is null || type == EventType.Lesson)
        {
            return null;
        }

        try
        {
            var transformed = PayloadTransformer.TransformWithin(WorkMeter.FilterBudget, transformation, example);
            if (transformed.Error is { } error)
            {
                return $"the transformation fails, so such events will be parked. {error}";
            }

            if (transformed.Body.Span.SequenceEqual("false"u8))
            {
                return "the transformation gives false, which will be sent as the body. Add a branch for that type.";
            }

            var nulls = ExpressionChecks.FindNulls(transformed.Body);
            return nulls.Count == 0 ? null : $"the transformation sends null as {ExpressionRules.ListNames(nulls)}.";
        }
        catch (TransformationException e) when (e.IsOverBudget)
        {
            return "the transformation is too costly to check here. Test it with the preview.";
        }
    }
}
