using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Newtonsoft.Json.Linq;

namespace Webhook.Messages.Serialization;

/// <summary>Writes a service's own object as the <c>data</c> of a typed event.</summary>
internal static class EventData
{
    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Encoder = PayloadJson.WriterOptions.Encoder,
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters =
        {
            new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower),
            new WriteOnly<JToken>(
                static (writer, token) => writer.WriteRawValue(CustomFields.ToJson(token, keepsNonFinite: true))),
            new WriteOnly<CustomFields>(PayloadWriter.WriteCustomFields),
        },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { ApplyJsonNetAttributes } },
    };

    public static byte[] Serialize(object data) => JsonSerializer.SerializeToUtf8Bytes(data, data.GetType(), Options);

    /// <summary>A property that a service hides from Json.NET must not reach its customers.</summary>
    private static void ApplyJsonNetAttributes(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.ToList())
        {
            var attributes = property.AttributeProvider?.GetCustomAttributes(inherit: true) ?? [];
            if (attributes.OfType<Newtonsoft.Json.JsonIgnoreAttribute>().Any())
            {
                type.Properties.Remove(property);
            }
            else if (attributes.OfType<Newtonsoft.Json.JsonPropertyAttribute>().FirstOrDefault()?.PropertyName is { } name)
            {
                property.Name = name;
            }
        }
    }

    /// <summary>Converts <typeparamref name="T"/> and its subclasses, which would otherwise be written as collections.</summary>
    private sealed class WriteOnly<T>(Action<Utf8JsonWriter, T> write) : JsonConverter<T>
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsAssignableTo(typeof(T));

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("This converter only writes.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => write(writer, value);
    }
}
