using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>
/// Identifies a subscription's state at the time of an export, so that an import can tell who has changed what since. Exported
/// files outlive releases, so the hashes must never change for the same values.
/// </summary>
/// <param name="Fields">A hash of the exported row, which the CLI can compute again to detect an edit.</param>
/// <param name="Secrets">A keyed hash of the secrets, which only nodes can compute.</param>
internal sealed partial record ExportFingerprint(string Fields, string Secrets)
{
    public const string Field = "fingerprint";

    private const int HashBytes = 8;

    /// <summary>Stands for the hash of a subscription without secrets, and of secrets for which no key was available.</summary>
    public static readonly string NoHash = new('0', 2 * HashBytes);

    [GeneratedRegex(@"^fp-([0-9a-f]{16})-([0-9a-f]{16})\z")]
    private static partial Regex Format { get; }

    public static ExportFingerprint? Parse(string? text) =>
        Format.Match(text ?? "") is { Success: true } match ? new(match.Groups[1].Value, match.Groups[2].Value) : null;

    /// <summary>Hashes every field that is set. A new setting is thus covered, but changes no hash until it is used.</summary>
    public static string HashFields(JsonObject row)
    {
        // An export's ciphertexts differ each time.
        var text = Describe(row.Where(field => field.Key is not (Field or "encrypted_secrets")));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashBytes);
    }

    /// <summary>Without the key, nobody can test guesses. The id hides that two subscriptions share a secret.</summary>
    public static string HashSecrets(byte[] key, string id, IEnumerable<string> secrets)
    {
        var text = $"{Field}:{Delimit(id)}{string.Concat(secrets.Select(Delimit))}";
        return Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)), 0, HashBytes);
    }

    /// <summary>The prefix keeps spreadsheets from reading the text as a number or a date.</summary>
    public override string ToString() => $"fp-{Fields}-{Secrets}";

    private static string Describe(IEnumerable<KeyValuePair<string, JsonNode?>> fields) =>
        $"{{{Sort(fields.Where(field => IsSet(field.Value)).Select(field => Delimit(field.Key) + Describe(field.Value)))}}}";

    /// <summary>Leaves out what CSV and spreadsheets do not keep: types, order, line ends and surrounding spaces.</summary>
    private static string Describe(JsonNode? value) => value switch
    {
        JsonObject fields => Describe(fields.AsEnumerable()),
        JsonArray items => $"[{Sort(items.Select(Describe))}]",
        _ => Delimit(InvisibleCharacters.Trim($"{value}").ReplaceLineEndings("\n")),
    };

    private static bool IsSet(JsonNode? value) =>
        value is not (null or JsonArray { Count: 0 }) && value.GetValueKind() != JsonValueKind.False;

    private static string Sort(IEnumerable<string> parts) => string.Concat(parts.Order(StringComparer.Ordinal));

    private static string Delimit(string text) => $"{text.Length}:{text}";
}
