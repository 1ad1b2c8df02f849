using Newtonsoft.Json;
using Newtonsoft.Json.Linq;

namespace Webhook.Messages.Serialization;

/// <summary>Lets Json.NET read the abstract <see cref="Receipt"/>, with or without type names.</summary>
internal class ReceiptConverter : JsonConverter<Receipt>
{
    public override bool CanWrite => false;

    public override Receipt? ReadJson(
        JsonReader reader, Type objectType, Receipt? existingValue, bool hasExistingValue, JsonSerializer serializer)
    {
        if (reader.TokenType == JsonToken.Null)
        {
            return null;
        }

        // An event id can look like a date.
        var dateHandling = reader.DateParseHandling;
        reader.DateParseHandling = DateParseHandling.None;
        var json = JObject.Load(reader);
        reader.DateParseHandling = dateHandling;

        var type = (string?)json.GetValue(nameof(Receipt.Kind), StringComparison.OrdinalIgnoreCase) switch
        {
            nameof(Accepted) => typeof(Accepted),
            nameof(Duplicate) => typeof(Duplicate),
            nameof(Rejected) => typeof(Rejected),
            // Leaves $type and $ref to Json.NET. Every receipt has this interface, which does not lead back to this converter.
            _ => typeof(IEquatable<Receipt>),
        };
        return (Receipt?)json.ToObject(type, serializer);
    }

    public override void WriteJson(JsonWriter writer, Receipt? value, JsonSerializer serializer) =>
        throw new NotSupportedException();

    /// <summary>Restores the default for a concrete receipt, which would inherit the converter.</summary>
    internal sealed class Off : ReceiptConverter
    {
        public override bool CanRead => false;
    }
}
