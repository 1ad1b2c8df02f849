using System.Globalization;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using static Webhook.Domain.CountText;

namespace Webhook.Cli.Recovery;

/// <summary>What a recovery did, and what is left for the operator.</summary>
internal sealed class RecoveryReport(RecoveryInput input)
{
    private const int MaxIdsPerCommand = 100;

    /// <summary>A resend copies rows from the first table to the second, so they are deleted in this order.</summary>
    private static readonly string[] OutboxTables = ["lesson_outbox_kept", "lesson_outbox"];

    public ChangeHistory History { get; set; } = new([], [], null, default);

    /// <summary>The subscriptions whose exported rows were skipped.</summary>
    public IReadOnlyList<string> Outdated { get; set; } = [];

    public IReadOnlyList<ImportPlan> Plans { get; set; } = [];

    public int Revocations { get; set; }

    public int OptOuts { get; set; }

    public int Removals { get; set; }

    /// <summary>The ids whose links the recovery revoked. That also ends the link that replaced a revoked one.</summary>
    public SortedSet<string> Unlinked { get; } = new(StringComparer.Ordinal);

    public int Dropped { get; set; }

    public int Erased { get; set; }

    /// <summary>The lines of the list of learners for which no event was erased.</summary>
    public List<int> UnmatchedLines { get; } = [];

    /// <summary>Describes the events that the audit log shows as erased, and that are still held.</summary>
    public List<string> NotErased { get; } = [];

    /// <summary>Why subscriptions must be paused, by id.</summary>
    public SortedDictionary<string, List<PauseReason>> Reasons { get; } = new(StringComparer.Ordinal);

    public List<string> Paused { get; } = [];

    /// <summary>The subscriptions that were created since the backup, and could not be imported.</summary>
    public List<string> Missing { get; } = [];

    /// <summary>All events that were discarded since the backup, including those that the backup does not have.</summary>
    public List<(string Subscription, string[] EventIds)> Discarded { get; } = [];

    /// <summary>The ids of the discarded events that outboxes will resend, by subscription.</summary>
    public SortedDictionary<string, SortedSet<string>> ResentDiscards { get; } = new(StringComparer.Ordinal);

    public bool HasSucceeded => Plans.All(plan => plan.Error is null);

    /// <summary>Whether the operator has something to do before the nodes start.</summary>
    public bool HasOpenSteps => ListSteps().Any(step => step.Items.Any()) || HasLostErasures;

    /// <summary>Whether learners were erased since the backup, and no file names them. Nodes must then stay out.</summary>
    public bool LacksErasures => HasLostErasures && !HasLearners;

    /// <summary>The command's last line.</summary>
    public string Conclusion => this switch
    {
        { LacksErasures: true } => "The database is not recovered, because it still has erased learners.",
        { MayBeMove: true } =>
            "The database is recovered. After a move, start the nodes. After a restore, finish the steps above, then start them.",
        { HasOpenSteps: true } => "The database is recovered. Finish the steps above, then start the nodes.",
        _ when ListDropCommands().Any() => "The database is recovered. Start the nodes, then discard the events listed above.",
        _ => "The database is recovered. Start the nodes.",
    };

    /// <summary>A moved database looks like a backup, and its operator has no files to pass.</summary>
    private bool MayBeMove => input is { Export: null, AuditLog: null, Learners: null };

    private string KnownUntil => History.KnownUntil is { } time ? Format(time) : "the backup";

    private bool HasLearners => input.Learners is { Count: > 0 };

    private bool HasLostErasures => History.Lost.Any(change => change.Change == AuditNames.EraseLearner);

    public static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    public void AddReasons(string id, IEnumerable<PauseReason> reasons)
    {
        if (Reasons.GetValueOrDefault(id, []).Union(reasons).ToList() is { Count: > 0 } all)
        {
            Reasons[id] = all;
        }
    }

