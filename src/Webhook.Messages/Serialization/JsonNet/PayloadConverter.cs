using Newtonsoft.Json;

namespace Webhook.Messages.Serialization;

/// <summary>Stores a payload in base64, as System.Text.Json does. Json.NET would store only its length.</summary>
internal sealed class PayloadConverter : JsonConverter
{
    public override bool CanConvert(Type objectType) => objectType == typeof(ReadOnlyMemory<byte>);

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) =>
        writer.WriteValue(Convert.ToBase64String(((ReadOnlyMemory<byte>)value!).Span));

    public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
    {
        // old data: 0.12
        // Only the length was stored. An empty payload is rejected when it is sent, while an exception would stop a recovery.
        if (reader.TokenType == JsonToken.StartObject)
        {
            reader.Skip();
            return ReadOnlyMemory<byte>.Empty;
        }

        return new ReadOnlyMemory<byte>(serializer.Deserialize<byte[]>(reader));
    }
}
