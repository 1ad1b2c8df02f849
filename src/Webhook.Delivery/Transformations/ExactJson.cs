using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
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

    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    static ExactJson()
    {
        // Give these shared tokens a parent. Json.NET moves a token without a parent into a result instead of copying it.
        _ = new JArray(JTokens.Null, JTokens.True, JTokens.False);
    }

    /// <summary>
    /// Converts <paramref name="value"/> to a token with a parent, so that results copy it instead of moving it.
    /// </summary>
    public static JToken Read(JsonElement value) => new JArray(TokenOf(value))[0];

    /// <summary>Returns false, without writing the rest, once the JSON exceeds <paramref name="maxBytes"/>.</summary>
    public static bool TryWrite(JToken token, long maxBytes, out ReadOnlyMemory<byte> json)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, WriterOptions))
        {
            Write(writer, token, maxBytes);
        }

        json = buffer.WrittenMemory;
        return json.Length <= maxBytes;
    }

    /// <summary>Returns null for anything but a number.</summary>
    public static double? NumberOf(JToken? token) => (token as JValue)?.Value switch
    {
        long whole => whole,
        double real => real,
        _ => null,
    };

    /// <summary>Compares numbers by value, at any depth.</summary>
    public static bool AreEqual(JToken left, JToken right) => (left, right) switch
    {
        ({ Type: JTokenType.Integer or JTokenType.Float }, { Type: JTokenType.Integer or JTokenType.Float })
            when left.Type != right.Type => NumberOf(left) == NumberOf(right),
        (JArray a, JArray b) => a.Count == b.Count && a.Zip(b, AreEqual).All(isEqual => isEqual),
        (JObject a, JObject b) => a.Count == b.Count && a.Properties().All(p => b[p.Name] is { } v && AreEqual(p.Value, v)),
        _ => JToken.DeepEquals(left, right),
    };

    /// <summary>A number's original text, or the shortest form of a computed number.</summary>
    private static string TextOf(JValue number) => number.Annotation<NumberText>()?.Text ?? number.Value switch
    {
        long whole => whole.ToString(CultureInfo.InvariantCulture),
        double real when double.IsFinite(real) => real.ToString(CultureInfo.InvariantCulture),
        _ => throw new TransformationException("The result contains a number that is out of range."),
    };

    private static void Write(Utf8JsonWriter writer, JToken token, long maxBytes)
    {
        switch (token)
        {
            case JObject properties:
                writer.WriteStartObject();
                foreach (var (name, value) in properties)
                {
                    writer.WritePropertyName(name);
                    Write(writer, value!, maxBytes);
                    if (IsFull())
                    {
                        break;
                    }
                }

                writer.WriteEndObject();
                break;
            case JArray items:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    Write(writer, item, maxBytes);
                    if (IsFull())
                    {
                        break;
                    }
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
                writer.WriteRawValue(TextOf(number), skipInputValidation: true);
                break;
            default:
                writer.WriteStringValue(token.Value<string>());
                break;
        }

        bool IsFull() => writer.BytesCommitted + writer.BytesPending > maxBytes;
    }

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
