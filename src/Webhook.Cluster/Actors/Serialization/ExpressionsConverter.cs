using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Domain;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>
/// Writes each type's entry as <c>[filter, transformation]</c>, and a repeated expression as its index among the distinct ones.
/// Copies of one expression for 100 types would otherwise exceed a remoting frame.
/// </summary>
internal sealed class ExpressionsConverter : JsonConverter<IReadOnlyDictionary<string, TypeExpressions?>>
{
    public override IReadOnlyDictionary<string, TypeExpressions?> Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        List<string> texts = [];
        return JsonElement.ParseValue(ref reader).EnumerateObject()
            .ToDictionary(type => type.Name, type => ReadEntry(type.Value));

        TypeExpressions? ReadEntry(JsonElement entry)
        {
            if (entry.ValueKind == JsonValueKind.Null)
            {
                return null;
            }

            return entry.GetArrayLength() >= 2
                ? new TypeExpressions(ReadText(entry[0]), ReadText(entry[1]))
                : throw new JsonException("An entry needs a filter and a transformation.");
        }

        string? ReadText(JsonElement value)
        {
            if (value.ValueKind == JsonValueKind.Number)
            {
                return texts.ElementAtOrDefault(value.GetInt32()) ?? throw new JsonException("Unknown expression index.");
            }

            var text = value.GetString();
            texts.AddRange(text is null ? [] : [text]);
            return text;
        }
    }

    public override void Write(
        Utf8JsonWriter writer, IReadOnlyDictionary<string, TypeExpressions?> value, JsonSerializerOptions options)
    {
        var indexes = new Dictionary<string, int>();
        writer.WriteStartObject();
        foreach (var (type, entry) in value)
        {
            if (entry is null)
            {
                writer.WriteNull(type);
                continue;
            }

            writer.WriteStartArray(type);
            WriteText(entry.Filter);
            WriteText(entry.Transformation);
            writer.WriteEndArray();
        }

        writer.WriteEndObject();

        void WriteText(string? text)
        {
            if (text is null)
            {
                writer.WriteNullValue();
            }
            else if (indexes.TryAdd(text, indexes.Count))
            {
                // The size limit counts the text in this encoding.
                writer.WriteRawValue($"\"{SelectionRules.Json.Encoder!.Encode(text)}\"");
            }
            else
            {
                writer.WriteNumberValue(indexes[text]);
            }
        }
    }
}
