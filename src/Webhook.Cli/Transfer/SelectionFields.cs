using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using static Webhook.Domain.TypeExpressions;

namespace Webhook.Cli.Transfer;

/// <summary>Reads and writes event types and expressions in the JSON of rows, views and requests.</summary>
internal static class SelectionFields
{
    public static readonly string[] Names = [EventTypeList.Field, FilterField, TransformationField, Field];

    /// <summary>As strict as the node, because an omitted or misspelled <c>filter</c> must not read as none.</summary>
    private static readonly JsonSerializerOptions Json = new(ImportCommand.Json)
    {
        AllowDuplicateProperties = false,
        RespectRequiredConstructorParameters = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    /// <summary>Whether a rejection's field is one filter or transformation, of any type.</summary>
    public static bool IsExpression(string field) =>
        field is FilterField or TransformationField || field.StartsWith($"{Field}.", StringComparison.Ordinal);

    /// <summary>Reads a subscription as the API returns or exports it.</summary>
    public static TypeSelection ReadStored(JsonObject subscription) => new TypeSelection(
        subscription[EventTypeList.Field] is JsonArray names ? [.. names.Select(name => $"{name}")] : null,
        (string?)subscription[FilterField], (string?)subscription[TransformationField],
        subscription[Field].Deserialize<Dictionary<string, TypeExpressions>>(ImportCommand.Json)).Expand();

    /// <summary>Returns null if a field is malformed.</summary>
    public static SettingsChange? ReadChange(JsonObject row)
    {
        try
        {
            var change = SettingsChange.None with
            {
                EventTypes = row[EventTypeList.Field] is JsonArray names ? Join(names) : ReadText(EventTypeList.Field),
                Filter = ReadText(FilterField),
                Transformation = ReadText(TransformationField),
            };
            if (EventTypeList.Check(change.EventTypes.Value) is not null)
            {
                return null;
            }

            if (!row.TryGetPropertyValue(Field, out var entries) || entries is JsonObject { Count: 0 })
            {
                return change;
            }

            return change.WithEntries(string.IsNullOrWhiteSpace($"{entries}") ? null : ParseEntries(entries!.ToJsonString()));
        }
        catch (JsonException)
        {
            return null;
        }

        Optional<string> ReadText(string name) => new(row.ContainsKey(name), row[name].Deserialize<string>());
    }

    /// <summary>Reads the value of <c>expressions</c> from a CSV cell. Returns null if it is malformed.</summary>
    public static JsonObject? ReadCell(string cell)
    {
        try
        {
            return JsonSerializer.SerializeToNode(ParseEntries(cell), Json)?.AsObject();
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Sets each field that the change names.</summary>
    public static JsonObject Write(SettingsChange change, JsonObject to)
    {
        Set(EventTypeList.Field, change.EventTypes.IsGiven, EventTypeList.Parse(change.EventTypes.Value)?.ToArray());
        Set(FilterField, change.Filter.IsGiven, change.Filter.Value);
        Set(TransformationField, change.Transformation.IsGiven, change.Transformation.Value);
        Set(Field, change.Expressions.IsGiven, change.Expressions.Value);
        return to;

        void Set<T>(string name, bool isGiven, T value)
        {
            if (isGiven)
            {
                to[name] = JsonSerializer.SerializeToNode(value, Json);
            }
        }
    }

    // old data: 0.22
    /// <summary>Whether a row is from an export that has one filter and one transformation for all of the row's types.</summary>
    public static bool AreShared(ImportRow row) =>
        row is { IsExported: true, Fingerprint: null } && !row.Fields.ContainsKey(Field)
        && (row.Fields.ContainsKey(FilterField) || row.Fields.ContainsKey(TransformationField));

    // old data: 0.22
    /// <summary>Gives each listed type a copy of shared expressions. An empty CSV cell keeps the type's stored value.</summary>
    public static SettingsChange AddCopies(SettingsChange change, TypeSelection stored)
    {
        var listed = new TypeSelection(EventTypeList.Parse(change.EventTypes.Value));
        var copies = listed.OtherTypes.ToDictionary(type => type, Copy);
        if (!listed.Selects(EventType.Lesson))
        {
            change = change with
            {
                Filter = change.Filter.Select(_ => null),
                Transformation = change.Transformation.Select(_ => null),
            };
        }

        return change.WithEntries(copies.Values.Any(copy => copy != None) ? copies : null);

        TypeExpressions? Copy(string type) =>
            new(change.Filter.Or(stored.For(type).Filter), change.Transformation.Or(stored.For(type).Transformation));
    }

    private static Dictionary<string, TypeExpressions?>? ParseEntries(string json) =>
        JsonSerializer.Deserialize<Dictionary<string, TypeExpressions?>>(json, Json);

    private static Optional<string> Join(JsonArray array)
    {
        var names = array.Select(name => InvisibleCharacters.Trim(name.Deserialize<string>() ?? "")).ToHashSet();
        return EventTypeList.CheckNames(names) is { } problem ? throw new JsonException(problem) : string.Join(' ', names);
    }
}
