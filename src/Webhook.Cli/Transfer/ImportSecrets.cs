using System.Text.Json.Nodes;

namespace Webhook.Cli.Transfer;

/// <summary>The <c>encrypted_secrets</c> in a row of an export with secrets.</summary>
internal static class ImportSecrets
{
    public const string Field = "encrypted_secrets";

    /// <summary>The signing secret before a rotation. It is useless without the current secret, and cannot be entered.</summary>
    public const string Previous = "previous_secret";

    private const string HeaderPrefix = "headers.";

    /// <summary>Returns the row's encrypted secrets, except for those that the user has since replaced or removed.</summary>
    public static Dictionary<string, JsonNode?> From(JsonObject row) =>
        (row[Field] as JsonObject ?? []).Where(secret => !IsOverridden(row, secret.Key)).ToDictionary();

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
