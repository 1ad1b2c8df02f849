using MudBlazor;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>Something that is wrong now.</summary>
/// <param name="Severity">Error where delivery stands still or events may be turned away, else a warning; info for what passes by
/// itself.</param>
/// <param name="Text">What, and what it means.</param>
/// <param name="Href">Where to look; null when here is all there is.</param>
public sealed record Alert(Severity Severity, string Text, string? Href = null);

/// <summary>What is wrong now, in words, the worst first.</summary>
internal static class Alerts
{
    private const double LongLag = 10;

    public static IReadOnlyList<Alert> In(OverviewData overview) =>
        [.. OfNodes(overview).Concat(OfTable(overview.Table)).OrderByDescending(t => t.Severity)];

    private static IEnumerable<Alert> OfNodes(OverviewData overview)
    {
        foreach (var member in overview.Cluster.Members)
        {
            var name = member.Address[(member.Address.IndexOf('@', StringComparison.Ordinal) + 1)..];
            foreach (var alert in OfNode(name, member, overview.Reports.GetValueOrDefault(member.Address)))
            {
                yield return alert;
            }
        }

        if (overview.Cluster.Members.Select(m => m.Version).Distinct().Count() > 1)
        {
            yield return new Alert(
                Severity.Info, "Nodes run different versions; finish the update before senders send new fields.", "cluster");
        }
    }

    private static IEnumerable<Alert> OfNode(string name, MemberView member, NodeReport? report)
    {
        if (!member.Reachable)
        {
            yield return new Alert(
                Severity.Error,
                $"{name} is unreachable. Its subscriptions come back on other nodes about 25 seconds after it was lost.",
                "cluster");
            yield break;
        }

        if (member.Status != "Up")
        {
            yield return new Alert(Severity.Info, $"{name} is {member.Status}.", "cluster");
        }

        if (report is null)
        {
            yield return new Alert(Severity.Warning, $"{name} did not answer, so its part is missing in the charts.");
            yield break;
        }

        foreach (var fault in report.Faults)
        {
            yield return new Alert(Severity.Error, $"{name} is not healthy: {fault}");
        }

        foreach (var warning in report.Warnings ?? [])
        {
            yield return new Alert(Severity.Warning, $"{name}: {warning}");
        }

        if (ActivityHistory.LastMinute(report.JournalFailures) is > 0 and var failures)
        {
            yield return new Alert(
                Severity.Error,
                $"{name} could not write or read the journal {Times(failures)} in the last minute; senders are told to send "
                    + "again.");
        }

        if (ActivityHistory.LastMinute(report.Late) is > 0 and var late)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Of(late, "attempt")} of {name} began more than 10 seconds late in the last minute"
                    + (
                        report.InLine > 0
                            ? $"; {DisplayText.Of(report.InLine)} more {(report.InLine == 1 ? "waits" : "wait")} because a limit "
                                + "on requests is reached."
                            : "."));
        }

        if (report.SummaryLag > LongLag)
        {
            yield return new Alert(
                Severity.Warning,
                $"Lists and figures of {name}'s subscriptions may "
                    + $"be {TimeText.Of(TimeSpan.FromSeconds(report.SummaryLag))} old.");
        }
    }

    private static IEnumerable<Alert> OfTable(SubscriptionTotals? table)
    {
        if (table is null)
        {
            yield return new Alert(
                Severity.Error,
                "The list of subscriptions cannot be read, so its figures are missing: the database does not answer.");
            yield break;
        }

        if (table.NearlyFull > 0)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Of(table.NearlyFull, "subscription")} "
                    + $"{(table.NearlyFull == 1 ? "holds nearly as many events as it" : "hold nearly as many events as they")}"
                    + " may. Beyond that, new events are rejected.",
                $"subscriptions?held={table.NearlyFullFrom}");
        }

        if (table.Of(Phase.Suspended) is { Subscriptions: > 0 } suspended)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Of(suspended.Subscriptions, "subscription")} "
                    + $"{(suspended.Subscriptions == 1 ? "is" : "are")} suspended: the endpoint failed every retry. "
                    + $"{DisplayText.Of(suspended.Undelivered, "event")} "
                    + $"{(suspended.Undelivered == 1 ? "waits" : "wait")} there.",
                "subscriptions?phase=Suspended");
        }

        // A busy subscription is hardly ever seen as suspended, because each new event ends the suspension.
        var down = table.FailingLong - table.Of(Phase.Suspended).FailingLong;
        if (down > 0)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Of(down, "endpoint")} {(down == 1 ? "has" : "have")} been failing for longer than the retry "
                    + "schedule. Events are queued, and retries continue while new events arrive.",
                "subscriptions?failing=true");
        }

        if (table.Failing - table.Of(Phase.Suspended).Subscriptions - down is > 0 and var failing)
        {
            yield return new Alert(
                Severity.Info,
                $"{DisplayText.Of(failing, "endpoint")} {(failing == 1 ? "is" : "are")} failing and will be retried.",
                "subscriptions?failing=true");
        }

        if (table.Of(Phase.Idle).Parked + table.Of(Phase.Waiting).Parked is > 0 and var parked)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Of(parked, "event")} {(parked == 1 ? "is" : "are")} parked: {(parked == 1 ? "it" : "they")} could "
                    + "not be delivered while others were.",
                "subscriptions?parked=true");
        }

        if (table.Overdue > 0)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Of(table.Overdue, "retry", "retries")} should have been made more than a minute ago.",
                "subscriptions?phase=Waiting");
        }
    }

    private static string Times(long count) => count == 1 ? "once" : $"{DisplayText.Of(count)} times";
}
