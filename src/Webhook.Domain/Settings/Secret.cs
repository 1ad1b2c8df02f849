using System.Text.Json;
using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>
/// A header value or signing secret: in clear where it comes in (API) and where it is sent (Delivery), sealed everywhere
/// between. It never prints itself, and in clear it is never written.
/// </summary>
/// <param name="Value">The text itself, or the sealed form of it.</param>
[JsonConverter(typeof(SecretConverter))]
public sealed record Secret(string Value)
{
    /// <summary>Whether <see cref="Value"/> is encrypted. Two sealed forms of one text differ.</summary>
    public bool IsSealed { get; init; }

    /// <summary>Stands for the value wherever an object is printed.</summary>
    public override string ToString() => "[secret]";
}

/// <summary>
/// How a secret stands in records and messages: sealed, as <c>{"sealed":…}</c>. Nothing writes one in clear, whatever the caller
/// forgot.
/// </summary>
internal sealed class SecretConverter : JsonConverter<Secret>
{
    private const string Sealed = "sealed";

    public override Secret Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using var json = JsonDocument.ParseValue(ref reader);
        return
            json.RootElement.ValueKind == JsonValueKind.Object
            && json.RootElement.TryGetProperty(Sealed, out var text)
            && text.ValueKind == JsonValueKind.String
            ? new Secret(text.GetString()!) { IsSealed = true }
            : throw new JsonException("A secret is not sealed.");
    }

    public override void Write(Utf8JsonWriter writer, Secret value, JsonSerializerOptions options)
    {
        if (!value.IsSealed)
        {
            throw new InvalidOperationException("A secret in clear is never written; seal it first.");
        }

        writer.WriteStartObject();
        writer.WriteString(Sealed, value.Value);
        writer.WriteEndObject();
    }
}
