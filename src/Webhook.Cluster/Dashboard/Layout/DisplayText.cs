using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Layout;

/// <summary>Formats numbers and JSON for display.</summary>
internal static class DisplayText
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        MaxDepth = SettingsRules.MaxTransformedDepth,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Formats JSON with indentation.</summary>
    public static string Format(JsonElement json) => JsonSerializer.Serialize(json, Indented);

    /// <summary>Formats a number with thousands separators: <c>12,345</c>.</summary>
    public static string Format(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    public static string Format(long number, string noun, string? plural = null) => CountText.Count(number, noun, plural);

    /// <summary>Identifies a subscription for staff, who also need its id: <c>HR system (acme.1)</c>.</summary>
    public static string NameWithId(string? name, string id) => name is null ? id : $"{name} ({id})";
}
