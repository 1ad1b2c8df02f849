using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Puts rejections of event types and expressions into a form's words. The API's words describe JSON requests.</summary>
internal static class ExpressionErrors
{
    private const string Overtaken = "Not saved, because the event types or their filters and transformations have just changed. "
        + "Save again to see what has changed.";

    private const string TooLarge = "There are too many, or they are too long together. Shorten them, or ask the platform to "
        + "delete those of the types that you no longer receive.";

    public static CommandRejected Reword(CommandRejected rejected)
    {
        // A form names whatever these rejections ask for, unless a colleague has just saved.
        if (rejected.Code is CommandRejected.MissingExpressions or CommandRejected.StopsLessons)
        {
            return rejected with { Field = null, Detail = Overtaken };
        }

        if (rejected is { Reason: CommandError.Invalid, Field: TypeExpressions.Field })
        {
            return rejected with { Detail = TooLarge };
        }

        // The label or the field's place names the type.
        var prefix = $"{Parse(rejected.Field)?.Type ?? Messages.EventType.Lesson}: ";
        return rejected.Detail.StartsWith(prefix, StringComparison.Ordinal)
            ? rejected with { Detail = rejected.Detail[prefix.Length..] }
            : rejected;
    }

    /// <summary>The label of a field such as <c>expressions.course.completed.filter</c>; null for other fields.</summary>
    public static string? LabelFor(string field) => Parse(field) is var (type, name) ? LabelFor(type, name) : null;

    /// <param name="type">The event type.</param>
    /// <param name="field"><c>filter</c> or <c>transformation</c>.</param>
    public static string LabelFor(string type, string field) =>
        $"{(field == TypeExpressions.FilterField ? "Filter" : "Transformation")} of {type}";

    private static (string Type, string Name)? Parse(string? field) =>
        field?.Split('.') is [TypeExpressions.Field, .. { Length: > 0 } type, var name]
            ? (string.Join('.', type), name)
            : null;
}