    public void Print()
    {
        Console.WriteLine();
        string[] summary = [DescribeImport(), DescribeAuditLog(), DescribeErasures(), $"Changes after {KnownUntil} are unknown."];
        if (MayBeMove)
        {
            Console.WriteLine("If the database was only moved, with all its data, no change is missing.");
            PrintList("If it was restored from a backup:", summary);
        }
        else
        {
            Console.WriteLine(string.Join(Environment.NewLine, summary));
        }

        PrintList("These subscriptions were not imported, because the database has newer settings:", Outdated);
        PrintList("Warnings:", Plans.Where(plan => plan.Warning is not null).Select(plan => $"{plan.Id}: {plan.Warning}"));
        PrintList(
            "These subscriptions were not fully imported:",
            Plans.Where(plan => plan.Error is not null).Select(plan => $"{plan.Id}: {plan.Error}"));
        PrintList(
            "These subscriptions are paused. Check each one, then run \"webhook subscription resume ID\":",
            Paused.Select(DescribeReasons));
        var condition = MayBeMove ? " on a restored backup" : "";
        foreach (var (action, items) in ListSteps())
        {
            PrintList($"Before you start the nodes{condition}, {action}:", items);
        }

        PrintList("After the start, send these customers a new link, because all their links were revoked:", Unlinked);
        PrintDiscardSteps();
        PrintList(
            $"After the start{condition}, if an outbox is incomplete or missing, resend from ten minutes before the backup:",
            ["webhook outbox resend --database URL --since TIME"]);
        PrintList(
            $"After the start{condition}, if events of a type that a customer still wants are rejected, select it and resend:",
            [
                "webhook subscription set ID --event-types TYPES",
                "webhook outbox retry --database URL --subscription ID",
                "webhook outbox resend --database URL --subscription ID --since TIME",
            ]);
    }

    private void PrintDiscardSteps()
    {
        var drops = ListDropCommands().ToList();
        PrintList(
            "After the start, wait for the resend. Repeat this until each outbox is current, or resending only to full queues:",
            drops.Count > 0 ? ["webhook outbox list"] : []);
        PrintList("Then discard these events again, and only then resume their subscriptions:", drops);
        var heading = drops.Count > 0
            ? "A full queue can keep a resend back. If a drop misses an id, run this in each sender's database, and repeat the "
                + "drop before you resume. Also run this before you resend by hand:"
            : "Before you resend by hand, run this in each sender's database, or the resend will include discarded events:";
        // Valid ids contain no quotes.
        PrintList(heading, Discarded.SelectMany(events => OutboxTables.Select(table =>
            $"DELETE FROM {table} WHERE subscription_id = '{events.Subscription}' "
                + $"AND event_id IN ('{string.Join("', '", events.EventIds)}');")));
    }

    private IEnumerable<string> ListDropCommands()
    {
        foreach (var (id, eventIds) in ResentDiscards.Where(entry => Paused.Contains(entry.Key) || Missing.Contains(entry.Key)))
        {
            var byDash = eventIds.ToLookup(eventId => eventId.StartsWith('-'));
            foreach (var chunk in byDash[false].Chunk(MaxIdsPerCommand))
            {
                yield return $"webhook event drop {id} {string.Join(' ', chunk)}";
            }

            // In a list, the command would take such an id for an option.
            foreach (var eventId in byDash[true])
            {
                yield return $"webhook event drop {id} -- {eventId}";
            }
        }
    }

    /// <summary>What the operator must do before the nodes start. A step without items does not apply.</summary>
    private (string Action, IEnumerable<string> Items)[] ListSteps() =>
    [
        ("repeat any missing changes. See \"Repeat missing changes\" in docs/recovery.md", ListGaps()),
        ("create these subscriptions with --keep-running, or their events will be rejected", Missing.Select(DescribeReasons)),
        ("check who owns these ids. See \"If an id has a new owner\" in docs/recovery.md",
            Paused.Where(id => Reasons[id].Exists(reason => reason.DoubtsOwner))),
        ("check these subscriptions' filters and event types with --keep-running, because a pause does not stop filtering",
            Paused.Where(id => Reasons[id].Exists(reason => reason.DoubtsFilter))),
        ("add the learners of these events to --erase, with --with-mentions if their erasure had it, and run this command again",
            NotErased),
        ("check these lines of --erase for typos, and write id: before an id with an @. They matched nothing, which is normal "
            + "if an earlier run erased the learner",
            UnmatchedLines.Select(line => $"Line {line}")),
        ("check the unused columns of --erase. If one has learners' ids, add a line id:ID for each, and run this command again",
            ListUnusedColumns()),
        ("erase each listed learner in each sender's database, by email address or id",
            HasLearners ? ["webhook outbox erase --database URL LEARNER"] : []),
        ("add --with-mentions to that command for these lines of --erase",
            (input.Learners ?? []).Where(learner => learner.Key.WithMentions).Select(learner => $"Line {learner.Line}")),
    ];

