using MudBlazor;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>A current problem, shown on the overview page.</summary>
/// <param name="Severity">
/// Error if delivery has stopped or events may be rejected, info if the problem should resolve itself, otherwise warning.
/// </param>
/// <param name="Text">The problem and its consequence.</param>
/// <param name="Href">The page with details, if there is one.</param>
public sealed record Alert(Severity Severity, string Text, string? Href = null);

/// <summary>Derives the overview's alerts from the cluster's state, most severe first.</summary>
internal static class Alerts
{
    private const double MaxLagSeconds = 10;

    public static IReadOnlyList<Alert> From(OverviewData overview) =>
        [.. ForNodes(overview).Concat(ForSubscriptions(overview.Table)).OrderByDescending(t => t.Severity)];

    private static IEnumerable<Alert> ForNodes(OverviewData overview)
    {
        foreach (var member in overview.Cluster.Members)
        {
            var name = member.Address[(member.Address.IndexOf('@', StringComparison.Ordinal) + 1)..];
            foreach (var alert in ForNode(name, member, overview.Reports.GetValueOrDefault(member.Address)))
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

    private static IEnumerable<Alert> ForNode(string name, MemberView member, NodeReport? report)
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

        foreach (var error in report.Faults)
        {
            yield return new Alert(Severity.Error, $"{name} is not healthy: {error}");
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
                $"{DisplayText.Format(late, "attempt")} of {name} began more than 10 seconds late in the last minute"
                    + (
                        report.InLine > 0
                            ? $"; {DisplayText.Format(report.InLine)} more {(report.InLine == 1 ? "waits" : "wait")} because a "
                                + "limit "
                                + "on requests is reached."
                            : "."));
        }

        if (report.SummaryLag > MaxLagSeconds)
        {
            yield return new Alert(
                Severity.Warning,
                $"Lists and figures of {name}'s subscriptions may "
                    + $"be {TimeText.Of(TimeSpan.FromSeconds(report.SummaryLag))} old.");
        }
    }

    private static IEnumerable<Alert> ForSubscriptions(SubscriptionTotals? table)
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
                $"{DisplayText.Format(table.NearlyFull, "subscription")} "
                    + $"{(table.NearlyFull == 1 ? "holds nearly as many events as it" : "hold nearly as many events as they")}"
                    + " may. Beyond that, new events are rejected.",
                $"subscriptions?held={table.NearlyFullFrom}");
        }

        if (table.Of(Phase.Suspended) is { Subscriptions: > 0 } suspended)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Format(suspended.Subscriptions, "subscription")} "
                    + $"{(suspended.Subscriptions == 1 ? "is" : "are")} suspended: the endpoint failed every retry. "
                    + $"{DisplayText.Format(suspended.Undelivered, "event")} "
                    + $"{(suspended.Undelivered == 1 ? "waits" : "wait")} there.",
                "subscriptions?phase=Suspended");
        }

        // A busy subscription is hardly ever seen as suspended, because each new event ends the suspension.
        var down = table.FailingLong - table.Of(Phase.Suspended).FailingLong;
        if (down > 0)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Format(down, "endpoint")} {(down == 1 ? "has" : "have")} been failing for longer than the retry "
                    + "schedule. Events are queued, and retries continue while new events arrive.",
                "subscriptions?failing=true");
        }

        if (table.Failing - table.Of(Phase.Suspended).Subscriptions - down is > 0 and var failing)
        {
            yield return new Alert(
                Severity.Info,
                $"{DisplayText.Format(failing, "endpoint")} {(failing == 1 ? "is" : "are")} failing and will be retried.",
                "subscriptions?failing=true");
        }

        if (table.Of(Phase.Idle).Parked + table.Of(Phase.Waiting).Parked is > 0 and var parked)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Format(parked, "event")} {(parked == 1 ? "is" : "are")} parked: {(parked == 1 ? "it" : "they")} "
                    + "could "
                    + "not be delivered while others were.",
                "subscriptions?parked=true");
        }

        if (table.Overdue > 0)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Format(table.Overdue, "retry", "retries")} should have been made more than a minute ago.",
                "subscriptions?phase=Waiting");
        }
    }

    private static string Times(long count) => count == 1 ? "once" : $"{DisplayText.Format(count)} times";
}
