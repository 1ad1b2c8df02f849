using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Domain.Commands;
using static Webhook.Domain.TypeExpressions;

namespace Webhook.Domain;

/// <summary>
/// Completes a request that lacks some types' expressions. People send such a suggestion as it is, so it never lets a new type
/// send more than the others do.
/// </summary>
internal sealed class SuggestedRequest(TypeSelection old, SettingsChange change)
{
    public const string NothingPasses = "`false`";

    private readonly TypeSelection _changed = old.After(change);

    /// <summary>Returns the fields for event types and expressions as JSON.</summary>
    /// <param name="fields">The lessons' fields that the request lacks.</param>
    /// <param name="types">The types whose entries the request lacks.</param>
    public string Build(IReadOnlyList<string> fields, IReadOnlyList<string> types)
    {
        var request = new JsonObject();
        if (change.EventTypes.IsGiven)
        {
            request[EventTypeList.Field] = JsonSerializer.SerializeToNode(_changed.List?.ToArray());
        }

        if (change.WithoutLessons)
        {
            request[SettingsChange.WithoutLessonsField] = true;
        }

        var lessons = _changed.For(null);
        var safe = Restrict(lessons, "{completed_at: completed_at}");
        SetLessons(FilterField, change.Filter.IsGiven, lessons.Filter, safe.Filter);
        SetLessons(TransformationField, change.Transformation.IsGiven, lessons.Transformation, safe.Transformation);

        var entries = change.Expressions.Value?.ToDictionary() ?? [];
        foreach (var type in types)
        {
            entries[type] = Suggest(type);
        }

        if (entries.Count > 0)
        {
            request[Field] = new JsonObject(entries.ToDictionary(entry => entry.Key, JsonNode? (entry) => ToJson(entry.Value)));
        }

        return request.ToJsonString(SelectionRules.Json);

        void SetLessons(string field, bool isGiven, string? given, string? suggested)
        {
            if (fields.Contains(field))
            {
                request[field] = suggested;
            }
            else if (isGiven && _changed.Selects(null))
            {
                request[field] = given;
            }
        }
    }

    private static JsonObject? ToJson(TypeExpressions? entry) =>
        entry is null ? null : new JsonObject { [FilterField] = entry.Filter, [TransformationField] = entry.Transformation };

    private TypeExpressions Suggest(string type)
    {
        var stored = old.For(type);
        var entry = old.Selects(type) ? stored : Restrict(stored, "{type: type, timestamp: timestamp}");
        var lessons = old.For(null);
        return new TypeExpressions(
            IsMeantForType(stored.Filter, lessons.Filter) ? change.Filter.Or(entry.Filter) : entry.Filter,
            IsMeantForType(stored.Transformation, lessons.Transformation)
                ? change.Transformation.Or(entry.Transformation)
                : entry.Transformation).Trim();

        // The request's top-level expression can have no other purpose, or the type has shared the lessons' so far.
        bool IsMeantForType(string? own, string? ofLessons) => !_changed.Selects(null) || (own is not null && own == ofLessons);
    }

    private TypeExpressions Restrict(TypeExpressions kept, string minimalBody) => new(
        kept.Filter ?? (old.HasFilter || _changed.HasFilter ? NothingPasses : null),
        kept.Transformation ?? (old.HasTransformation || _changed.HasTransformation ? minimalBody : null));
}