    private IEnumerable<string> ListUnusedColumns()
    {
        if (input.Learners?.Where(learner => learner.HasUnusedColumn).ToList() is [var first, ..] lines)
        {
            yield return $"Only the email address was used on {Count(lines.Count, "line")}, starting with line {first.Line}. "
                + "That misses events with an earlier address or none.";
        }
    }

    private IEnumerable<string> ListGaps()
    {
        if (!History.IsCurrent)
        {
            yield return $"Sign-ups, cancellations and changes of settings after {KnownUntil} may be missing.";
        }

        if (History is { HasExport: true, ExportedAt: null })
        {
            yield return "The export has no time, so it was imported as current. Changes after it are missing, or were undone.";
        }
    }

    private string DescribeReasons(string id) => $"{id}: {string.Join(' ', Reasons[id].Select(reason => reason.Text))}";

    private string DescribeImport()
    {
        if (input.Export is null)
        {
            return "Not imported: without --import, subscriptions have the backup's URLs, secrets and filters.";
        }

        var done = Plans.Where(plan => plan.Error is null).ToList();
        var cancelled = done.Count(plan => plan.Steps.Contains(ImportStep.Cancel));
        var created = done.Count(plan =>
            plan.Steps is [ImportStep.Create or ImportStep.Reactivate, ..] && !plan.Steps.Contains(ImportStep.Cancel));
        var hasSecrets = RecoveryInput.HasSecrets(input.Export);
        var source = History.ExportedAt is { } time ? $" as of {Format(time)}" : "";
        return $"Imported {Count(done.Count, "subscription")}{source}: {created} created, {cancelled} cancelled."
            + (hasSecrets || History.IsComplete ? "" : " The export has no secrets, so enter any that changed since the backup.");
    }

    private string DescribeAuditLog()
    {
        if (input.AuditLog is null)
        {
            return "Not repeated: without --audit, revoked links work again, discarded events will be delivered, removed "
                + "customers are back, and so are emails to recipients who opted out. See \"Repeat missing changes\" in "
                + "docs/recovery.md.";
        }

        var done = $"Repeated {Count(Revocations, "link revocation")}, {Count(OptOuts, "opt-out")} and "
            + $"{Count(Removals, "removal")}, and discarded {Count(Dropped, "event")} again.";
        // After a week without changes, even a complete log has no entry in common with the backup.
        return History.IsComplete
            ? done
            : $"{done} Others may be missing, because the audit log may not reach back to the backup, or may end early.";
    }

    private string DescribeErasures()
    {
        if (input.Learners is { Count: > 0 } learners)
        {
            var found = learners.Count - UnmatchedLines.Count;
            return $"Erased {found} of {Count(learners.Count, "learner")}, with {Count(Erased, "event")} in this database.";
        }

        if (HasLostErasures)
        {
            var fix = input.Learners is null ? "with --erase" : "with those learners in the file of --erase";
            return $"Not erased: the audit log shows erasures since the backup. Run this command again, {fix}.";
        }

        if (History.IsComplete)
        {
            return "The audit log shows no erasures since the backup.";
        }

        return input.Learners is null
            ? "Not erased: without --erase, learners who were erased since the backup are back."
            : "Erased no learners, because the file of --erase lists none.";
    }

    private static void PrintList(string heading, IEnumerable<string> items)
    {
        if (items.Select(item => $"  {TerminalText.Escape(item)}").ToList() is { Count: > 0 } lines)
        {
            Console.WriteLine(string.Join(Environment.NewLine, ["", heading, .. lines]));
        }
    }
}
