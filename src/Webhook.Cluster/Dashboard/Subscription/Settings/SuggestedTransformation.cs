using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// A suggested JMESPath expression that supplies a field missing from refused events. Only a starting point: the customer knows
/// which value is right.
/// </summary>
/// <param name="Expression">The complete JMESPath expression.</param>
/// <param name="Field">The path of the missing field.</param>
/// <param name="Fallback">The JMESPath expression for the fallback value.</param>
internal sealed record SuggestedTransformation(string Expression, string Field, string Fallback)
{
    /// <summary>
    /// Suggests an expression that fills in the missing field and pipes the result into the existing transformation of the
    /// difference's type (<paramref name="present"/>). Returns null if no field is missing, or if that already supplies it.
    /// </summary>
    public static SuggestedTransformation? For(EventDifference difference, string? present)
    {
        if (difference.Kind is not (DifferenceKind.Missing or DifferenceKind.Empty))
        {
            return null;
        }

        // Split into at most three parts, because a custom field's name may contain dots.
        var names = difference.Field.Split('.', 3);
        var isLessonField = Shape.Event.Fields!.ContainsKey(names[0]);
        // No value could stand in for a whole learner or lesson, and the structure of data is unknown.
        if (names is ["user" or "lesson"] || !isLessonField)
        {
            return null;
        }

        var filler = FillerFor(difference.Field);
        var fill = Fill("@", "", names, filler);
        if (!TypeSelection.IsLesson(difference.Type))
        {
            // Only lessons always have a learner.
            fill = $"(user && {fill} || @)";
        }

        return present?.Contains(fill, StringComparison.Ordinal) == true
            ? null
            : new SuggestedTransformation(present is null ? fill : $"{fill} | {present}", difference.Field, filler);
    }

    private static string FillerFor(string path)
    {
        if (path == "user.ext_uid")
        {
            return "user.id";
        }

        return Shape.Event.Descendants.FirstOrDefault(field => field.Name == path)?.Schema?.Kind switch
        {
            FieldKind.Date => "completed_at",
            FieldKind.Number => "`0`",
            _ => "'none'",
        };
    }

    private static string Fill(string outer, string path, ReadOnlySpan<string> names, string filler)
    {
        var field = path + names[0];
        // user.custom_fields is the only parent object that can itself be missing.
        var inner = field == "user.custom_fields" ? $"{field} || `{{}}`" : field;
        var value = names.Length == 1 ? $"{field} || {filler}" : Fill(inner, $"{field}.", names[1..], filler);
        return $"merge({outer}, {{{names[0]}: {value}}})";
    }
}
