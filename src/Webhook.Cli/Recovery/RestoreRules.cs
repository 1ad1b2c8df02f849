using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using static Webhook.Domain.AuditNames;

namespace Webhook.Cli.Recovery;

/// <summary>Decides, without I/O, that a subscription gets its newest known settings, or is paused and listed.</summary>
/// <remarks><paramref name="restored"/> and <paramref name="row"/> are null if their source lacks the id.</remarks>
internal sealed class RestoreRules(
    string id, RestoredSubscription? restored, JsonObject? row, ChangeHistory history, SecretReader read)
{
    private readonly List<AuditChange> _stored = [.. history.FindStored(id)];
    private readonly List<AuditChange> _lost = history.FindLost(id);
    private readonly List<string> _differences = restored is null || row is null ? [] : restored.FindDifferences(row, read);

    private enum Newer
    {
        Export,
        Database,
        Unknown,
    }

    /// <summary>Whether outboxes will resend events that were discarded since the backup.</summary>
    public bool HasResentDiscards { get; init; }

    private bool IsActiveInExport => IsExported("cancelled", JsonValueKind.False);

    private bool IsCancelledInExport => IsExported("cancelled", JsonValueKind.True);

    private bool HasNewSecrets => _lost.Exists(change => change.Fields.Intersect(SettingsTable.Credentials).Any());

    private AuditChange? LastLostStartOrEnd => _lost.FindLast(change => change.StartsOrEnds);

    private Newer PauseOrder => Compare(change => change.Change is Create or Pause or Resume);

    private Newer CustomerPauseOrder => Compare(change => change.Change is Create or CustomerPause or CustomerResume);

    /// <summary>The customer's last pause (true) or resume (false), if only the audit log has it.</summary>
    private bool? LostCustomerPause =>
        _lost.FindLast(change => change.StartsOrEnds || change.Change is CustomerPause or CustomerResume)
            is { StartsOrEnds: false } last && !IsInRow(last)
            ? last.Change == CustomerPause
            : null;

    public RestoreDecision Decide()
    {
        if (restored is { Cancelled: true } && LastLostStartOrEnd?.Change == RemoveCustomer && !IsActiveInExport)
        {
            // The recovery repeats the removal, which leaves no setting to compare.
            return new RestoreDecision(
                null, [], ShouldBeActive: false, IsRowOutdated: false, RevokesLinks: false, MayHaveNewSecrets: false);
        }

        var newer = CompareSettings();
        var isRowOutdated = row is not null && restored is not null && newer == Newer.Database;
        var imports = row is not null && !isRowOutdated && (newer == Newer.Export || _differences.Count == 0);
        var isUrlCurrent = isRowOutdated && !FindUnexplainedDifferences().Contains("callback_url");
        var newOwner = FindAuditedNewOwner() ?? (isUrlCurrent ? null : FindExportedNewOwner());
        PauseReason?[] found = [newOwner, FindConflict(newer), FindUnexportedChanges(imports), FindUnexportedSecrets()];
        List<PauseReason> reasons = [.. found.OfType<PauseReason>()];
        if (reasons.Count == 0 && (FindPauseConflict(imports) ?? FindCustomerPauseConflict(imports)) is { } conflict)
        {
            reasons.Add(conflict);
        }

        if (HasResentDiscards && !(imports && IsCancelledInExport))
        {
            reasons.Add(PauseReason.ResentDiscards(isPausedInExport: IsExported("paused", JsonValueKind.True)));
        }

        var hasFormerOwner = restored is not null && newOwner is not null;
        return new RestoreDecision(
            imports ? PrepareRow(pauses: reasons.Count > 0, hasFormerOwner) : null, reasons,
            ShouldBeActive: LastLostStartOrEnd is { } latest ? latest.Change == Create : IsActiveInExport && !isRowOutdated,
            isRowOutdated, RevokesLinks: hasFormerOwner, MayHaveNewSecrets: !history.IsComplete || HasNewSecrets)
        {
            CustomerPaused = LostCustomerPause,
        };
    }

    private JsonObject PrepareRow(bool pauses, bool hasFormerOwner)
    {
        if (hasFormerOwner && IsCancelledInExport)
        {
            // With the later URL, a reactivation would deliver the former owner's events without asking.
            return new JsonObject { ["id"] = id, ["cancelled"] = true, ["paused"] = true };
        }

        var fields = row!.DeepClone().AsObject();
        if (pauses)
        {
            fields["paused"] = true;
        }
        else if (PauseOrder == Newer.Database)
        {
            fields.Remove("paused");
        }

        // If the order is unknown, the difference must stay, so that a repeated run lists it too.
        if (CustomerPauseOrder != Newer.Export || LostCustomerPause is not null)
        {
            fields.Remove(ImportRow.CustomerPausedField);
        }

        return fields;
    }

    private Newer CompareSettings()
    {
        var newer = Compare(change => change.ChangesSettings);
        // Audit entries are written in the background, so a crash or a backup can leave a change without one.
        var isUnaudited = restored?.ChangedAt is { } changedAt && changedAt > history.ExportedAt
            && !_stored.Exists(change => change.ChangesSettings && change.At >= changedAt - ChangeHistory.NodeClockTolerance);
        return newer != Newer.Database && (isUnaudited || history.IsExportOlderThanLog) ? Newer.Unknown : newer;
    }

    /// <summary>Compares the export's time with the database's latest change of a kind.</summary>
    private Newer Compare(Predicate<AuditChange> isOfKind)
    {
        if (_stored.FindLast(change => !change.IsByRecovery && isOfKind(change)) is not { } latest)
        {
            return Newer.Export;
        }

        if (history.ExportedAt is not { } exportedAt)
        {
            return latest.At > history.RecoveryStartedAt ? Newer.Unknown : Newer.Export;
        }

        var isClear = (latest.At - exportedAt).Duration() > history.Tolerance;
        if (latest.At > exportedAt)
        {
            return isClear ? Newer.Database : Newer.Unknown;
        }

        return isClear || history.IsExportAfterBackup ? Newer.Export : Newer.Unknown;
    }

    private PauseReason? FindConflict(Newer newer)
    {
        if (row is null)
        {
            return history.HasExport && !history.IsComplete && newer != Newer.Database
                ? new PauseReason("It is missing from the export, so check its settings.", DoubtsFilter: true)
                : null;
        }

        if (restored is null && newer != Newer.Export)
        {
            return new PauseReason("It was changed or removed after the export, so check its settings.", DoubtsFilter: true);
        }

        var fields = newer == Newer.Database ? FindUnexplainedDifferences() : _differences;
        return newer == Newer.Export || fields.Count == 0
            ? null
            : PauseReason.ForFields("It was not imported, but the export may have newer values for", fields);
    }

    /// <summary>A correction that was made before the first import leaves the other settings as old as the backup.</summary>
    private List<string> FindUnexplainedDifferences()
    {
        var later = _stored.FindAll(change => !change.IsByRecovery && change.At > history.ExportedAt - history.Tolerance);
        var fields = later.SelectMany(change => change.Fields).ToHashSet();
        if (later.Exists(history.IsCorrectionBeforeImport))
        {
            // The audit log does not say which of the headers, entries or OAuth's values were set.
            fields.ExceptWith(["headers", "oauth", TypeExpressions.Field]);
        }
        else
        {
            // Setting one credential can remove another, and a change of types or expressions can add or delete entries.
            IReadOnlyList<string>[] groups = [SettingsTable.Credentials, SelectionFields.Names];
            fields.UnionWith([.. groups.Where(fields.Overlaps).SelectMany(group => group)]);
        }

        return later.Exists(change => change.StartsOrEnds) ? [] : [.. _differences.Except(fields)];
    }

    private PauseReason? FindAuditedNewOwner()
    {
        var sinceEnd = restored?.Cancelled == true ? _lost : _lost.SkipWhile(change => change.Change is not (Cancel or Remove));
        return sinceEnd.LastOrDefault(change => change.Change == Create) is { } created
            ? PauseReason.NewOwner($"it was cancelled, and created again at {RecoveryReport.Format(created.At)}")
            : null;
    }

    private PauseReason? FindExportedNewOwner()
    {
        var wasCancelled = restored?.Cancelled == true
            || (LastLostStartOrEnd is { Change: not Create } end && end.At < history.ExportedAt);
        if (wasCancelled && IsActiveInExport)
        {
            return PauseReason.NewOwner("it was cancelled, and created again");
        }

        var isExplained = history.IsComplete && _lost.Exists(change => change.Fields.Contains("callback_url"));
        return _differences.Contains("callback_url") && !isExplained
            ? PauseReason.NewOwner("its URL has changed, and no audit log shows who changed it")
            : null;
    }

    private PauseReason? FindUnexportedChanges(bool imports)
    {
        // A customer's pause is repeated, unless the customer is missing too.
        var hasCustomer = restored?.Fields[CustomerRules.CustomerField] is not null
            || (imports && row![CustomerRules.CustomerField] is not null);
        // Retry now is audited as a resume too, and changes nothing unless the subscription is paused.
        var isPaused = row is null || PauseOrder == Newer.Database
            ? restored?.Paused == true
            : IsExported("paused", JsonValueKind.True);
        var changes = _lost.FindAll(change => !IsInRow(change) && (change.ChangesSettings || ChangesPause(change)));
        if (changes.Count == 0)
        {
            return null;
        }

        var names = changes.Select(change =>
            change is { Change: ChangeSettings, Detail: { } fields } ? $"change of {fields}" : change.Change);
        return new PauseReason(
            $"These changes may be missing, so check them: {string.Join("; ", names.Distinct())}.",
            DoubtsFilter: changes.Exists(change => change.Fields.Any(PauseReason.SelectsEvents)));

        bool ChangesPause(AuditChange change) => change.Change switch
        {
            Pause => true,
            Resume => isPaused,
            CustomerPause or CustomerResume => !hasCustomer,
            _ => false,
        };
    }

    private bool IsInRow(AuditChange lost)
    {
        // A current export with secrets would have a time, at least in the audit log.
        var isOld = history.ExportedAt is null && row?[ImportSecrets.Field] is not null;
        if (row is null || isOld || lost.At > history.ExportedAt)
        {
            return false;
        }

        // If the times don't decide, the row counts as current unless it visibly lacks the change.
        var lacksState = lost == LastLostStartOrEnd && (lost.Change == Create ? IsCancelledInExport : IsActiveInExport);
        var lacksValue = lost.Change is ChangeSettings or RotateSecret && restored is { Cancelled: false }
            && !_differences.Intersect(lost.Fields).Any() && !_stored.Exists(own => own.IsByRecovery && own.ChangesSettings);
        return lost.At < history.ExportedAt - history.Tolerance || !(lacksState || lacksValue);
    }

    /// <summary>The import finds the secrets that a subscription lacks, but not those that were replaced.</summary>
    private PauseReason? FindUnexportedSecrets() =>
        restored is not null && row is not null && row[ImportSecrets.Field] is null && HasNewSecrets
            ? new PauseReason("Its secrets may have changed, and the export has none, so enter them again.")
            : null;

    /// <summary>An import destroys the evidence for an earlier run's pause, so only an audited resume ends a pause.</summary>
    private PauseReason? FindPauseConflict(bool imports)
    {
        var isDatabaseNewer = PauseOrder == Newer.Database;
        var isPausedInExport = !isDatabaseNewer && IsExported("paused", JsonValueKind.True);
        if (restored is not { Paused: true })
        {
            var isSettled = imports && PauseOrder == Newer.Export;
            return isPausedInExport && !isSettled ? new("It is paused in the export, but not in the database.") : null;
        }

        var wasResumed = _lost.Exists(change => change.Change == Resume) && !_lost.Exists(change => change.Change == Create);
        var isExplained = imports && history.IsComplete && PauseOrder == Newer.Export && (wasResumed || isPausedInExport);
        var isOwnPause = _stored.FindLast(change => change.Change is Pause or Resume)?.IsByRecovery == true;
        var differs = !isDatabaseNewer && IsExported("paused", JsonValueKind.False);
        if (isExplained || !(isOwnPause || differs))
        {
            return null;
        }

        var text = (isOwnPause, isPausedInExport) switch
        {
            (true, true) => "An earlier run of this command paused it. The export has it paused too, which may be deliberate.",
            (true, false) => "An earlier run of this command paused it.",
            _ => "It is paused in the database, but not in the export.",
        };

        // Only an import can have hidden a new owner.
        return new PauseReason(text, DoubtsOwner: row is not null && !isDatabaseNewer && !history.IsComplete);
    }

    /// <summary>As with the operator's pause, only the audit log proves that the customer's pause has ended.</summary>
    private PauseReason? FindCustomerPauseConflict(bool imports)
    {
        var isPaused = restored?.CustomerPaused == true;
        var differs = IsExported(ImportRow.CustomerPausedField, isPaused ? JsonValueKind.False : JsonValueKind.True);
        if (!differs || CustomerPauseOrder == Newer.Database || LostCustomerPause is not null)
        {
            return null;
        }

        var isSettled = imports && CustomerPauseOrder == Newer.Export;
        if (!isPaused)
        {
            return isSettled ? null : new("The customer has paused it in the export, but not in the database.");
        }

        var wasResumed = history.IsComplete && _lost.Exists(change => change.Change == CustomerResume);
        return isSettled && wasResumed ? null : new("The customer had paused it in the database, but not in the export.");
    }

    private bool IsExported(string flag, JsonValueKind value) => row?[flag]?.GetValueKind() == value;
}
