using System.Text.Json;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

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

    /// <summary>Whether the checks have anything to do for this change. If so, they need the stored settings.</summary>
    public static bool ApplyTo(SettingsChange change) =>
        change.EventTypes.IsGiven || !string.IsNullOrWhiteSpace(change.Filter.Value)
        || !string.IsNullOrWhiteSpace(change.Transformation.Value);

    /// <summary>Returns why saving would reject the change's expressions or event types, or null.</summary>
    public static CommandRejected? CheckAll(long budget, string id, SettingsChange change, SubscriptionView? stored) =>
        ExpressionRules.Check(FieldUseAnalysis.Analyze, id, ExpressionSettings.From(stored), change)
        ?? Check(budget, change, stored)
        ?? CheckNew(budget, change, ExpressionSettings.From(stored));

    /// <summary>Returns the first error. An expression that is too long is left to <see cref="SettingsRules"/>.</summary>
    public static CommandRejected? Check(long budget, SettingsChange change, SubscriptionView? stored = null)
    {
        var affected = AffectedBy(change, stored);
        return CheckTransformation(budget, affected.Transformation, affected.EventTypes)
            ?? CheckFilter(affected.Filter, affected.EventTypes);
    }

    public static string?[] GetWarnings(long budget, SettingsChange change, SubscriptionView? stored = null)
    {
        var affected = AffectedBy(change, stored);
        return
        [
            GetTransformationWarning(budget, affected.Transformation, affected.EventTypes),
            GetFilterWarning(affected.Filter, affected.EventTypes),
            .. WarnOfAddedTypes(change, stored),
        ];
    }

    public static IEnumerable<string> WarnOfAddedTypes(SettingsChange change, SubscriptionView? stored) =>
        ExpressionRules.WarnOfAddedTypes(FieldUseAnalysis.Analyze, ExpressionSettings.From(stored), change);

    /// <summary>The list after the change, with the expressions that are given, or with both if the list changes.</summary>
    public static ExpressionSettings AffectedBy(SettingsChange change, SubscriptionView? stored)
    {
        var old = ExpressionSettings.From(stored);
        var changed = old.After(change);
        return changed.EventTypes == old.EventTypes ? new ExpressionSettings(old.EventTypes, null, null).After(change) : changed;
    }

    /// <summary>While lessons are selected, rejects a filter that gives neither a Boolean nor null for the sample.</summary>
    public static CommandRejected? CheckFilter(string? expression, string? eventTypes)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckFilter(expression) is not null
            || IsValidWithoutLessons(expression, eventTypes))
        {
            return null;
        }

        if (PayloadFilter.Evaluate(expression, Label(SampleLesson.Payload, eventTypes)) is not { Error: { } error } failed)
        {
            return null;
        }

        var advice = ExpressionAdvice.For(expression, isFilter: true, eventTypes);
        return failed.Position is { } position
            ? SyntaxError("filter", position, $"{error} {advice}".TrimEnd())
            : new CommandRejected(
                CommandError.Invalid, "filter", $"The filter fails on the sample event. {error} {advice ?? ConditionAdvice}");
    }

    /// <summary>Returns the names of the body's properties that are null or contain a null array item.</summary>
    public static List<string> FindNulls(ReadOnlyMemory<byte> body) =>
        [.. FindNulls(TransformationPreview.ParseJson(body)).Distinct(StringComparer.Ordinal)];

    /// <summary>Applies the rules that stored expressions are exempt from, because earlier versions accepted them.</summary>
    private static CommandRejected? CheckNew(long budget, SettingsChange change, ExpressionSettings old)
    {
        if (change.AllowLegacyExpressions)
        {
            return null;
        }

        var changed = old.After(change);
        var otherType = EventTypeList.Parse(changed.EventTypes)?.FirstOrDefault(type => type != EventType.Lesson);
        return CheckField("transformation", changed.Transformation, old.Transformation, SettingsRules.CheckTransformation)
            ?? CheckField("filter", changed.Filter, old.Filter, SettingsRules.CheckFilter);

        CommandRejected? CheckField(string field, string? given, string? current, Func<string?, CommandRejected?> checkLength)
        {
            var isNew = given != current;
            var meetsOthersFirst = otherType is not null && !EventTypeList.SelectsOthers(old.EventTypes);
            if (given is null || !(isNew || meetsOthersFirst) || checkLength(given) is not null)
            {
                return null;
            }

            if (isNew && ExpressionAdvice.CheckParentheses(given) is { } tooDeep)
            {
                return new CommandRejected(CommandError.Invalid, field, tooDeep) { Code = CommandRejected.DeepNesting };
            }

            // A stored expression that is ambiguous for lessons is known to rely on the deep merge.
            var isAmbiguous = MergeComparison.Differs(budget, given, Label(SampleLesson.Payload, changed.EventTypes))
                ? isNew
                : otherType is not null && MergeComparison.Differs(budget, given, SampleEvent.Create(otherType));
            return isAmbiguous
                ? new CommandRejected(CommandError.Invalid, field, MergeProblem) { Code = CommandRejected.DeepMerge }
                : null;
        }
    }

    private static bool IsValidWithoutLessons(string expression, string? eventTypes) =>
        !EventTypeList.Selects(eventTypes, null) && TransformationExpression.TryParse(expression) is not null;

    private static ReadOnlyMemory<byte> Label(ReadOnlyMemory<byte> lesson, string? eventTypes) =>
        EventTypeRules.Label(lesson, hasList: eventTypes is not null);

    private static CommandRejected SyntaxError(string field, int position, string error) =>
        new(CommandError.Invalid, field, $"Character {position}: {error}") { Code = CommandRejected.SyntaxError };

    private static string? GetFilterWarning(string? expression, string? eventTypes)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckFilter(expression) is not null)
        {
            return null;
        }

        if (ExpressionAdvice.For(expression, isFilter: true, eventTypes) is { } advice)
        {
            return $"Check the filter. {advice}";
        }

        if (!EventTypeList.Selects(eventTypes, null))
        {
            return null;
        }

        if (PayloadFilter.Evaluate(expression, Label(SampleLesson.Payload, eventTypes)).Value is null
            && !expression.Contains("custom_fields", StringComparison.Ordinal))
        {
            return "The filter returns null for the sample event, and only false leaves an event out.";
        }

        return PayloadFilter.Evaluate(expression, Label(SampleLesson.Shortest, eventTypes)).Error is { } error
            ? $"The filter fails for events that have only the required fields, so they will be sent. {error}"
            : null;
    }

    /// <summary>
    /// Returns a warning if the transformation fails or yields nulls for an event with only the required fields. Most real
    /// events lack some of the sample's fields.
    /// </summary>
    private static string? GetTransformationWarning(long budget, string? expression, string? eventTypes)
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

        if (ExpressionAdvice.For(expression, isFilter: false, eventTypes) is { } advice)
        {
            return $"Check the transformation. {advice}";
        }

        if (!EventTypeList.Selects(eventTypes, null))
        {
            return null;
        }

        var transformed = PayloadTransformer.TransformWithin(budget, expression, Label(SampleLesson.Shortest, eventTypes));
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

    private static IEnumerable<string> FindNulls(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Null => [name],
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property => FindNulls(property.Value, ShortName(property))),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => FindNulls(item, name.Length == 0 ? "an item" : name)),
        _ => [],
    };

    private static string ShortName(JsonProperty property) => Truncation.Shorten(property.Name, 100);

    /// <summary>Rejects a transformation that fails on the sample, since it would probably park every event.</summary>
    private static CommandRejected? CheckTransformation(long budget, string? expression, string? eventTypes)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckTransformation(expression) is not null)
        {
            // An expression that is too long is rejected later, by settings validation.
            return null;
        }

        if (IsValidWithoutLessons(expression, eventTypes))
        {
            return null;
        }

        var sample = Label(SampleLesson.Payload, eventTypes);
        var preview = TransformationPreview.Apply(budget, "", expression, sample, eventId: null, eventTypes);
        if (preview is not { Error: { } error } failed)
        {
            return null;
        }

        return failed.Position is { } position
            ? SyntaxError("transformation", position, error)
            : new(CommandError.Invalid, "transformation", $"The transformation fails on the sample event. {error}");
    }
}
