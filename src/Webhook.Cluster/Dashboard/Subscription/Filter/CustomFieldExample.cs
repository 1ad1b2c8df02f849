using System.Text.Encodings.Web;
using System.Text.Json;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>A custom field and its values, most common first, both as a JMESPath condition spells them.</summary>
public sealed record CustomFieldExample(string Path, IReadOnlyList<string> Values)
{
    internal static List<CustomFieldExample> From(IEnumerable<ReadOnlyMemory<byte>> payloads) =>
    [
        .. payloads.SelectMany(FieldsOf).GroupBy(field => field.Name, field => LiteralOf(field.Value))
            .OrderBy(field => field.Key, StringComparer.OrdinalIgnoreCase)
            .Select(field => new CustomFieldExample(
                $"user.custom_fields.{IdentifierOf(field.Key)}",
                [.. field.CountBy(value => value).OrderByDescending(count => count.Value).Select(count => count.Key)])),
    ];

    private static IEnumerable<JsonProperty> FieldsOf(ReadOnlyMemory<byte> payload) =>
        JsonElement.Parse(payload.Span).TryGetProperty("user", out var user)
        && user.TryGetProperty("custom_fields", out var fields) && fields.ValueKind == JsonValueKind.Object
            ? fields.EnumerateObject()
            : Enumerable.Empty<JsonProperty>();

    private static string IdentifierOf(string name) =>
        name is [not (>= '0' and <= '9'), ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? name
            : $"\"{JsonEncodedText.Encode(name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    private static string LiteralOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String && !value.GetString()!.Any(c => c is '\'' or '\\' || char.IsControl(c))
            ? $"'{value.GetString()}'"
            : $"`{value.GetRawText().Replace("`", "\\u0060", StringComparison.Ordinal)}`";
}
