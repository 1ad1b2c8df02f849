using System.Text.Json;
using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>
/// A header value or signing secret. It is plaintext only on entry (the API) and on use (delivery), and encrypted everywhere in
/// between. It is never printed, and plaintext is never serialized.
/// </summary>
/// <param name="Value">The plaintext or the ciphertext.</param>
[JsonConverter(typeof(SecretConverter))]
public sealed record Secret(string Value)
{
    /// <summary>Whether <see cref="Value"/> is encrypted. Encrypting the same text twice gives different ciphertexts.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Keeps the value out of logs and error messages.</summary>
    public override string ToString() => "[secret]";
}

/// <summary>
/// Serializes a secret as <c>{"sealed":…}</c>. Throws for plaintext, so a caller that forgets to encrypt cannot leak it.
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
            ? new Secret(text.GetString()!) { IsEncrypted = true }
            : throw new JsonException("Expected an encrypted secret.");
    }

    public override void Write(Utf8JsonWriter writer, Secret value, JsonSerializerOptions options)
    {
        if (!value.IsEncrypted)
        {
            throw new InvalidOperationException("A secret must be encrypted before it is serialized.");
        }

        writer.WriteStartObject();
        writer.WriteString(Sealed, value.Value);
        writer.WriteEndObject();
    }
}
