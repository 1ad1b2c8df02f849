using System.Text.Json.Nodes;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <summary>What a recovery does with one subscription.</summary>
/// <param name="Row">The row to import; null to keep the database's settings.</param>
/// <param name="Reasons">Why the subscription must not deliver until an operator has checked it.</param>
/// <param name="ShouldBeActive">Whether to list the subscription if it cannot be paused, being missing or cancelled.</param>
/// <param name="IsRowOutdated">Whether the exported row is skipped because the database has a later change.</param>
/// <param name="RevokesLinks">Whether the portal links may belong to a former owner.</param>
/// <param name="MayHaveNewSecrets">Whether the database's secrets cannot replace those that the export has lost.</param>
internal sealed record RestoreDecision(
    JsonObject? Row, IReadOnlyList<PauseReason> Reasons, bool ShouldBeActive, bool IsRowOutdated, bool RevokesLinks,
    bool MayHaveNewSecrets)
{
    /// <summary>Whether to begin or end the customer's pause after the import; null to do neither.</summary>
    public bool? CustomerPaused { get; init; }

    /// <summary>The further reasons that planning the import has found.</summary>
    public IEnumerable<PauseReason> FindReasons(ImportPlan plan)
    {
        // If the encryption key was rotated after the backup, all exported secrets are lost, but most are still in the backup.
        if (plan.MissingSecrets.Count > 0 && MayHaveNewSecrets)
        {
            yield return PauseReason.MissingSecrets(plan.MissingSecrets);
        }

        if (plan.RemovedCredentials.Count > 0)
        {
            yield return PauseReason.ForFields(
                "The export has a new host without credentials, so the old host's were removed", plan.RemovedCredentials);
        }

        // A contact has no effect on deliveries, so its warning is enough.
        if (plan.Skipped.Except(["contact_email"]).ToList() is [_, ..] skipped)
        {
            yield return PauseReason.ForFields("These settings are no longer valid, so replace them", skipped);
        }

        if (plan.MissingEntries.Count > 0)
        {
            yield return PauseReason.MissingEntries(plan.MissingEntries);
        }
    }
}

/// <summary>A pause alone does not make a wrong owner or filter harmless, so the operator checks them before the start.</summary>
internal sealed record PauseReason(string Text, bool DoubtsOwner = false, bool DoubtsFilter = false)
{
    public static PauseReason NewOwner(string evidence) => new($"The id may have a new owner: {evidence}.", DoubtsOwner: true);

    public static PauseReason ResentDiscards(bool isPausedInExport) => new(
        "Outboxes will resend discarded events, so keep it paused until you have discarded them again, as described below."
            + (isPausedInExport ? " The export has it paused too, which may be deliberate." : ""));

    public static PauseReason OmittedIds(string change) => new(
        $"The audit entry \"{change}\" omits event ids, so discard those events again, once the outboxes have resent them.");

    public static PauseReason MissingSecrets(IEnumerable<string> names) => ForFields("Enter these secrets again", [.. names]);

    public static PauseReason MissingEntries(IReadOnlyList<string> types) => new(
        $"The export has no expressions for these selected types, so check them: {EventTypeList.Describe(types)}.",
        DoubtsFilter: true);

    public static PauseReason ForFields(string problem, IReadOnlyList<string> fields) =>
        new($"{problem}: {string.Join(", ", fields)}.", DoubtsFilter: fields.Any(SelectsEvents));

    /// <summary>Whether a setting decides which events a subscription takes, even while it is paused.</summary>
    public static bool SelectsEvents(string field) =>
        field is TypeExpressions.FilterField or TypeExpressions.Field or EventTypeList.Field
        || (SelectionFields.IsExpression(field) && field.EndsWith($".{TypeExpressions.FilterField}", StringComparison.Ordinal));
}
