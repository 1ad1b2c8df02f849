using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using static Webhook.Domain.TypeExpressions;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Decides whether a new filter or transformation can be saved. Only built-in samples count, because nodes' catalogs can differ.
/// A parameter <c>label</c> is the expression's <see cref="TypeSelection.LabelOf"/>.
/// </summary>
internal static class ExpressionChecks
{
    private const string ConditionAdvice =
        "Write a condition, such as score_percent >= `80`. Before passing an optional field to a function, give it a default, as "
        + "in starts_with(user.ext_uid || '', 'A').";

    private const string MergeProblem =
        "merge() is ambiguous here: it merges nested objects and ignores null, whereas standard JMESPath replaces them. To "
        + "replace an object or leave fields out, list the fields to send, as in {user: {id: user.id}, lesson: lesson}. To add "
        + "to an object, nest merge(), as in merge(@, {user: merge(user, {role: 'learner'})}).";

    /// <summary>Rejects a filter that is invalid, or that gives neither a Boolean nor null for the sample lesson.</summary>
    public static CommandRejected? CheckFilter(string? expression, string? label)
    {
        if (!MustBeTried(expression, label)
            || PayloadFilter.Evaluate(expression!, GetSample(label)) is not { Error: { } error } failed)
        {
            return null;
        }

        var advice = ExpressionAdvice.For(expression!, isFilter: true, label);
        return failed.Position is { } position
            ? SyntaxError(FilterField, position, $"{error} {advice}".TrimEnd())
            : new CommandRejected(
                CommandError.Invalid, FilterField, $"The filter fails on the sample event. {error} {advice ?? ConditionAdvice}");
    }

    /// <summary>Rejects a transformation that is invalid, or that fails on the sample lesson and so would park lessons.</summary>
    public static CommandRejected? CheckTransformation(long budget, string? expression, string? label)
    {
        if (!MustBeTried(expression, label)
            || TransformationPreview.Apply(budget, "", expression, GetSample(label), eventId: null, label)
                is not { Error: { } error } failed)
        {
            return null;
        }

        return failed.Position is { } position
            ? SyntaxError(TransformationField, position, error)
            : new(CommandError.Invalid, TransformationField, $"The transformation fails on the sample event. {error}");
    }

    /// <summary>Applies the rules that stored expressions are exempt from, because earlier versions accepted them.</summary>
    public static CommandRejected? CheckNew(long budget, string field, string expression, string? label)
    {
        if (ExpressionAdvice.CheckParentheses(expression) is { } tooDeep)
        {
            return new CommandRejected(CommandError.Invalid, field, tooDeep) { Code = CommandRejected.DeepNesting };
        }

        return MergeComparison.Differs(budget, expression, GetSample(label))
            ? new CommandRejected(CommandError.Invalid, field, MergeProblem) { Code = CommandRejected.DeepMerge }
            : null;
    }

    /// <summary>
    /// The sample of another type has made-up data, so it can show only a syntax error. An expression that is too long is left to
    /// <see cref="SettingsRules"/>.
    /// </summary>
    private static bool MustBeTried(string? expression, string? label) =>
        !string.IsNullOrWhiteSpace(expression) && SettingsRules.CheckFilter(expression) is null
        && (TypeSelection.IsLesson(label) || TransformationExpression.TryParse(expression) is null);

    private static ReadOnlyMemory<byte> GetSample(string? label) => label switch
    {
        null => SampleLesson.Payload,
        EventType.Lesson => TypeSelection.AddLabel(SampleLesson.Payload),
        _ => SampleEvent.Create(label),
    };

    private static CommandRejected SyntaxError(string field, int position, string error) =>
        new(CommandError.Invalid, field, $"Character {position}: {error}") { Code = CommandRejected.SyntaxError };
}
