using System.Globalization;
using System.Text.Json;
using DevLab.JmesPath.Utils;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// JSON as JMESPath works on it and back, with every number and date as it was written: <c>2.50</c> stays <c>2.50</c>.
/// </summary>
internal static class ExactJson
{
    /// <summary>Below this, floating point numbers hold every whole number.</summary>
    private const double WholeBelow = 1L << 53;

    static ExactJson()
    {
        // A token without a parent is not copied into a result but moved there, and these belong to all.
        _ = new JArray(JTokens.Null, JTokens.True, JTokens.False);
    }

    /// <summary>The value as a token that results copy.</summary>
    public static JToken Read(JsonElement value) => new JArray(TokenOf(value))[0];

    /// <summary>Writes <paramref name="token"/>.</summary>
    public static void Write(Utf8JsonWriter writer, JToken token)
    {
        switch (token)
        {
            case JObject properties:
                writer.WriteStartObject();
                foreach (var (name, value) in properties)
                {
                    writer.WritePropertyName(name);
                    Write(writer, value!);
                }

                writer.WriteEndObject();
                break;
            case JArray items:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            case JValue { Value: null }:
                writer.WriteNullValue();
                break;
            case JValue { Value: bool value }:
                writer.WriteBooleanValue(value);
                break;
            case JValue { Type: JTokenType.Integer or JTokenType.Float } number:
                writer.WriteRawValue(TextOf(number));
                break;
            default:
                writer.WriteStringValue(token.Value<string>());
                break;
        }
    }

    /// <summary>A number as it was written, or as short as possible where it was computed.</summary>
    public static string TextOf(JToken number) =>
        number.Annotation<NumberText>()?.Text
        ?? (
            number.Value<double>() is var value && double.IsFinite(value)
                ? number.Type == JTokenType.Integer
                    ? number.Value<long>().ToString(CultureInfo.InvariantCulture)
                    : JsonSerializer.Serialize(value)
                : throw new TransformationException("The result holds a number beyond all bounds."));

    private static JToken TokenOf(JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                var properties = new JObject();
                foreach (var property in value.EnumerateObject())
                {
                    properties[property.Name] = TokenOf(property.Value);
                }

                return properties;
            case JsonValueKind.Array:
                var items = new JArray();
                foreach (var item in value.EnumerateArray())
                {
                    items.Add(TokenOf(item));
                }

                return items;
            case JsonValueKind.Number:
                // 85.0 equals 85, as JMESPath has one kind of number.
                var number =
                    value.TryGetInt64(out var whole) ? new JValue(whole)
                    : value.GetDouble() is var real && Math.Abs(real) < WholeBelow && Math.Floor(real) == real
                        ? new JValue((long)real)
                    : new JValue(real);
                number.AddAnnotation(new NumberText(value.GetRawText()));
                return number;
            case JsonValueKind.String:
                return new JValue(value.GetString());
            case JsonValueKind.Null:
                return JValue.CreateNull();
            default:
                return new JValue(value.ValueKind == JsonValueKind.True);
        }
    }

    /// <summary>Copies of a token keep it.</summary>
    private sealed record NumberText(string Text);
}
