using MudBlazor;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Cluster;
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
    /// <summary>The list of subscriptions that are behind, furthest first.</summary>
    public const string BehindHref = "subscriptions?behind=true&sort=oldest";

    private const double MaxLagSeconds = 10;

    public static IReadOnlyList<Alert> From(OverviewData overview) =>
    [
        .. ForNodes(overview).Concat(ForOutboxes(overview)).Concat(ForSubscriptions(overview.Table))
            .OrderByDescending(t => t.Severity),
    ];

    private static IEnumerable<Alert> ForOutboxes(OverviewData overview)
    {
        if (overview.Outboxes.Where(outbox => outbox.Status == "incomplete").ToList() is [var first, ..] incomplete)
        {
            yield return new Alert(
                Severity.Error,
                (incomplete.Count == 1 ? $"The outbox {first.Id} is" : $"{DisplayText.Format(incomplete.Count)} outboxes are")
                    + " incomplete, so events may be missing. The sender's log says why, and what to resend.",
                "cluster");
        }
    }

    private static IEnumerable<Alert> ForNodes(OverviewData overview)
    {
        if (overview.Reports.Values.Min(report => report?.RecordsLostSince) is { } since)
        {
            yield return new Alert(
                Severity.Error,
                $"The database has gone back in time, so records written since {since.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC may "
                    + "be lost. Have senders resend the events since then, and repeat changes to subscriptions.");
        }

        foreach (var member in overview.Cluster.Members)
        {
            var name = member.HostPort();
            foreach (var alert in ForNode(name, member, overview.Reports.GetValueOrDefault(member.Address)))
            {
                yield return alert;
            }
        }

        if (overview.Cluster.Members.Select(m => m.Version).Distinct().Count() > 1)
        {
            yield return new Alert(
                Severity.Info,
                "Nodes are running different versions. Finish the upgrade before senders use new fields.",
                "cluster");
        }
    }

    private static IEnumerable<Alert> ForNode(string name, MemberView member, NodeReport? report)
    {
        if (!member.Reachable)
        {
            yield return new Alert(
                Severity.Error,
                $"{name} is unreachable. Its subscriptions restart on other nodes once it has been removed.",
                "cluster");
            yield break;
        }

        if (member.Status != "Up")
        {
            yield return new Alert(Severity.Info, $"{name} is {member.Status}.", "cluster");
        }

        if (report is null)
        {
            yield return new Alert(Severity.Warning, $"{name} did not respond, so the charts omit its data.");
            yield break;
        }

        foreach (var error in report.Faults)
        {
            yield return new Alert(Severity.Error, $"{name} is unhealthy: {error}");
        }

        foreach (var warning in report.Warnings ?? [])
        {
            yield return new Alert(Severity.Warning, $"{name}: {warning}");
        }

        if (ActivityHistory.LastMinute(report.JournalFailures) is > 0 and var failures)
        {
            yield return new Alert(
                Severity.Error,
                $"{name} had {DisplayText.Format(failures, "journal failure")} in the last minute. Senders are asked to retry.");
        }

        if (ActivityHistory.LastMinute(report.Late) is > 0 and var late)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Format(late, "attempt")} on {name} started more than 10 seconds late in the last minute"
                    + (
                        report.InLine > 0
                            ? $"; {DisplayText.Format(report.InLine)} more blocked by a concurrency limit."
                            : "."));
        }

        if (report.SummaryLag > MaxLagSeconds)
        {
            yield return new Alert(
                Severity.Warning,
                $"Lists and totals may lag by {TimeText.Format(TimeSpan.FromSeconds(report.SummaryLag))} "
                    + $"for subscriptions on {name}.");
        }
    }

    /// <summary>One alert for each subscription, or a single alert if there are many, as after a bad release.</summary>
    private static List<Alert> ForRejections(SubscriptionTotals table)
    {
        List<Alert> alerts =
        [
            .. from row in table.FirstRejected
               let rejected = row.Rejected
               where rejected is not null
               select new Alert(
                   rejected.Count == 0 ? Severity.Warning : Severity.Error,
                   $"{row.Id}: {rejected.Describe()} {rejected.DescribePeriod()}. {rejected.Detail}", $"subscriptions/{row.Id}"),
        ];
        return table.Rejected <= table.FirstRejected.Count || alerts.Count == 0
            ? alerts
            :
            [
                new Alert(
                    Severity.Error,
                    $"{DisplayText.Format(table.Rejected)} subscriptions have unresolved rejections. "
                        + (table.AllRejected is { } all
                            ? $"{all.Describe()} {all.DescribePeriod()}. Latest reason: {all.Detail}"
                            : $"For example, {alerts[0].Text}"),
                    "subscriptions?rejected=true"),
            ];
    }

    private static IEnumerable<Alert> ForSubscriptions(SubscriptionTotals? table)
    {
        if (table is null)
        {
            yield return new Alert(
                Severity.Error,
                "The database is not responding, so subscription totals are unavailable.");
            yield break;
        }

        foreach (var alert in ForRejections(table))
        {
            yield return alert;
        }

        // A backfill fills a queue too, but its sender is asked to retry.
        var areDraining = table.For(Phase.Idle).Draining == table.Full + table.NearlyFull;
        var queueSeverity = areDraining ? Severity.Warning : Severity.Error;
        if (table.Full > 0)
        {
            var effect = areDraining ? "asking senders to retry" : "rejecting";
            yield return new Alert(
                queueSeverity,
                $"{DisplayText.Format(table.Full, "subscription")} {(table.Full == 1 ? "has" : "have")} a full queue and "
                    + $"{(table.Full == 1 ? "is" : "are")} {effect} new events.",
                $"subscriptions?held={table.NearlyFullAt}&sort=queued");
        }

        if (table.NearlyFull > 0)
        {
            yield return new Alert(
                queueSeverity,
                $"{DisplayText.Format(table.NearlyFull, "subscription")} "
                    + $"{(table.NearlyFull == 1 ? "has" : "have")} a nearly full queue. A full queue rejects new events.",
                $"subscriptions?held={table.NearlyFullAt}");
        }

        if (table.For(Phase.Suspended) is { Subscriptions: > 0 } suspended)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Format(suspended.Subscriptions, "subscription")} "
                    + $"{(suspended.Subscriptions == 1 ? "is" : "are")} suspended after all retries failed. "
                    + $"{DisplayText.Format(suspended.Undelivered, "event")} "
                    + $"{(suspended.Undelivered == 1 ? "is" : "are")} queued.",
                "subscriptions?phase=Suspended");
        }

        // A busy subscription is hardly ever seen as suspended, because each new event ends the suspension.
        var down = table.FailingPastRetries - table.For(Phase.Suspended).FailingPastRetries;
        if (down > 0)
        {
            yield return new Alert(
                Severity.Error,
                $"{DisplayText.Format(down, "endpoint")} {(down == 1 ? "has" : "have")} been failing for longer than the retry "
                    + "schedule. Events are queued, and retries continue while new events arrive.",
                "subscriptions?failing=true");
        }

        if (table.Failing - table.For(Phase.Suspended).Subscriptions - down is > 0 and var failing)
        {
            yield return new Alert(
                Severity.Info,
                $"{DisplayText.Format(failing, "endpoint")} {(failing == 1 ? "is" : "are")} failing and will be retried.",
                "subscriptions?failing=true");
        }

        if (table.Behind > 0)
        {
            var age = TimeText.Format(table.BacklogAge);
            yield return new Alert(
                Severity.Warning,
                table.Behind == 1
                    ? $"1 subscription is {age} behind, although its endpoint is working."
                    : $"{DisplayText.Format(table.Behind)} subscriptions are up to {age} behind, although their endpoints are "
                        + "working.",
                BehindHref);
        }

        if (table.For(Phase.Idle).Parked + table.For(Phase.Waiting).Parked is > 0 and var parked)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Format(parked, "event")} {(parked == 1 ? "is" : "are")} parked and will not be retried until "
                    + "replayed.",
                "subscriptions?parked=true");
        }

        if (table.Overdue > 0)
        {
            yield return new Alert(
                Severity.Warning,
                $"{DisplayText.Format(table.Overdue, "retry", "retries")} overdue by more than a minute.",
                "subscriptions?phase=Waiting");
        }
    }
}
