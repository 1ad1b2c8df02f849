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
    private readonly ILookup<string?, AuditChange> _bySubscription;

    /// <param name="saved">The saved log, newest first.</param>
    /// <param name="restored">The restored database's entries, at least from the time of the oldest saved entry.</param>
    public LostChanges(IReadOnlyList<AuditChange> saved, IEnumerable<AuditChange> restored)
    {
        var known = restored.ToHashSet();
        All = [.. saved.Reverse().Where(change => !known.Contains(change)).OrderBy(change => change.At)];
        IsComplete = All.Count < saved.Count;
        _bySubscription = All.ToLookup(change => change.Subscription);
        // Each page of an export has an entry, and all but the first name their cursor.
        ExportedAt = All.LastOrDefault(change =>
            change.Change == AuditChange.ExportSecrets && change.Detail?.Contains("after", StringComparison.Ordinal) != true)?.At;
    }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<AuditChange> All { get; }

    /// <summary>Whether the saved log provably reaches back to the backup, because both have an entry in common.</summary>
    public bool IsComplete { get; }

    /// <summary>When the latest export with secrets began; null if there was none since the backup.</summary>
    public DateTimeOffset? ExportedAt { get; }

    public IEnumerable<string> SubscriptionIds => _bySubscription.Select(group => group.Key).OfType<string>();

    /// <summary>A subscription's changes of the given kinds, oldest first.</summary>
    public List<AuditChange> Find(string id, params string[] kinds) =>
        [.. _bySubscription[id].Where(change => kinds.Contains(change.Change))];
}
