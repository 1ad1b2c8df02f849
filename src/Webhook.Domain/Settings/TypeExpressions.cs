using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>The JMESPath expressions of one event type. They are never evaluated on another type.</summary>
/// <param name="Filter">The condition that leaves out the events for which it is false; null delivers all events.</param>
/// <param name="Transformation">Transforms the payload into the request body; null sends the payload unchanged.</param>
public sealed record TypeExpressions(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Filter,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Transformation)
{
    internal const string Field = "expressions";
    internal const string FilterField = "filter";
    internal const string TransformationField = "transformation";

    internal static readonly TypeExpressions None = new(null, null);

    /// <summary>Names a type's filter or transformation in a rejection. <paramref name="type"/> is null for lessons.</summary>
    internal static string FieldOf(string? type, string field) =>
        type is null or Messages.EventType.Lesson ? field : $"{Field}.{type}.{field}";

    /// <summary>Trims both expressions. A blank one becomes null.</summary>
    internal TypeExpressions Trim() => new(Trim(Filter), Trim(Transformation));

    private static string? Trim(string? text) => InvisibleCharacters.Trim(text ?? "") is { Length: > 0 } trimmed ? trimmed : null;
}
