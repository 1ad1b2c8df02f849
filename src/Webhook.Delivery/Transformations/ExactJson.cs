using System.Globalization;
using System.Text.Json;
using DevLab.JmesPath.Utils;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// Converts JSON to and from the tokens that JMESPath uses, preserving the text of numbers and dates: <c>2.50</c> stays
/// <c>2.50</c>.
/// </summary>
internal static class ExactJson
{
    /// <summary>A double represents every integer below this value exactly.</summary>
    private const double ExactIntegerLimit = 1L << 53;

    static ExactJson()
    {
        // Give these shared tokens a parent. Json.NET moves a token without a parent into a result instead of copying it.
        _ = new JArray(JTokens.Null, JTokens.True, JTokens.False);
    }

    /// <summary>
    /// Converts <paramref name="value"/> to a token with a parent, so that results copy it instead of moving it.
    /// </summary>
    public static JToken Read(JsonElement value) => new JArray(TokenOf(value))[0];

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

    /// <summary>Compares numbers by value, at any depth.</summary>
    public static bool AreEqual(JToken left, JToken right) => (left, right) switch
    {
        ({ Type: JTokenType.Integer or JTokenType.Float }, { Type: JTokenType.Integer or JTokenType.Float })
            when left.Type != right.Type => left.Value<double>() == right.Value<double>(),
        (JArray a, JArray b) => a.Count == b.Count && a.Zip(b, AreEqual).All(isEqual => isEqual),
        (JObject a, JObject b) => a.Count == b.Count && a.Properties().All(p => b[p.Name] is { } v && AreEqual(p.Value, v)),
        _ => JToken.DeepEquals(left, right),
    };

    /// <summary>A number's original text, or the shortest form of a computed number.</summary>
    public static string TextOf(JToken number) =>
        number.Annotation<NumberText>()?.Text
        ?? (
            number.Value<double>() is var value && double.IsFinite(value)
                ? number.Type == JTokenType.Integer
                    ? number.Value<long>().ToString(CultureInfo.InvariantCulture)
                    : JsonSerializer.Serialize(value)
                : throw new TransformationException("The result contains a number that is out of range."));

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
                // JMESPath has a single number type, so 85.0 must equal 85.
                var number =
                    value.TryGetInt64(out var whole) ? new JValue(whole)
                    : value.GetDouble() is var real && Math.Abs(real) < ExactIntegerLimit && Math.Floor(real) == real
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

    /// <summary>An annotation with a number's original text. It survives when the token is copied.</summary>
    private sealed record NumberText(string Text);
}
