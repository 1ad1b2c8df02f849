using Webhook.Chaos.Faults;

namespace Webhook.Chaos.Report;

/// <summary>Decides which checks a run failed.</summary>
internal static class Verdict
{
    public static IReadOnlyList<string> Failures(Findings findings, ScenarioLimits limits)
    {
        List<string> failures = [];
        Check(findings.Accepted > 0, "No event was accepted, so the run proves nothing.");
        CheckNone("Lost events", findings.Lost);
        CheckNone("Events accepted without the synchronous standby", findings.AcceptedWithoutStandby);
        CheckNone("Stranded events", findings.Stranded);
        CheckNone("Forgotten subscriptions", findings.Forgotten);
        CheckNone("Events out of order", findings.OutOfOrder);
        CheckNone("Unexplained duplicates", [.. findings.Duplicates.Where(d => !d.Explained)]);
        CheckNone("Corrupted requests", findings.Corrupted);
        CheckNone("Early retries", findings.Early);
        CheckNone("Actors with a second writer", findings.SecondWriters);
        CheckNone("Subscriptions with two owners", findings.TwoOwners);
        Check(findings.SenderFailures.Count == 0, $"Sender failures: {string.Join(", ", findings.SenderFailures.Select(f => $"{f.Key} ({f.Value})"))}.");
        foreach (var (i, finding) in findings.Faults.Index())
        {
            var fault = finding.Fault;
            var name = $"Fault {i + 1} ({fault.Name})";
            failures.AddRange(fault.Violations.Select(violation => $"{name}: {violation}"));
            Check(fault.Subscriptions.Count > 0, $"{name} affected no subscription, so it proves nothing.");
            Check(fault.LostRecords is not 0, $"{name} lost no records, so it proves nothing.");
            Check(fault.Healed is not null, $"{name}: the cluster did not heal in time.");
            Check(
                fault.NewerSnapshots >= limits.MinNewerSnapshots,
                $"{name}: {fault.NewerSnapshots} newer snapshots were saved; the scenario needs {limits.MinNewerSnapshots}.");
            Check(finding.Duplicates <= finding.InFlight, $"{name} caused {finding.Duplicates} duplicates with {finding.InFlight} events in flight.");
        }

        var kills = TimesToResume(findings, FaultKind.Kill, FaultKind.KillOldest);
        CheckTime("median time to resume after a kill", Median(kills), limits.KillMedian);
        CheckTime("worst time to resume after a kill", Worst(kills), limits.KillWorst);
        CheckTime("worst time to resume after SIGTERM", Worst(TimesToResume(findings, FaultKind.Terminate)), limits.TerminateWorst);
        CheckTime("worst time to resume after a database outage", Worst(DatabaseRecoveries(findings)), limits.DatabaseWorst);
        Check(
            limits.MaxDuplicates is null || findings.Duplicates.Count <= limits.MaxDuplicates,
            $"There were {findings.Duplicates.Count} duplicates; the limit is {limits.MaxDuplicates}.");
        Check(!limits.NeedsRetention || findings.DeletedRecords > 0, "The retention sweep deleted no records.");
        return failures;

        void Check(bool passed, string failure)
        {
            if (!passed)
            {
                failures.Add(failure);
            }
        }

        void CheckNone<T>(string label, IReadOnlyCollection<T> found) =>
            Check(found.Count == 0, $"{label} ({found.Count}): {string.Join(", ", found.Take(5))}{(found.Count > 5 ? ", …" : ".")}");

        // A limit without a measurement fails, since the run has not shown that the limit holds.
        void CheckTime(string label, TimeSpan? measured, TimeSpan? limit) => Check(
            limit is null || measured <= limit,
            $"The {label} was {(measured is null ? "not measured" : ReportTable.Format(measured))}; the limit is {ReportTable.Format(limit)}.");
    }

    /// <summary>For each database fault, the time from its end until the cluster had healed and all subscriptions had delivered again.</summary>
    public static List<TimeSpan> DatabaseRecoveries(Findings findings) =>
    [
        .. findings.Faults.Where(f => FaultKinds.Database.Contains(f.Fault.Kind) && f.Fault.Healed is not null)
            .Select(f => new[] { f.Fault.Healed - f.Fault.Ended, f.Resumed }.Max()!.Value),
    ];

    public static List<TimeSpan> TimesToResume(Findings findings, params FaultKind[] kinds) =>
        [.. findings.Faults.Where(f => kinds.Contains(f.Fault.Kind)).Select(f => f.Resumed).OfType<TimeSpan>()];

    /// <summary>The lower median; null if there are no times.</summary>
    public static TimeSpan? Median(IReadOnlyCollection<TimeSpan> times) =>
        times.Count == 0 ? null : times.Order().ElementAt((times.Count - 1) / 2);

    private static TimeSpan? Worst(List<TimeSpan> times) => times.Count == 0 ? null : times.Max();
}
