using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Tries a transformation and a filter on the sample events before they are saved.</summary>
internal static partial class ExpressionChecks
{
    private const string LiteralAdvice =
        "Put numbers in backticks and text in single quotes, as in score_percent >= `80` && lesson.id == '1000'.";

    /// <summary>Matches <c>== "text"</c>, which compares with a field of that name.</summary>
    [GeneratedRegex("""[=!]=\s*"[^"]*"(?!\s*\.)""")]
    private static partial Regex QuotedText { get; }

    /// <summary>Matches the comparison of an id with a number.</summary>
    [GeneratedRegex(@"\b(user\.id|user\.ext_uid|lesson\.id|via_path_id)\s*[=!]=\s*`\d")]
    private static partial Regex NumericId { get; }

    /// <summary>Returns the first error. An expression that is too long is left to <see cref="SettingsRules"/>.</summary>
    public static CommandRejected? Check(SettingsChange change) =>
        CheckTransformation(change.Transformation.Value) ?? CheckFilter(change.Filter.Value);

    public static IEnumerable<string?> GetWarnings(SettingsChange change) =>
        [GetTransformationWarning(change.Transformation.Value), GetFilterWarning(change.Filter.Value)];

    /// <summary>Rejects a filter that returns neither a Boolean nor null for the sample.</summary>
    public static CommandRejected? CheckFilter(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckFilter(expression) is not null)
        {
            return null;
        }

        return PayloadFilter.Evaluate(expression, SampleLesson.Payload) is { Error: { } error } failed
            ? new CommandRejected(
                CommandError.Invalid, "filter",
                failed.Position is { } position
                    ? $"Character {position}: {error} {LiteralAdvice}"
                    : $"The filter fails on the sample event. {error} Write a condition, such as score_percent >= `80`. Before "
                        + "passing an optional field to a function, give it a default, as in "
                        + "starts_with(user.ext_uid || '', 'A').")
            : null;
    }

    /// <summary>Returns a warning for valid syntax that rarely means what its author intended.</summary>
    public static string? GetFilterSyntaxWarning(string expression) =>
        QuotedText.IsMatch(expression)
            ? "In the filter, double quotes name a field. To compare with text, use single quotes, as in lesson.id == '1000'."
        : NumericId.IsMatch(expression)
            ? "The filter compares an id with a number, but ids are text. Use single quotes, as in lesson.id == '1000'."
        : null;

    private static string? GetFilterWarning(string? expression) =>
        string.IsNullOrWhiteSpace(expression) ? null
        : GetFilterSyntaxWarning(expression) is { } warning ? warning
        : PayloadFilter.Evaluate(expression, SampleLesson.Payload).Value is null
            && !expression.Contains("custom_fields", StringComparison.Ordinal)
            ? "The filter returns null for the sample event, and only false leaves an event out. Check the field names. "
                + LiteralAdvice
        : PayloadFilter.Evaluate(expression, SampleLesson.Shortest).Error is { } error
            ? $"The filter fails for events that have only the required fields, so they will be sent. {error}"
        : null;

    /// <summary>
    /// Returns a warning if the transformation fails or yields nulls for an event with only the required fields. Most real
    /// events lack some of the sample's fields.
    /// </summary>
    private static string? GetTransformationWarning(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression))
        {
            return null;
        }

        if (PayloadTransformer.ActsAsFilter(expression))
        {
            return "The transformation is a condition, but a transformation cannot leave events out. Events for which it returns "
                + "null are parked and fill the queue, and any other result is sent. Use the filter setting instead.";
        }

        var transformed = PayloadTransformer.Transform(expression, SampleLesson.Shortest);
        if (transformed.PreviewError is { } error)
        {
            return $"The transformation fails for events that have only the required fields, so they will be parked. {error}";
        }

        using var body = JsonDocument.Parse(transformed.Body);
        return FindNulls(body.RootElement).Distinct(StringComparer.Ordinal).ToList() is { Count: > 0 } names
            ? $"For events that have only the required fields, the transformation sends null as {string.Join(", ", names)}. If "
                + "the endpoint does not accept null, add a default, such as score_percent || `0`."
            : null;
    }

    /// <summary>Returns the names of properties that are null or contain a null array item.</summary>
    private static IEnumerable<string> FindNulls(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Null => [name],
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property => FindNulls(property.Value, property.Name)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => FindNulls(item, name.Length == 0 ? "an item" : name)),
        _ => [],
    };

    /// <summary>Rejects a transformation that fails on the sample, since it would probably park every event.</summary>
    private static CommandRejected? CheckTransformation(string? expression)
    {
        if (string.IsNullOrWhiteSpace(expression) || SettingsRules.CheckTransformation(expression) is not null)
        {
            // An expression that is too long is rejected later, by settings validation.
            return null;
        }

        return PayloadTransformer.Transform(expression, SampleLesson.Payload) is { PreviewError: { } error } failed
            ? new CommandRejected(
                CommandError.Invalid, "transformation",
                failed.Position is { } position
                    ? $"Character {position}: {error}"
                    : $"The transformation fails on the sample event. {error}")
            : null;
    }
}
