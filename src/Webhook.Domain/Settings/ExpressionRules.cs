using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>What a filter or transformation does with an event's top-level fields.</summary>
[Flags]
public enum FieldUse
{
    None = 0,

    /// <summary>May read a field that only lessons have.</summary>
    ReadsLesson = 1,

    /// <summary>May read something of <c>user</c>.</summary>
    ReadsUser = 2,

    /// <summary>Selects <c>type</c> by its name.</summary>
    ReadsType = 4,

    /// <summary>Compares or searches <c>type</c>.</summary>
    TestsType = 8,

    /// <summary>The result contains <c>type</c>, by itself or within the whole event.</summary>
    PassesType = 16,

    /// <summary>Selects <c>data</c>, whose fields depend on the type.</summary>
    ReadsData = 32,
}

/// <summary>A subscription's list of event types, and the expressions that must fit it. Null means not set.</summary>
internal sealed record ExpressionSettings(string? EventTypes, string? Filter, string? Transformation)
{
    public static ExpressionSettings From(SubscriptionSettings settings) =>
        new(settings.EventTypes, settings.Filter, settings.Transformation);

    /// <param name="view">Null if the subscription does not exist.</param>
    public static ExpressionSettings From(SubscriptionView? view) =>
        new(EventTypeList.Join(view?.EventTypes), view?.Filter, view?.Transformation);

    public ExpressionSettings After(SettingsChange change) => new(
        EventTypeList.Normalize(change.EventTypes.Or(EventTypes)), NotBlank(change.Filter.Or(Filter)),
        NotBlank(change.Transformation.Or(Transformation)));

    private static string? NotBlank(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;
}

/// <summary>
/// Keeps expressions and the list of event types consistent. An expression for lessons would drop another type, or send it as
/// nulls. And without a list, a test of <c>type</c> would let lessons past the expression.
/// </summary>
internal static class ExpressionRules
{
    /// <summary>Starts a filter that applies only to lessons.</summary>
    public const string LessonGuard = $"type != '{EventType.Lesson}' || ";

    private const int MaxNames = 5;
    private const string FilterField = "filter";
    private const string TransformationField = "transformation";

    private const string LessonCondition = $"{LessonGuard}score_percent >= `80`";

    /// <summary>Returns why the change must be rejected, or null. Settings that stay as they are never cause that.</summary>
    /// <param name="analyze">See <see cref="DeliveryPolicy.AnalyzeExpression"/>.</param>
    /// <param name="id">The subscription's id.</param>
    /// <param name="old">The stored settings.</param>
    /// <param name="change">A change whose values are valid by themselves.</param>
    public static CommandRejected? Check(
        Func<string, FieldUse?> analyze, string id, ExpressionSettings old, SettingsChange change)
    {
        if (id == Ids.Operations)
        {
            return null;
        }

        var changed = old.After(change);
        return CheckField(FilterField, old.Filter, changed.Filter)
            ?? CheckField(TransformationField, old.Transformation, changed.Transformation);

        CommandRejected? CheckField(string field, string? before, string? after)
        {
            var isNew = after != before;
            if (after is null || (!isNew && changed.EventTypes == old.EventTypes) || analyze(after) is not { } use)
            {
                return null;
            }

            var problem = field == FilterField
                ? FindFilterProblem(use, changed.EventTypes)
                : FindTransformationProblem(use, changed.EventTypes);
            if (problem is null)
            {
                return null;
            }

            // Before there were lists, an expression could read type, and always got null.
            var hadNoList = (old.EventTypes ?? changed.EventTypes) is null;
            if (hadNoList && change.AllowLegacyExpressions)
            {
                return null;
            }

            return new CommandRejected(
                CommandError.Invalid, isNew ? field : EventTypeList.Field,
                isNew ? problem : $"{problem} Change the {field} together with the event types.")
            {
                Code = hadNoList ? CommandRejected.TypeWithoutList : CommandRejected.EventTypeMismatch,
            };
        }
    }

