using System.Globalization;
using System.Text.Json;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using JsonException = System.Text.Json.JsonException;
using JsonSerializer = System.Text.Json.JsonSerializer;

namespace Webhook.Messages;

/// <summary>
/// A learner's custom fields: a JSON object with arbitrary values. Field order and number formatting are preserved, so
/// <c>2.50</c> stays <c>2.50</c>.
/// </summary>
/// <remarks>
/// Values can also be Json.NET tokens. By default, Json.NET alters data while parsing: <c>2.50</c> becomes <c>2.5</c>, and
/// strings that look like dates are reformatted. To prevent that, parse with <see cref="FloatParseHandling.Decimal"/> and
/// <see cref="DateParseHandling.None"/>.
/// </remarks>
public sealed class CustomFields : IEquatable<CustomFields>
{
    private readonly List<KeyValuePair<string, string>> _fields = [];

    /// <summary>The fields in insertion order, as pairs of name and JSON text.</summary>
    /// <remarks>Serializers store this property. The values are text, so their numbers and dates stay as they are.</remarks>
    /// <exception cref="JsonException">An assigned text is not a single valid JSON value.</exception>
    [JsonProperty(ObjectCreationHandling = ObjectCreationHandling.Replace)]
    public IReadOnlyList<KeyValuePair<string, string>> Fields
    {
        get => _fields;
        init
        {
            _fields = [];
            foreach (var (name, json) in value ?? [])
            {
                AddJson(name, json);
            }
        }
    }

    /// <summary>Adds a string field. Unpaired surrogates are replaced with U+FFFD.</summary>
    /// <returns>This instance, for chaining.</returns>
    public CustomFields Add(string name, string? value) =>
        Append(name, value is null ? "null" : JsonSerializer.Serialize(PayloadText.Valid(value), PayloadJson.Texts.String));

    /// <summary>Adds a number field. Trailing zeros are preserved.</summary>
    public CustomFields Add(string name, decimal value) => Append(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds a Boolean field.</summary>
    public CustomFields Add(string name, bool value) => Append(name, value ? "true" : "false");

    /// <summary>
    /// Adds a field from a Json.NET token. See <see cref="CustomFields"/> for parser settings that preserve the data.
    /// </summary>
    /// <exception cref="JsonException">
    /// <paramref name="value"/> contains a token that is not valid JSON, such as a constructor.
    /// </exception>
    public CustomFields Add(string name, JToken? value) =>
        AddJson(name, ToJson(value ?? JValue.CreateNull(), keepsNonFinite: false));

    /// <summary>
    /// Adds all properties of a Json.NET object, in order. See <see cref="CustomFields"/> for parser settings that preserve the
    /// data.
    /// </summary>
    /// <exception cref="JsonException">A value contains a token that is not valid JSON, such as a constructor.</exception>
    public CustomFields Add(JObject fields)
    {
        ArgumentNullException.ThrowIfNull(fields);
        foreach (var (name, value) in fields)
        {
            Add(name, value);
        }

        return this;
    }

    /// <summary>Adds a field from raw JSON text. Unpaired surrogates are replaced with U+FFFD.</summary>
    /// <exception cref="JsonException"><paramref name="json"/> is not a single valid JSON value.</exception>
    public CustomFields AddJson(string name, string json)
    {
        using var document = JsonDocument.Parse(PayloadText.Valid(json));
        return Append(name, document.RootElement.GetRawText());
    }

    /// <inheritdoc />
    public bool Equals(CustomFields? other) => other is not null && _fields.SequenceEqual(other._fields);

    /// <inheritdoc />
    public override bool Equals(object? obj) => Equals(obj as CustomFields);

    /// <inheritdoc />
    public override int GetHashCode() =>
        _fields.Count == 0 ? 0 : HashCode.Combine(_fields.Count, _fields[0].Key, _fields[^1].Value);

    /// <summary>NaN and infinity become strings if <paramref name="keepsNonFinite"/> is set, and otherwise null.</summary>
    internal static string ToJson(JToken token, bool keepsNonFinite)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        using var writer = new ExactWriter(text, keepsNonFinite);
        token.WriteTo(writer);
        return PayloadText.Valid(text.ToString());
    }

    private CustomFields Append(string name, string json)
    {
        ArgumentNullException.ThrowIfNull(name);
        _fields.Add(new(name, json));
        return this;
    }

    /// <summary>
    /// Writes strict JSON. By default, Json.NET writes the decimal <c>2</c> as <c>2.0</c>, and NaN and infinity as strings.
    /// </summary>
    private sealed class ExactWriter(TextWriter text, bool keepsNonFinite) : JsonTextWriter(text)
    {
        public override void WriteValue(decimal value) => WriteRawValue(value.ToString(CultureInfo.InvariantCulture));

        public override void WriteValue(double value)
        {
            if (keepsNonFinite || double.IsFinite(value))
            {
                base.WriteValue(value);
            }
            else
            {
                WriteNull();
            }
        }

        public override void WriteValue(float value)
        {
            if (keepsNonFinite || float.IsFinite(value))
            {
                base.WriteValue(value);
            }
            else
            {
                WriteNull();
            }
        }

        public override void WriteUndefined() => WriteNull();

        public override void WriteComment(string? text)
        {
        }
    }
}
