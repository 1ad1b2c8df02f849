using Spectre.Console;
using Webhook.Chaos.Faults;

namespace Webhook.Chaos.Report;

internal static class ReportTable
{
    public static void Print(Findings findings, IReadOnlyList<string> failures)
    {
        PrintFaults(findings);
        var table = new Table().Border(TableBorder.Rounded).AddColumns("Measure", "Result", "Required");
        table.AddRow("Committed", $"{findings.Committed}", "");
        table.AddRow("Accepted", $"{findings.Accepted}, {findings.AcceptedDirectly} without an outbox", "");
        table.AddRow("Delivered", $"{findings.Delivered}", "");
        table.AddRow("Parked", $"{findings.Parked}", "");
        table.AddRow("Lost", $"{findings.Lost.Count}", "0");
        table.AddRow("Lost with their node", $"{findings.LostWithNode.Count}", "");
        table.AddRow("Accepted without the standby", $"{findings.AcceptedWithoutStandby.Count}", "0");
        table.AddRow("Stranded", $"{findings.Stranded.Count}", "0");
        table.AddRow("Forgotten subscriptions", $"{findings.Forgotten.Count} of {findings.Faults.Sum(f => f.Fault.Untouched.Count)} untouched", "0");
        table.AddRow("Out of order", $"{findings.OutOfOrder.Count}", "0");
        table.AddRow("Duplicates", $"{findings.Duplicates.Count}, {findings.Duplicates.Count(d => !d.Explained)} unexplained", "0 unexplained");
        table.AddRow("Corrupted requests", $"{findings.Corrupted.Count}", "0");
        table.AddRow("Early retries", $"{findings.Early.Count}", "0");
        table.AddRow("Second writers", $"{findings.SecondWriters.Count}", "0");
        table.AddRow("Two owners", $"{findings.TwoOwners.Count}", "0");
        table.AddRow("Sender failures", $"{findings.SenderFailures.Values.Sum()}", "0");
        table.AddRow("Unplanned exits", $"{findings.UnplannedExits.Count}", "");
        table.AddRow("Unplanned timeouts", $"{findings.UnplannedTimeouts}", "");
        table.AddRow("Shard restarts", $"{findings.ShardRestarts}", "");
        table.AddRow("Records lost in failovers and restores", $"{findings.Faults.Sum(f => f.Fault.LostRecords)}", "");
        table.AddRow("Events recovered by resending", $"{findings.Recovered}", "");
        table.AddRow("Records deleted by retention", $"{findings.DeletedRecords}", "");
        table.AddRow("Longest wait for a receipt", Format(findings.LongestReceipt), "");
        table.AddRow("Time to resume: kill", Summarize(Verdict.TimesToResume(findings, FaultKind.Kill, FaultKind.KillOldest)), "");
        table.AddRow("Time to resume: SIGTERM", Summarize(Verdict.TimesToResume(findings, FaultKind.Terminate)), "");
        table.AddRow("Time to resume: all but one node killed", Summarize(Verdict.TimesToResume(findings, FaultKind.KillMajority)), "");
        table.AddRow("Time to resume: all nodes killed", Summarize(Verdict.TimesToResume(findings, FaultKind.KillAll)), "");
        table.AddRow("Time to resume: database back", Summarize(Verdict.DatabaseRecoveries(findings)), "");
        table.AddRow("Retry lateness", $"worst {Format(findings.WorstLateness)} in {findings.Retries} retries", "");
        AnsiConsole.Write(table);
        PrintVerdict(failures);
    }

    public static void PrintVerdict(IReadOnlyList<string> failures)
    {
        foreach (var failure in failures)
        {
            AnsiConsole.MarkupLine($"[red]FAILED[/]  {Markup.Escape(failure)}");
        }

        AnsiConsole.MarkupLine(failures.Count == 0 ? "[green]All checks passed.[/]" : $"[red]Failed checks: {failures.Count}[/]");
    }

    public static string Format(TimeSpan? time) => time is { } t ? $"{t.TotalSeconds:0.0} s" : "-";

    private static void PrintFaults(Findings findings)
    {
        var table = new Table().Border(TableBorder.Rounded)
            .AddColumns("#", "Fault", "Start", "Affected", "Resumed", "Healed", "Untouched", "Duplicates", "In flight", "Snapshots");
        foreach (var (i, finding) in findings.Faults.Index())
        {
            var fault = finding.Fault;
            table.AddRow(
                $"{i + 1}", fault.Name, $"{fault.Began:HH:mm:ss}", $"{fault.Subscriptions.Count}", Format(finding.Resumed), Format(fault.Healed - fault.Began),
                $"{finding.Untouched} in {Format(finding.UntouchedDelivered)}", $"{finding.Duplicates}", $"{finding.InFlight}", $"{fault.NewerSnapshots}");
        }

        AnsiConsole.Write(table);
    }

    private static string Summarize(List<TimeSpan> times) => times.Count == 0 ? "-" : $"median {Format(Verdict.Median(times))}, worst {Format(times.Max())}";
}
