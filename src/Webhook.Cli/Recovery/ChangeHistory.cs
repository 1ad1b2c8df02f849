using System.Globalization;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <summary>Puts the restored database, the export and the saved audit log in order.</summary>
/// <remarks>Only audit entries tell the backup's time, because an interrupted recovery has written newer records.</remarks>
internal sealed class ChangeHistory
{
    public static readonly TimeSpan NodeClockTolerance = TimeSpan.FromSeconds(5);

    /// <summary>A recovery's entries that are older than this belong to an earlier incident.</summary>
    public static readonly TimeSpan MaxRecoveryDuration = TimeSpan.FromDays(7);

    private static readonly TimeSpan CliClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>A log that ends earlier may come from a scheduled job, rather than from the first step of the restore.</summary>
    private static readonly TimeSpan MaxAgeOfCurrentLog = TimeSpan.FromMinutes(10);

    private readonly ILookup<string?, AuditChange> _lost;
    private readonly ILookup<string?, AuditChange> _stored;

    /// <summary>When an earlier run first imported this export; null if none has.</summary>
    private readonly DateTimeOffset? _importedAt;

    /// <summary>Both logs are newest first. The database's log reaches back to an entry that precedes both files.</summary>
    public ChangeHistory(
        IReadOnlyList<AuditChange> saved, IReadOnlyList<AuditChange> stored, ImportFile? export, DateTimeOffset now)
    {
        var known = stored.ToHashSet();
        Lost = [.. saved.Reverse().Where(change => !known.Contains(change)).OrderBy(change => change.At)];
        _lost = Lost.ToLookup(change => change.Subscription);
        _stored = stored.Reverse().ToLookup(change => change.Subscription);
        RecoveryStartedAt = stored.LastOrDefault(change => change.IsByRecovery && now - change.At < MaxRecoveryDuration)?.At;
        var backup = stored.Where(change => RecoveryStartedAt is null || change.At < RecoveryStartedAt).ToList();

        HasExport = export is not null;
        ExportedAt = export is { HasNodeTime: false } ? FindExportTime(export) : export?.ExportedAt;
        IsExportAfterBackup = Lost.Any(IsExportEntry) && !backup.Exists(IsExportEntry);
        var hasNodeTime = export?.HasNodeTime == true || saved.Concat(backup).Any(IsExportEntry);
        Tolerance = hasNodeTime ? NodeClockTolerance : CliClockTolerance;
        IsExportOlderThanLog = backup.LastOrDefault()?.At > ExportedAt + Tolerance;
        var imports = stored.Where(change => change.Change == AuditNames.Import && change.At > export?.ExportedAt)
            .Select(change => new { change.At, ExportedAt = DateTimeOffset.Parse(change.Detail!, CultureInfo.InvariantCulture) })
            .ToList();
        NewerImport = imports.Find(import => import.ExportedAt > export?.ExportedAt)?.ExportedAt;
        _importedAt = imports.FindLast(import => import.ExportedAt == export?.ExportedAt)?.At;

        // An entry in common proves that the saved log reaches back to the backup.
        DateTimeOffset? logEnd = Lost.Count < saved.Count ? saved.Max(change => change.At) : null;
        KnownUntil = new[] { backup.FirstOrDefault()?.At, ExportedAt, logEnd }.Max();
        // Audit entries have whole milliseconds.
        IsComplete = logEnd?.AddMilliseconds(1) > KnownUntil;
        IsCurrent = IsComplete && now - KnownUntil < MaxAgeOfCurrentLog;
    }

    /// <summary>The saved entries that the database lacks, oldest first: the changes since the backup.</summary>
    public IReadOnlyList<AuditChange> Lost { get; }

    /// <summary>Whether the saved log reaches back to the backup, and ends before neither the backup nor the export.</summary>
    public bool IsComplete { get; }

    /// <summary>Whether the saved log is complete, and was saved just now.</summary>
    public bool IsCurrent { get; }

    /// <summary>Changes after this time are unknown. Null if no source has a time.</summary>
    public DateTimeOffset? KnownUntil { get; }

    /// <summary>When the first run began. Later entries by anyone else are the operator's corrections.</summary>
    public DateTimeOffset? RecoveryStartedAt { get; }

    public bool HasExport { get; }

    /// <summary>Null without an export, or if nothing tells its time.</summary>
    public DateTimeOffset? ExportedAt { get; }

    /// <summary>How far the export's clock may differ from that of an audit entry.</summary>
    public TimeSpan Tolerance { get; }

    /// <summary>Whether the backup lacks the export's own entry, which proves their order without a clock.</summary>
    public bool IsExportAfterBackup { get; }

    /// <summary>Whether the database's entries for changes after the export may have expired.</summary>
    public bool IsExportOlderThanLog { get; }

    /// <summary>The time of a newer export that an earlier run has imported; null if there is none.</summary>
    public DateTimeOffset? NewerImport { get; }

    /// <summary>A subscription's entries in the database, oldest first, including those of recoveries.</summary>
    public IEnumerable<AuditChange> FindStored(string id) => _stored[id];

    /// <summary>A subscription's lost changes that the operator has not replaced with a correction, oldest first.</summary>
    public List<AuditChange> FindLost(string id) =>
        [.. _lost[id].Where(lost => !_stored[id].Any(stored => !stored.IsByRecovery && stored.Replaces(lost)))];

    /// <summary>The ids that the database has discarded since a lost change, as in an earlier run of the recovery.</summary>
    /// <remarks>An id without a number belongs to a request that timed out, so the database may never have had it.</remarks>
    public HashSet<string> FindDiscardedAgain(AuditChange lost) =>
    [
        .. _stored[lost.Subscription].Where(stored => stored.At > lost.At && stored.Discarded is not null)
            .SelectMany(stored => DiscardedEvents.ParseIds(stored.Discarded!).Events)
            .Where(e => e.Number > 0).Select(e => e.EventId),
    ];

    /// <summary>Whether the address of a lost opt-out was verified afterwards, before anyone changed it.</summary>
    public bool IsOverridden(AuditChange optOut) => _lost[optOut.Subscription].SkipWhile(change => change != optOut)
        .TakeWhile(change => !change.Fields.Contains("contact_email"))
        .Any(change => change.Change == AuditNames.VerifyContact);

    /// <summary>Whether the operator made the change during the recovery, to settings that may lack the export's.</summary>
    public bool IsCorrectionBeforeImport(AuditChange change) =>
        change.At > RecoveryStartedAt && (_importedAt is null || change.At < _importedAt);

    private bool IsExportEntry(AuditChange change) =>
        change.Change == AuditNames.ExportSecrets && (change.At - ExportedAt)?.Duration() <= NodeClockTolerance;

    // old data: 0.9
    /// <summary>Limits the CLI's time to that of the latest audited export that is large enough.</summary>
    /// <remarks>A smaller export has failed, and the operator has fallen back on an earlier file.</remarks>
    private DateTimeOffset? FindExportTime(ImportFile export)
    {
        var count = 0;
        foreach (var entry in Lost.Where(change => change.Change == AuditNames.ExportSecrets).Reverse())
        {
            var page = ExportPageDetail.Parse(entry.Detail);
            count += page.Subscriptions;
            if (page.After.Length > 0)
            {
                continue;
            }

            if (count >= export.Rows.Count)
            {
                return new[] { export.ExportedAt, entry.At }.Min();
            }

            count = 0;
        }

        return export.ExportedAt;
    }
}
