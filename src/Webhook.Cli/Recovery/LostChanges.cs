using System.Globalization;
using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Messages;

namespace Webhook.Cli.Recovery;

/// <summary>An audit log entry, as the API returns it.</summary>
internal sealed record AuditChange(
    DateTimeOffset At, string By, string Change, string? Subscription, string? Detail, string? Discarded)
{
    public const string Cancel = "cancel";
    public const string ChangeSettings = "change of settings";
    public const string Create = "create";
    public const string EraseLearner = "erase a learner";
    public const string ExportSecrets = "export with secrets";
    public const string Pause = "pause";
    public const string Remove = "remove";
    public const string Resume = "resume";
    public const string RevokeLinks = "revoke links";
    public const string RotateSecret = "new signing secret";

    /// <summary>Subscription ids are validated, because they end up in paths and in SQL.</summary>
    /// <exception cref="JsonException">An entry is malformed.</exception>
    public static List<AuditChange> FromPage(JsonElement page) =>
    [
        .. page.GetProperty("changes").EnumerateArray().Select(entry =>
            entry.Deserialize<AuditChange>(ImportCommand.Json) is { Change: not null, At.Ticks: > 0 } change
            && (change.Subscription is null || Ids.CheckAnySubscriptionId(change.Subscription) is null)
                ? change
                : throw new JsonException()),
    ];
}

/// <summary>The entries of a saved audit log that the restored database lacks: the changes since the backup.</summary>
/// <remarks>The backup's time is not needed, and could not be found once an interrupted recovery has written records.</remarks>
internal sealed class LostChanges
{
    /// <summary>How far the clocks of the CLI and the nodes may differ.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    private readonly ILookup<string?, AuditChange> _bySubscription;

    /// <param name="saved">The saved log, newest first.</param>
    /// <param name="restored">The restored database's entries, at least from the time of the oldest saved entry.</param>
    /// <param name="export">The export to import, if any.</param>
    public LostChanges(IReadOnlyList<AuditChange> saved, IEnumerable<AuditChange> restored, ImportFile? export)
    {
        var known = restored.ToHashSet();
        All = [.. saved.Reverse().Where(change => !known.Contains(change)).OrderBy(change => change.At)];
        IsComplete = All.Count < saved.Count;
        _bySubscription = All.ToLookup(change => change.Subscription);
        ExportedAt = export is null ? DateTimeOffset.MinValue : FindExportTime(export);
        IsExportOlderThanBackup = saved.Any(change =>
            known.Contains(change) && change.At - export?.ExportedAt > ClockTolerance
            && change.Change is AuditChange.Create or AuditChange.ChangeSettings or AuditChange.RotateSecret
                or AuditChange.Cancel or AuditChange.Remove or AuditChange.Pause);
    }

    /// <summary>Whether the import would undo a change that the backup has.</summary>
    public bool IsExportOlderThanBackup { get; }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<AuditChange> All { get; }

    /// <summary>Whether the saved log provably reaches back to the backup, because both have an entry in common.</summary>
    public bool IsComplete { get; }

    /// <summary>Changes after this time are not in the export. The maximum value if nothing tells the time.</summary>
    public DateTimeOffset ExportedAt { get; }

    public IEnumerable<string> SubscriptionIds => _bySubscription.Select(group => group.Key).OfType<string>();

    /// <summary>A subscription's changes of the given kinds, oldest first.</summary>
    public List<AuditChange> Find(string id, params string[] kinds) =>
        [.. _bySubscription[id].Where(change => kinds.Contains(change.Change))];

    /// <summary>
    /// An export cannot be later than the latest audited export that is large enough, whatever the CLI's clock said. A smaller
    /// one has failed, and the operator has fallen back on an earlier file.
    /// </summary>
    private DateTimeOffset FindExportTime(ImportFile export)
    {
        var count = 0;
        foreach (var page in All.Where(change => change.Change == AuditChange.ExportSecrets).Reverse())
        {
            // The detail is "subscriptions: 100" for the first page, and "subscriptions: 100, after ID" for the others.
            var words = (page.Detail ?? "").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);
            count += int.TryParse(words.ElementAtOrDefault(1), CultureInfo.InvariantCulture, out var size) ? size : 0;
            if (words.Length > 2)
            {
                continue;
            }

            if (count >= export.Rows.Count)
            {
                return export.ExportedAt < page.At ? export.ExportedAt.Value : page.At;
            }

            count = 0;
        }

        // Only exports with secrets are audited. One that has no entry may be older than the backup.
        return export.ExportedAt ?? (RecoveryInput.HasSecrets(export) ? DateTimeOffset.MinValue : DateTimeOffset.MaxValue);
    }
}
