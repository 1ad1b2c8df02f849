using Webhook.Cli.Transfer;
using static Webhook.Cli.DatabaseVerifyCommand;

namespace Webhook.Cli.Recovery;

/// <summary>What a recovery did, and what is left for the operator.</summary>
internal sealed class RecoveryReport(RecoveryInput input)
{
    public LostChanges Lost { get; set; } = new([], [], null);

    public IReadOnlyList<ImportPlan> Plans { get; set; } = [];

    public int Revocations { get; set; }

    public int Dropped { get; set; }

    public int Erased { get; set; }

    /// <summary>Why subscriptions must be paused, by id.</summary>
    public SortedDictionary<string, List<string>> Reasons { get; } = new(StringComparer.Ordinal);

    public List<string> Paused { get; } = [];

    /// <summary>The subscriptions that were created since the backup, and could not be imported.</summary>
    public List<string> Missing { get; } = [];

    /// <summary>All events that were discarded since the backup, including those that the backup does not have.</summary>
    public List<(string Subscription, string[] EventIds)> Discarded { get; } = [];

    public bool HasSucceeded => Plans.All(plan => plan.Error is null);

    /// <summary>Whether the operator has something to do before the nodes start.</summary>
    public bool HasOpenSteps => Discarded.Count > 0 || Missing.Count > 0 || HasLearners || HasLostErasures || NewOwners.Any();

    private IEnumerable<string> NewOwners =>
        Paused.Where(id => Reasons[id].Exists(reason => reason.Contains(PauseRules.NewOwner, StringComparison.Ordinal)));

    private bool HasLearners => input.Learners is { Count: > 0 };

    private bool HasLostErasures => Lost.All.Any(change => change.Change == AuditChange.EraseLearner);

    public void AddReasons(string id, List<string> reasons)
    {
        if (reasons.Count > 0)
        {
            Reasons[id] = [.. Reasons.GetValueOrDefault(id, []).Union(reasons)];
        }
    }

    public void Print()
    {
        Console.WriteLine();
        Console.WriteLine(DescribeImport());
        Console.WriteLine(DescribeAuditLog());
        Console.WriteLine(DescribeErasures());
        PrintList("Warnings:", Plans.Where(plan => plan.Warning is not null).Select(plan => $"{plan.Id}: {plan.Warning}"));
        PrintList(
            "These subscriptions were not fully imported:",
            Plans.Where(plan => plan.Error is not null).Select(plan => $"{plan.Id}: {plan.Error}"));
        PrintList(
            "These subscriptions are paused. Check each one, then run \"webhook subscription resume ID\":",
            Paused.Select(id => $"{id}: {string.Join(' ', Reasons[id])}"));
        PrintList(
            "These subscriptions were created since the backup, and could not be imported. Create them with --keep-running, or "
                + "their events will be rejected:",
            Missing);
        PrintList(
            "Before you start the nodes, check who owns these ids. See \"If an id has a new owner\" in docs/recovery.md:",
            NewOwners);
        // Valid ids contain no quotes.
        PrintList(
            "Before you start the nodes, run this in each sender's database, or the senders will resend discarded events:",
            Discarded.Select(events => $"DELETE FROM lesson_outbox_kept WHERE subscription_id = '{events.Subscription}' "
                + $"AND event_id IN ('{string.Join("', '", events.EventIds)}');"));
        PrintList(
            "Before you start the nodes, erase the same learners in each sender's database, with one of these scripts:",
            HasLearners ? ["docs/samples/outbox/erase-postgresql.sql, erase-mysql.sql or erase-sqlite.sql"] : []);
    }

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
        return $"Imported {Count(done.Count, "subscription")}: {created} created, {cancelled} cancelled."
            + (hasSecrets || Lost.IsComplete ? "" : " The export has no secrets, so enter any that changed since the backup.")
            + (Lost.ExportedAt == DateTimeOffset.MaxValue ? " The export has no time, so it is assumed to be current." : "");
    }

    private string DescribeAuditLog()
    {
        if (input.AuditLog is null)
        {
            return "Not repeated: without --audit, revoked links work again, and discarded events will be delivered.";
        }

        return $"Repeated {Count(Revocations, "link revocation")}, and discarded {Count(Dropped, "event")} again."
            + (Lost.IsComplete ? "" : " The audit log does not reach back to the backup, so earlier ones may be missing.");
    }

    private string DescribeErasures()
    {
        if (input.Learners is { Count: > 0 } learners)
        {
            return $"Erased {Count(learners.Count, "learner")}, with {Count(Erased, "event")} in this database.";
        }

        if (HasLostErasures)
        {
            return "Not erased: the audit log shows erasures since the backup. Run this command again, with --erase.";
        }

        return Lost.IsComplete
            ? "The audit log shows no erasures since the backup."
            : "Not erased: without --erase, learners who were erased since the backup are back.";
    }

    private static void PrintList(string heading, IEnumerable<string> items)
    {
        if (items.Select(item => $"  {TerminalText.Escape(item)}").ToList() is { Count: > 0 } lines)
        {
            Console.WriteLine(string.Join(Environment.NewLine, ["", heading, .. lines]));
        }
    }
}
