using DevLab.JmesPath.Expressions;
using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>Adapts a filter to a change of the event types, without changing which lessons it selects.</summary>
internal static class LessonFilter
{
    /// <summary>Lets all other types pass. Returns null if that would take them past a condition on the learner.</summary>
    public static string? AddGuard(string filter)
    {
        if (FieldUseAnalysis.Analyze(filter) is not { } use || use.HasFlag(FieldUse.ReadsUser))
        {
            return null;
        }

        return ExpressionRules.LessonGuard + (IsPipe(filter) ? $"({filter})" : filter);
    }

    /// <summary>Undoes <see cref="AddGuard"/>. Returns null if the filter reads <c>type</c> in any other way.</summary>
    public static string? RemoveGuard(string filter)
    {
        if (!filter.StartsWith(ExpressionRules.LessonGuard, StringComparison.Ordinal) || IsPipe(filter))
        {
            return null;
        }

        var condition = filter[ExpressionRules.LessonGuard.Length..];
        return FieldUseAnalysis.Analyze(condition) is { } use && !use.HasFlag(FieldUse.ReadsType) ? condition : null;
    }

    /// <summary>A pipe is the only operator that binds less tightly than <c>||</c>.</summary>
    private static bool IsPipe(string filter) => TransformationExpression.TryParse(filter)?.Root.Inner is JmesPathPipeExpression;
}
