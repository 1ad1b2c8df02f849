using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Domain;

namespace Webhook.Cli.Transfer;

/// <summary>The secrets in a row: those that were typed in, and an export's <c>encrypted_secrets</c>.</summary>
internal static class ImportSecrets
{
    public const string Field = "encrypted_secrets";

    /// <summary>The signing secret before a rotation. It is useless without the current secret, and cannot be entered.</summary>
    public const string Previous = "previous_secret";

    private const string HeaderPrefix = "headers.";

    /// <summary>Returns the row's encrypted secrets, except for those that the user has since replaced or removed.</summary>
    public static Dictionary<string, JsonNode?> From(JsonObject row) =>
        (row[Field] as JsonObject ?? []).Where(secret => !IsOverridden(row, secret.Key)).ToDictionary();

    /// <summary>Adds a null for each secret that an exported row shows as not set, so that an import removes it.</summary>
    public static void AddRemovals(JsonObject row)
    {
        foreach (var secret in SettingsTable.StandaloneSecrets.Where(secret => HasFlag(row, secret, JsonValueKind.False)))
        {
            row.TryAdd(secret.Name, null);
        }

        // An import keeps the headers in headers_set.
        if (row["headers_set"] is JsonArray)
        {
            row.TryAdd("headers", null);
        }
    }

    /// <summary>Whether the row removes a secret that it shows as set, which no export does.</summary>
    public static bool RemovesAny(JsonObject row) => SettingsTable.StandaloneSecrets.Any(secret =>
        HasFlag(row, secret, JsonValueKind.True) && row.TryGetPropertyValue(secret.Name, out var value) && value is null);

    /// <summary>Returns a copy of the row that sets no secret, but still removes the same secrets.</summary>
    public static JsonObject Without(JsonObject row)
    {
        var rest = row.DeepClone().AsObject();
        rest.Remove(Field);
        RemoveValues(rest, SettingsTable.All.OfType<SettingField<Secret>>().Select(secret => secret.Name));
        if (rest["oauth"] is JsonObject oauth)
        {
            RemoveValues(oauth, ["client_secret"]);
        }

        if (rest["headers"] is JsonObject headers)
        {
            RemoveValues(headers, headers.Select(header => header.Key));
        }

        return rest;

        static void RemoveValues(JsonObject from, IEnumerable<string> names) =>
            names.Where(name => !string.IsNullOrWhiteSpace(from[name]?.ToString())).ToList().ForEach(name => from.Remove(name));
    }

    private static bool HasFlag(JsonObject row, SettingField secret, JsonValueKind value) =>
        row[secret.ExportName]?.GetValueKind() == value;

    private static bool IsOverridden(JsonObject row, string field) => field switch
    {
        "authorization" => row.ContainsKey(field) || row["oauth"] is JsonObject,
        "secret" or Previous => row.ContainsKey("secret"),
        "oauth.client_secret" => row["oauth"] is not JsonObject oauth || oauth.ContainsKey("client_secret"),
        "client_key" => row.ContainsKey(field) || row["client_certificate"] is null,
        _ when field.StartsWith(HeaderPrefix, StringComparison.Ordinal) =>
            (row["headers"] as JsonObject ?? []).Any(header => IsHeader(field, header.Key))
            || !(row["headers_set"] as JsonArray ?? []).Any(name => IsHeader(field, $"{name}")),
        _ => false,
    };

    private static bool IsHeader(string field, string name) =>
        field.Equals(HeaderPrefix + name, StringComparison.OrdinalIgnoreCase);
}
