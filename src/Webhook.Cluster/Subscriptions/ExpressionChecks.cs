using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Checks a transformation and a filter against the payload's schema and the sample events.</summary>
internal static class ExpressionChecks
{
    private const string ConditionAdvice =
        "Write a condition, such as score_percent >= `80`. Before passing an optional field to a function, give it a default, as "
        + "in starts_with(user.ext_uid || '', 'A').";

    private const string MergeProblem =
        "merge() is ambiguous here: it merges nested objects and ignores null, whereas standard JMESPath replaces them. To "
        + "replace an object or leave fields out, list the fields to send, as in {user: {id: user.id}, lesson: lesson}. To add "
        + "to an object, nest merge(), as in merge(@, {user: merge(user, {role: 'learner'})}).";

    /// <summary>Returns the first error. An expression that is too long is left to <see cref="SettingsRules"/>.</summary>
    public static CommandRejected? Check(long budget, SettingsChange change) =>
        CheckTransformation(budget, change.Transformation.Value) ?? CheckFilter(change.Filter.Value);

    /// <summary>
    /// Applies the rules that stored expressions are exempt from, because earlier versions accepted them. An expression is new
    /// unless <paramref name="stored"/> has it. Run <see cref="Check"/> first.
    /// </summary>
    public static CommandRejected? CheckNew(long budget, SettingsChange change, SubscriptionView? stored)
    {
        if (change.AllowLegacyExpressions)
        {
            return null;
        }

        var transformation = change.Transformation.Value;
        return CheckField("transformation", transformation, stored?.Transformation, SettingsRules.CheckTransformation)
            ?? CheckField("filter", change.Filter.Value, stored?.Filter, SettingsRules.CheckFilter);

        CommandRejected? CheckField(string field, string? given, string? current, Func<string?, CommandRejected?> checkLength)
        {
            if (given is null || given == current || checkLength(given) is not null)
            {
                return null;
            }

            if (ExpressionAdvice.CheckParentheses(given) is { } tooDeep)
            {
                return new CommandRejected(CommandError.Invalid, field, tooDeep) { Code = CommandRejected.DeepNesting };
            }

            return MergeComparison.Differs(budget, given, SampleLesson.Payload)
                ? new CommandRejected(CommandError.Invalid, field, MergeProblem) { Code = CommandRejected.DeepMerge }
                : null;
        }
    }

    public static string?[] GetWarnings(long budget, SettingsChange change) =>
        [GetTransformationWarning(budget, change.Transformation.Value), GetFilterWarning(change.Filter.Value)];

    /// <summary>Rejects a filter that returns neither a Boolean nor null for the sample.</summary>
    public static CommandRejected? CheckFilter(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckFilter(expression) is not null)
        {
            return null;
        }

        if (PayloadFilter.Evaluate(expression, SampleLesson.Payload) is not { Error: { } error } failed)
        {
            return null;
        }

        var advice = ExpressionAdvice.For(expression, isFilter: true);
        return failed.Position is { } position
            ? SyntaxError("filter", position, $"{error} {advice}".TrimEnd())
            : new CommandRejected(
                CommandError.Invalid, "filter", $"The filter fails on the sample event. {error} {advice ?? ConditionAdvice}");
    }

    private static CommandRejected SyntaxError(string field, int position, string error) =>
        new(CommandError.Invalid, field, $"Character {position}: {error}") { Code = CommandRejected.SyntaxError };

    private static string? GetFilterWarning(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckFilter(expression) is not null)
        {
            return null;
        }

        if (ExpressionAdvice.For(expression, isFilter: true) is { } advice)
        {
            return $"Check the filter. {advice}";
        }

        if (PayloadFilter.Evaluate(expression, SampleLesson.Payload).Value is null
            && !expression.Contains("custom_fields", StringComparison.Ordinal))
        {
            return "The filter returns null for the sample event, and only false leaves an event out.";
        }

        return PayloadFilter.Evaluate(expression, SampleLesson.Shortest).Error is { } error
            ? $"The filter fails for events that have only the required fields, so they will be sent. {error}"
            : null;
    }

    /// <summary>
    /// Returns a warning if the transformation fails or yields nulls for an event with only the required fields. Most real
    /// events lack some of the sample's fields.
    /// </summary>
    private static string? GetTransformationWarning(long budget, string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckTransformation(expression) is not null)
        {
            return null;
        }

        if (PayloadTransformer.ActsAsFilter(expression))
        {
            return "The transformation is a condition, but a transformation cannot leave events out. Events for which it returns "
                + "null are parked and fill the queue, and any other result is sent. Use the filter setting instead.";
        }

        if (ExpressionAdvice.For(expression, isFilter: false) is { } advice)
        {
            return $"Check the transformation. {advice}";
        }

        var transformed = PayloadTransformer.TransformWithin(budget, expression, SampleLesson.Shortest);
        if (transformed.PreviewError is { } error)
        {
            return $"The transformation fails for events that have only the required fields, so they will be parked. {error}";
        }

        var body = TransformationPreview.ParseJson(transformed.Body);
        var names = FindNulls(body).Distinct(StringComparer.Ordinal).ToList();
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

    /// <summary>Returns the names of properties that are null or contain a null array item.</summary>
    private static IEnumerable<string> FindNulls(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Null => [name],
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property => FindNulls(property.Value, ShortName(property))),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => FindNulls(item, name.Length == 0 ? "an item" : name)),
        _ => [],
    };

    private static string ShortName(JsonProperty property) => Truncation.Shorten(property.Name, 100);

    /// <summary>Rejects a transformation that fails on the sample, since it would probably park every event.</summary>
    private static CommandRejected? CheckTransformation(long budget, string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckTransformation(expression) is not null)
        {
            // An expression that is too long is rejected later, by settings validation.
            return null;
        }

        var preview = TransformationPreview.Apply(budget, "", expression, SampleLesson.Payload, eventId: null);
        if (preview is not { Error: { } error } failed)
        {
            return null;
        }

        return failed.Position is { } position
            ? SyntaxError("transformation", position, error)
            : new(CommandError.Invalid, "transformation", $"The transformation fails on the sample event. {error}");
    }
}