    /// <summary>Says why a filter does not fit the list, and how to write it; null if it fits.</summary>
    public static string? FindFilterProblem(FieldUse use, string? list)
    {
        if (list is null)
        {
            return FindProblemWithoutList(use, FilterField);
        }

        if (!IsOnlyForLessons(use, list))
        {
            return null;
        }

        const string problem = "The filter reads a field that only lessons have, so it must also test type.";
        return use.HasFlag(FieldUse.ReadsUser)
            ? $"{problem} Keep conditions on user outside that test, so that they apply to every type, as in "
                + $"user.custom_fields.Team == 'Sales' && ({LessonCondition})."
            : $"{problem} To apply it only to lessons, start with that test, as in {LessonCondition}.";
    }

    /// <summary>Says why a transformation does not fit the list, and how to write it; null if it fits.</summary>
    public static string? FindTransformationProblem(FieldUse use, string? list)
    {
        if (list is null)
        {
            return FindProblemWithoutList(use, TransformationField);
        }

        if (IsOnlyForLessons(use, list))
        {
            return "The transformation reads a field that only lessons have, so it must also test type. Add a branch that lists "
                + $"the fields to send for other types, as in type == '{EventType.Lesson}' "
                + "&& {type: type, title: lesson.title} || {type: type, timestamp: timestamp}.";
        }

        if (EventTypeList.Parse(list)!.Length > 1 && (use & (FieldUse.TestsType | FieldUse.PassesType)) == FieldUse.None)
        {
            return "The transformation drops type, so the endpoint could not tell the selected types apart. Send it, as in "
                + "{type: type, id: user.id}, or test it.";
        }

        return null;
    }

    /// <summary>
    /// Warns of added types that an unchanged expression would treat like another type. An example cannot show that, because
    /// the result can look plausible, or be wrong only for some learners.
    /// </summary>
    public static IEnumerable<string> WarnOfAddedTypes(
        Func<string, FieldUse?> analyze, ExpressionSettings old, SettingsChange change)
    {
        var changed = old.After(change);
        if (!EventTypeList.SelectsOthers(old.EventTypes) || changed.EventTypes is null)
        {
            return [];
        }

        return new[]
        {
            Warn(FilterField, old.Filter, changed.Filter),
            Warn(TransformationField, old.Transformation, changed.Transformation),
        }.OfType<string>();

        string? Warn(string field, string? before, string? after)
        {
            if (after is null || after != before || analyze(after) is not { } use)
            {
                return null;
            }

            var isSpecific = use.HasFlag(FieldUse.ReadsData)
                || (field == TransformationField && !use.HasFlag(FieldUse.PassesType))
                || EventTypeList.Parse(old.EventTypes)!.Any(type => type != EventType.Lesson && Names(type));
            var added = EventTypeList.Parse(changed.EventTypes)!
                .Where(type => !EventTypeList.Selects(old.EventTypes, type) && !Names(type)).ToList();
            return isSpecific && added.Count > 0
                ? $"The {field} was written for other types, and does not name {ListNames(added)}. Check what it does with "
                    + "such events, and add a branch for them if necessary."
                : null;

            bool Names(string type) => after.Contains(type, StringComparison.Ordinal);
        }
    }

    /// <summary>Joins the first few names for a message.</summary>
    public static string ListNames(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Count > MaxNames ? $" and {names.Count - MaxNames} more" : "");

    private static bool IsOnlyForLessons(FieldUse use, string list) =>
        EventTypeList.SelectsOthers(list) && use.HasFlag(FieldUse.ReadsLesson) && !use.HasFlag(FieldUse.TestsType);

    private static string? FindProblemWithoutList(FieldUse use, string field) => use.HasFlag(FieldUse.ReadsType)
        ? $"The {field} reads type, but lessons have that field only while the subscription has a list of event types. Write the "
            + $"{field} for lessons alone, without type, or use a list, which can be just {EventType.Lesson}."
        : null;
}
