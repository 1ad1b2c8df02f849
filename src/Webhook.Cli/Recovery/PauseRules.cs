using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli.Transfer;
using static Webhook.Cli.Recovery.AuditChange;

namespace Webhook.Cli.Recovery;

/// <summary>A subscription in the restored database.</summary>
internal sealed record RestoredSubscription(string Id, string CallbackUrl, bool Paused, bool Cancelled);

/// <summary>Decides why a subscription must not deliver until an operator has looked at it.</summary>
/// <remarks>
/// A recovery stores no progress, so a repeated run cannot tell its own pauses from the backup's. It therefore ends a pause only
/// if the audit log shows that an operator did.
/// </remarks>
/// <param name="id">The subscription id.</param>
/// <param name="restored">Null if the database does not have the subscription.</param>
/// <param name="row">The exported fields. Null if there is no export, or if it does not have the subscription.</param>
/// <param name="lost">The changes since the backup.</param>
internal sealed class PauseRules(string id, RestoredSubscription? restored, JsonNode? row, LostChanges lost)
{
    public const string NewOwner = "may have a new owner";

    private static readonly string[] SecretFields =
        ["authorization", "secret", "headers", "oauth", "client_certificate", "client_key", ImportSecrets.Field];

    public bool ShouldBeActive => lost.Find(id, Create, Cancel, Remove) is [.., var latest]
        ? latest.Change == Create
        : IsExported("cancelled", JsonValueKind.False);

    public bool IsCancelledInExport => IsExported("cancelled", JsonValueKind.True);

    private bool IsPaused => row is null ? restored?.Paused == true : IsExported("paused", JsonValueKind.True);

    private bool HasNewSecrets =>
        lost.Find(id, Create, RotateSecret).Count > 0
        || lost.Find(id, ChangeSettings).Exists(change => change.Detail?.Split(", ").Intersect(SecretFields).Any() != false);

    /// <summary>Why the id may now belong to another customer; null if it cannot.</summary>
    public string? FindNewOwner()
    {
        const string Doubt = $"The id {NewOwner}";
        var history = lost.Find(id, Create, Cancel, Remove);
        var sinceCancellation = restored?.Cancelled == true ? history : history.SkipWhile(change => change.Change == Create);
        if (sinceCancellation.LastOrDefault(change => change.Change == Create) is { } created)
        {
            var time = created.At.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
            return $"{Doubt}: it was cancelled, and created again at {time} UTC.";
        }

        if (restored?.Cancelled == true)
        {
            return IsExported("cancelled", JsonValueKind.False) ? $"{Doubt}: it was cancelled, and created again." : null;
        }

        var hasNewUrl = restored is not null && row?["callback_url"] is { } url && $"{url}" != restored.CallbackUrl;
        var isExplained = lost.IsComplete && lost.Find(id, ChangeSettings).Count > 0;
        return hasNewUrl && !isExplained ? $"{Doubt}: its URL has changed, and no audit log shows who changed it." : null;
    }

    /// <summary>The reasons that are known before the import.</summary>
    public List<string> FindReasons(bool hasExport)
    {
        string?[] found = [FindNewOwner(), FindUnexportedChanges(hasExport), FindUnexportedSecrets()];
        List<string> reasons = [.. found.OfType<string>()];
        var wasResumed = lost.IsComplete && lost.Find(id, Resume).Count > 0 && lost.Find(id, Create).Count == 0;
        if (reasons.Count == 0 && restored?.Paused == true && IsExported("paused", JsonValueKind.False) && !wasResumed)
        {
            reasons.Add(
                "It is paused in the database, but not in the export. An earlier run may have paused it because the id "
                    + $"{NewOwner}.");
        }

        return reasons;
    }

    /// <summary>The reasons that the import has found.</summary>
    public List<string> FindReasons(ImportPlan plan)
    {
        List<string> reasons = [];
        // If the encryption key was rotated after the backup, all exported secrets are lost, but most are still in the backup.
        if (plan.MissingSecrets.Count > 0 && (!lost.IsComplete || HasNewSecrets))
        {
            reasons.Add($"Enter these secrets again: {string.Join(", ", plan.MissingSecrets)}.");
        }

        if (plan.Skipped.Count > 0)
        {
            reasons.Add($"These settings are no longer valid, so replace them: {string.Join(", ", plan.Skipped)}.");
        }

        return reasons;
    }

    private string? FindUnexportedChanges(bool hasExport)
    {
        var since = row is null || IsUndatedExportOutdated() ? DateTimeOffset.MinValue : lost.ExportedAt;
        var changes = lost.Find(id, Create, ChangeSettings, RotateSecret, Cancel, Remove, Pause, Resume)
            // Retry now is audited as a resume too, and changes nothing unless the subscription is paused.
            .Where(change => change.At > since && (change.Change != Resume || IsPaused))
            .Select(change => change is { Change: ChangeSettings, Detail: { } fields } ? $"change of {fields}" : change.Change)
            .Distinct().ToList();
        if (changes.Count > 0)
        {
            return $"These changes may be missing, so check them: {string.Join("; ", changes)}.";
        }

        return hasExport && row is null && !lost.IsComplete ? "It is missing from the export, so check its settings." : null;
    }

    /// <summary>An undated export counts as current, unless it lacks an audited cancellation or new URL.</summary>
    private bool IsUndatedExportOutdated()
    {
        var lacksCancellation = IsExported("cancelled", JsonValueKind.False) && !ShouldBeActive;
        var lacksUrl = $"{row?["callback_url"]}" == restored?.CallbackUrl
            && lost.Find(id, ChangeSettings).Exists(change => change.Detail?.Split(", ").Contains("callback_url") == true);
        return lost.ExportedAt == DateTimeOffset.MaxValue && (lacksCancellation || lacksUrl);
    }

    /// <summary>The import finds the secrets that a subscription lacks, but not those that were replaced.</summary>
    private string? FindUnexportedSecrets() =>
        restored is not null && row is not null && row[ImportSecrets.Field] is null && HasNewSecrets
            ? "Its secrets may have changed, and the export has none, so enter them again."
            : null;

    private bool IsExported(string flag, JsonValueKind value) => row?[flag]?.GetValueKind() == value;
}
