using System.Text.Json.Nodes;
using Webhook.Domain;

namespace Webhook.Cli.Transfer;

/// <summary>Whether each of the two pauses holds, or should hold. In a row, null leaves that pause as it is.</summary>
internal readonly record struct ImportPauses(bool? Operator, bool? Customer)
{
    /// <summary>Reads a subscription as the API returns it, which is null if it does not exist.</summary>
    public static ImportPauses From(JsonObject? subscription)
    {
        if (subscription?["paused_by"] is not JsonArray list)
        {
            // compat: 0.22. An older node reports only the phase.
            return new ImportPauses((string?)subscription?["phase"] == nameof(Phase.Paused), Customer: false);
        }

        var owners = list.GetValues<string>().ToList();
        return new ImportPauses(owners.Contains("operator"), owners.Contains("customer"));
    }

    public bool EndsAnyOf(ImportPauses stored) =>
        (stored.Operator == true && Operator == false) || (stored.Customer == true && Customer == false);

    public ImportPauses WithoutEnds() => new(Operator == true ? true : null, Customer == true ? true : null);
}
