using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Webhook.Messages.Serialization;

/// <summary>
/// Makes deserialization reject incomplete records, from which System.Text.Json would build partially initialized objects.
/// </summary>
internal static class StrictReading
{
    private static readonly FiniteNumber Finite = new();

    /// <summary>
    /// Returns a strict copy of <paramref name="json"/> for reading. Write with the original, which keeps the source-generated
    /// fast path.
    /// </summary>
    public static JsonTypeInfo<T> Create<T>(JsonTypeInfo<T> json)
    {
        var options = new JsonSerializerOptions(json.Options)
        {
            TypeInfoResolver = json.OriginatingResolver!.WithAddedModifier(MakeStrict),
        };
        return options.GetTypeInfo<T>();
    }

    private static void MakeStrict(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            // Non-nullable properties are required. Properties that were added later are nullable or have a default.
            property.IsRequired |=
                !property.PropertyType.IsValueType
                && property.AssociatedParameter is { IsNullable: false, HasDefaultValue: false };
            property.CustomConverter ??= property.PropertyType == typeof(double) ? Finite : null;
        }
    }

    /// <summary>Rejects numbers such as 1e999, which are read as infinity and could not be serialized again.</summary>
    private sealed class FiniteNumber : JsonConverter<double>
    {
        public override double Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetDouble() is var number && double.IsFinite(number)
                ? number
                : throw new JsonException("A number is out of range.");

        public override void Write(Utf8JsonWriter writer, double value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value);
    }
}
