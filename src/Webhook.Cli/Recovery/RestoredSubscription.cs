using System.Text.Json.Nodes;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <summary>Decrypts one of an export's secrets. Returns null if that is impossible.</summary>
internal delegate Secret? SecretReader(string id, string field, string encrypted);

/// <summary>A subscription in the restored database.</summary>
/// <param name="Fields">The subscription, as an export with secrets has it.</param>
/// <param name="ChangedAt">The journal's latest creation, cancellation or change of settings; null if it has expired.</param>
internal sealed record RestoredSubscription(JsonObject Fields, DateTimeOffset? ChangedAt = null)
{
    public string Id => $"{Fields["id"]}";

    public bool Paused => (bool)Fields["paused"]!;

    public bool CustomerPaused => (bool?)Fields[ImportRow.CustomerPausedField] == true;

    public bool Cancelled => (bool)Fields["cancelled"]!;

    /// <summary>Empty for a cancelled subscription, whose secrets cannot be entered again.</summary>
    public IEnumerable<string> UnreadableSecrets =>
        Cancelled ? [] : Secrets.Where(secret => secret.Value is null).Select(secret => secret.Key);

    private JsonObject Secrets => Fields[ImportSecrets.Field]!.AsObject();

    /// <summary>Names the fields that an import of the row would change, except for the pauses.</summary>
    public List<string> FindDifferences(JsonObject row, SecretReader read)
    {
        if (Cancelled)
        {
            return Differs("cancelled") ? ["cancelled"] : [];
        }

        var secrets = ImportSecrets.From(row)
            .Where(secret => Read(secret.Key, secret.Value) != Read(secret.Key, Secrets[secret.Key]))
            .Select(secret => secret.Key.Split('.')[0]).ToList();
        var settings = SettingsTable.All.Where(setting =>
            Differs(setting.ExportName) || secrets.Contains(setting.Name) || (setting.IsSecret && row[setting.Name] is not null));
        var selection = new ImportSelection(new ImportRow(Line: 0, row) { IsRecovery = true }, Fields);
        List<string> names = [.. settings.Select(setting => setting.Name).Except(SelectionFields.Names), .. selection.Changed];
        return Differs("cancelled") ? ["cancelled", .. names] : names;

        bool Differs(string field) => IsImported(field) && !JsonNode.DeepEquals(row[field], Fields[field]);

        bool IsImported(string field) => field == CustomerRules.CustomerField ? row[field] is not null : row.ContainsKey(field);

        Secret? Read(string field, JsonNode? value) => value is null ? null : read(Id, field, $"{value}");
    }
}
