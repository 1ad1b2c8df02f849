using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Formats the values of API responses, with control characters escaped.</summary>
internal static class JsonText
{
    /// <summary>The relaxed encoder still escapes control characters, which a terminal would interpret.</summary>
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        MaxDepth = SettingsRules.MaxTransformedDepth,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Indent(JsonElement value) => JsonSerializer.Serialize(value, Indented);

    public static List<(string Name, string Value)> FieldsOf(JsonElement response, params string[] except) =>
    [
        .. response.EnumerateObject().Where(field => !except.Contains(field.Name))
            .Select(field => (field.Name, FormatValue(field.Name, field.Value))),
    ];

    /// <summary>Formats a field's value. Timestamps are shown both in UTC and relative to now.</summary>
    public static string FormatValue(string name, JsonElement value) =>
        ParseTimestamp(name, value) is { } time ? $"{Utc(time)} ({TimeText.Format(time, DateTimeOffset.UtcNow)})" : Text(value);

    /// <summary>
    /// Formats a field for a table. On a terminal, timestamps are only relative, to save space. The cell is empty if the field is
    /// omitted.
    /// </summary>
    public static string Cell(JsonElement row, string name)
    {
        if (!row.TryGetProperty(name, out var value))
        {
            return "";
        }

        return !TextLayout.IsRedirected && ParseTimestamp(name, value) is { } time
            ? TimeText.Format(time, DateTimeOffset.UtcNow)
            : FormatValue(name, value);
    }

    /// <summary>Formats a field of the object <paramref name="parent"/>. The cell is empty if there is no such object.</summary>
    public static string NestedCell(JsonElement row, string parent, string name) =>
        row.TryGetProperty(parent, out var value) && value.ValueKind == JsonValueKind.Object ? Cell(value, name) : "";

    public static string Utc(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>
    /// Parses a timestamp field. Such fields are recognized by name, because an event id may look like a timestamp.
    /// </summary>
    public static DateTimeOffset? ParseTimestamp(string name, JsonElement value) =>
        name.Split('_')[^1] is "at" or "since" or "until" or "to"
        && value.ValueKind == JsonValueKind.String
        && value.TryGetDateTimeOffset(out var time)
            ? time
            : null;

    public static string Text(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => "",
        JsonValueKind.String => TerminalText.Escape(value.GetString()!),
        JsonValueKind.Array => string.Join(", ", value.EnumerateArray().Select(Text)),
        _ => TerminalText.Escape(value.GetRawText()),
    };
}
