using System.Globalization;
using System.Text.RegularExpressions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>Finds comparisons whose result is the same for every event. Each method returns a warning, or null.</summary>
internal static partial class ComparisonCheck
{
    private static readonly HashSet<string> Paths = [.. Shape.Event.Descendants.Select(field => field.Name)];

    /// <summary>The start of a timestamp in the payload's format, which sorts like the time itself.</summary>
    [GeneratedRegex(@"^(\d{4}(-\d\d(-\d\d(T[\d:.]*(Z|\+00:00)?)?)?)?)?$")]
    private static partial Regex TimestampPrefix { get; }

    public static string? Compare(Shape left, string comparator, Shape right)
    {
        if (left.Constant is not null && right.Constant is not null)
        {
            return DescribeConstants(left, right);
        }

        // Put the constant, or else the larger scale, on the right.
        var (subject, other) = left.Constant is not null || left.Max > right.Max
            ? (right, left)
            : (left, right);
        if (subject.Kind is ValueKind.Unknown or ValueKind.Null || other.Kind is ValueKind.Unknown or ValueKind.Null)
        {
            return null;
        }

        return subject.Kind == other.Kind
            ? CompareValues(subject, other, isEquality: comparator is "==" or "!=")
            : $"{subject.Name} is {subject.KindName}, but is compared with {other.KindName}. {AdviseOnKinds(subject, other)}";
    }

    /// <summary>Checks the arguments of <c>contains</c>, <c>starts_with</c> or <c>ends_with</c>.</summary>
    public static string? Search(string function, Shape subject, Shape part)
    {
        if (subject.Kind == ValueKind.List)
        {
            // A list may mix types or hold fields, so one item that can match is enough.
            var warnings = subject.Items.Select(item => Compare(part, "==", item));
            return warnings.Contains(null) ? null : warnings.FirstOrDefault();
        }

        if (subject.Constant is not null && part.Constant is not null)
        {
            return DescribeConstants(subject, part);
        }

        // contains('1000,1001', lesson.id) is a list of sorts.
        if (subject.ConstantText is { } text && part.IsPath && (function != "contains" || text.AsSpan().IndexOfAny(",;| ") < 0))
        {
            return $"{function} searches its first argument. Write {function}({part.Name}, {subject.Name}).";
        }

        return subject.Kind == ValueKind.Text && part.Kind is not (ValueKind.Text or ValueKind.Unknown)
            ? Compare(subject, "==", part)
            : null;
    }

    /// <summary>Checks two comparisons that are joined by <c>&amp;&amp;</c> or <c>||</c>.</summary>
    public static string? Join(FieldTest first, string junction, FieldTest second)
    {
        if (first.Path != second.Path || first.Value == second.Value)
        {
            return null;
        }

        return (first.Operator, junction, second.Operator) switch
        {
            ("==", "&&", "==") => $"{first} && {second} is never true. To accept either value, use ||.",
            ("!=", "||", "!=") => $"{first} || {second} is always true. To exclude both values, use &&.",
            _ => null,
        };
    }

    private static string DescribeConstants(Shape left, Shape right) =>
        $"{left.Name} and {right.Name} are both constants, so the result is the same for every event. "
        + (left.ConstantText?.Split(".custom_fields", 2) is [var path, ..] && Paths.Contains(path)
            ? $"Write the field without quotes: {left.ConstantText}."
            : "Write a field's name without quotes.");

    private static string AdviseOnKinds(Shape subject, Shape other) => (subject.Kind, other.Kind) switch
    {
        (ValueKind.Boolean, _) when subject.Operator == "!" =>
            "! applies only to the value right after it. Use !=, or put the whole comparison in parentheses.",
        (ValueKind.Boolean, ValueKind.Text) => "Write `true` or `false` in backticks.",
        (ValueKind.Boolean, _) => "Join comparisons with &&, as in score_percent >= `50` && score_percent < `80`.",
        (ValueKind.Object, _) when subject.Fields?.Values.FirstOrDefault(field => field.Schema?.IsAlwaysSent == true) is { } id =>
            $"Name one of its fields, such as {id.Name}.",
        (ValueKind.Object, _) => "Name one of its fields.",
        (_, ValueKind.List) => $"To match any item of a list, write contains([…], {subject.Name}).",
        (ValueKind.Text, _) when subject.IsDate => "Write a date in single quotes, such as '2026-01-31'.",
        (ValueKind.Text, ValueKind.Number) when other.Constant is not null =>
            $"Write '{other.Name.Trim('`')}' in single quotes, because even ids are text. To compare by size, use "
            + $"to_number({subject.Name}).",
        (ValueKind.Number, ValueKind.Text) when other.ConstantText is { } text =>
            $"Write a number in backticks, such as `{(ParseNumber(text) ?? 80).ToString(CultureInfo.InvariantCulture)}`.",
        (_, ValueKind.Boolean) => $"To test whether a value is present, write {subject.Name} != `null`.",
        _ => "Convert one side with to_number() or to_string().",
    };

    private static decimal? ParseNumber(string text) =>
        decimal.TryParse(text.TrimEnd('%', ' '), NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value : null;

    private static string? CompareValues(Shape subject, Shape other, bool isEquality)
    {
        if (subject.Max is { } max && (other.Max ?? other.Constant?.Value<double>()) > max)
        {
            return $"{subject.Name} ranges from 0 to {max}, but is compared with {other.Name}."
                + (max == 1 ? " For a percentage, use score_percent." : "");
        }

        if (other.ConstantText is not { Length: > 0 } text)
        {
            return null;
        }

        if (subject.IsDate && (!TimestampPrefix.IsMatch(text) || (isEquality && !text.EndsWith('Z'))))
        {
            return $"{subject.Name} is a UTC timestamp such as '2026-01-31T14:36:24Z', which is compared with {other.Name} as "
                + $"text. Write {subject.Name} >= '2026-01-31', or for one day starts_with({subject.Name}, '2026-01-31').";
        }

        if (isEquality && subject.Schema is not null && (text[0] is '*' or '%' || text[^1] == '*'))
        {
            return $"{other.Name} must match exactly, because there are no wildcards. Write "
                + $"contains({subject.Name}, {Shape.Quote(text.Trim('*', '%'))}), or use starts_with or ends_with.";
        }

        return null;
    }
}
