using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// An expression that fills a field which refused events lack. It is a beginning: only customers know what fits.
/// </summary>
/// <param name="Expression">The expression.</param>
/// <param name="Field">The field that it fills.</param>
/// <param name="Filler">What it sends there.</param>
internal sealed record SuggestedTransformation(string Expression, string Field, string Filler)
{
    /// <summary>One that goes before the expression that is <paramref name="present"/>; null where nothing is lacking.</summary>
    public static SuggestedTransformation? For(EventDifference difference, string? present)
    {
        if (difference.Kind is not (DifferenceKind.Missing or DifferenceKind.Empty))
        {
            return null;
        }

        var filler = difference.Field switch
        {
            "user.ext_uid" => "user.id",
            "started_at" or "assigned_at" => "completed_at",
            "score" or "score_percent" or "lesson.retake_score" => "`0`",
            _ => "'none'",
        };
        // The name of a custom field may have full stops, too.
        var fill = Fill("@", "", difference.Field.Split('.', 3), filler);
        return present?.Contains(fill, StringComparison.Ordinal) == true
            ? null
            : new SuggestedTransformation(present is null ? fill : $"{fill} | {present}", difference.Field, filler);
    }

    private static string Fill(string outer, string path, ReadOnlySpan<string> names, string filler)
    {
        var field = path + names[0];
        // Only custom fields may be missing as a whole.
        var inner = field == "user.custom_fields" ? $"{field} || `{{}}`" : field;
        var value = names.Length == 1 ? $"{field} || {filler}" : Fill(inner, $"{field}.", names[1..], filler);
        return $"merge({outer}, {{{names[0]}: {value}}})";
    }
}
