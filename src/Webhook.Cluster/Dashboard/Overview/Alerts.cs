using MudBlazor;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Cluster;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>A current problem, shown on the overview page.</summary>
/// <param name="Topic">Identifies the alert, and names its link. Unlike the text, it stays the same when a count changes.</param>
/// <param name="Severity">
/// Error if delivery has stopped or events may be rejected, info if the problem should resolve itself, otherwise warning.
/// </param>
/// <param name="Text">The problem and its consequence.</param>
/// <param name="Href">The page with details, if there is one.</param>
public sealed record Alert(string Topic, Severity Severity, string Text, string? Href = null);

/// <summary>Derives the overview's alerts from the cluster's state, most severe first.</summary>
internal static class Alerts
{
    /// <summary>The list of subscriptions that are behind, furthest first.</summary>
    public const string BehindHref = "subscriptions?problem=behind&sort=oldest";

    private const string RejectionsTopic = "rejected events";
    private const double MaxLagSeconds = 10;

    public static IReadOnlyList<Alert> From(OverviewData overview) =>
    [
        .. ForNodes(overview).Concat(ForSenders(overview)).Concat(ForCatalog(overview)).Concat(ForSubscriptions(overview))
            .OrderByDescending(t => t.Severity),
    ];

    /// <summary>A failed count casts doubt on the database, although no node has reported a fault yet.</summary>
    public static bool AreNodesHealthy(OverviewData overview) =>
        !ForNodes(overview).Any() && (overview.Table is not null || overview.IsCounting);

    private static IEnumerable<Alert> ForSenders(OverviewData overview)
    {
        foreach (var warning in overview.Reports.Values.Select(report => report?.SenderWarning).OfType<string>().Distinct())
        {
            yield return new Alert(warning, Severity.Warning, warning);
        }

        var silent = overview.Outboxes.Where(o => o.Silent).Select(o => new SilentOutbox(o.Id, o.UpdatedAt)).ToList();
        if (silent.Count > 0)
        {
            yield return new Alert(
                "silent outboxes", Severity.Error,
                $"{SilentOutbox.Describe(silent)}, so new events may not be reaching customers. Check the relay or service.",
                "cluster");
        }

        if (overview.Outboxes.Where(outbox => outbox.Status == "incomplete").ToList() is [var first, ..] incomplete)
        {
            yield return new Alert(
                "incomplete outboxes", Severity.Error,
                (incomplete.Count == 1 ? $"The outbox {first.Id} is" : $"{DisplayText.Format(incomplete.Count)} outboxes are")
                    + " incomplete, so events may be missing. The sender's log says why, and what to resend.",
                "cluster");
        }
    }

    /// <summary>Nodes usually have the same files, so each problem is shown once.</summary>
    private static IEnumerable<Alert> ForCatalog(OverviewData overview) =>
        from member in overview.Cluster.Members
        from problem in overview.Reports.GetValueOrDefault(member.Address)?.CatalogProblems ?? []
        group member.HostPort() by problem into nodes
        let place = nodes.Count() == overview.Cluster.Members.Count ? "" : $" on {string.Join(", ", nodes)}"
        select new Alert(nodes.Key, Severity.Warning, $"Catalog of event types{place}: {nodes.Key}");

    private static IEnumerable<Alert> ForLosses(IReadOnlyList<NodeReport> reports) =>
        LossRules.Combine(reports).Select(loss => new Alert(
            $"lost records {loss.Since:O} {loss.Until:O}",
            loss.Missing == Missing.Nothing ? Severity.Warning : Severity.Error,
            $"The database's loss from {FormatSecond(loss.Since)} to {FormatSecond(loss.Until)} is {loss.Result}. "
                + LossRules.Explain(loss)));

    private static IEnumerable<Alert> ForLostMembers(OverviewData overview) =>
        LostNode.FindAll(overview.Cluster, overview.Reports.Values).Select(lost => new Alert(
            $"lost node {lost.Name}", Severity.Warning,
            $"{lost.Name} was lost at {FormatSecond(lost.At)}, and has not come back. Other nodes take over its "
                + "subscriptions. Check its log, and restart or replace it.",
            "cluster"));

    private static string FormatSecond(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC";

    private static IEnumerable<Alert> ForNodes(OverviewData overview)
    {
        foreach (var alert in ForLosses([.. overview.Reports.Values.OfType<NodeReport>()]).Concat(ForLostMembers(overview)))
        {
            yield return alert;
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
                "node versions", Severity.Info,
                "Nodes are running different versions. Finish the upgrade before senders use new fields.",
                "cluster");
        }
    }

    private static IEnumerable<Alert> ForNode(string name, MemberView member, NodeReport? report)
    {
        if (!member.Reachable)
        {
            yield return new Alert(
                name, Severity.Error,
                $"{name} is unreachable. If it is dead, other nodes take over its subscriptions automatically.",
                "cluster");
            yield break;
        }

        if (member.Status is "Joining" or "WeaklyUp" || report?.Faults is [HealthGauges.Starting])
        {
            yield return new Alert(name, Severity.Info, $"{name} is starting.", "cluster");
            yield break;
        }

        if (member.Status != "Up")
        {
            yield return new Alert(name, Severity.Info, $"{name} is {member.Status}.", "cluster");
        }

        if (report is null)
        {
            yield return new Alert(name, Severity.Warning, $"{name} did not respond, so the charts omit its data.");
            yield break;
        }

        foreach (var error in report.Faults)
        {
            yield return new Alert(error, Severity.Error, $"{name} is unhealthy: {error}");
        }

        foreach (var warning in report.Warnings ?? [])
        {
            yield return new Alert(warning, Severity.Warning, $"{name}: {warning}");
        }

        if (ActivityHistory.LastMinute(report.JournalFailures) is > 0 and var failures)
        {
            yield return new Alert(
                $"journal failures on {name}", Severity.Error,
                $"{name} had {DisplayText.Format(failures, "journal failure")} in the last minute. Senders are asked to retry.");
        }

        if (ActivityHistory.LastMinute(report.Late) is > 0 and var late)
        {
            yield return new Alert(
                $"late attempts on {name}", Severity.Warning,
                $"{DisplayText.Format(late, "attempt")} on {name} started more than 10 seconds late in the last minute"
                    + (
                        report.InLine > 0
                            ? $"; {DisplayText.Format(report.InLine)} more blocked by a concurrency limit."
                            : "."));
        }

        if (report.SummaryLag > MaxLagSeconds)
        {
            yield return new Alert(
                $"lag on {name}", Severity.Warning,
                $"Lists and totals may lag by {TimeText.Format(TimeSpan.FromSeconds(report.SummaryLag))} "
                    + $"for subscriptions on {name}.");
        }
    }

    private static Alert ForRejections(SubscriptionTotals table)
    {
        var count = table.CountWith(ProblemKind.Rejected);
        if (count == 1 && table.FirstRejected is [{ Rejected: { } rejected } row])
        {
            return new Alert(
                RejectionsTopic, rejected.Count == 0 ? Severity.Warning : Severity.Error,
                $"{DisplayText.NameWithId(row.Name, row.Id)}: {rejected.Describe()} {rejected.DescribePeriod()}. "
                    + rejected.Detail,
                $"subscriptions/{row.Id}");
        }

        return new Alert(
            RejectionsTopic, Severity.Error,
            $"{Subscriptions(count, "has", "have")} unresolved rejections."
                + (table.AllRejected is { } all ? $" {all.Describe()} {all.DescribePeriod()}. Latest reason: {all.Detail}" : ""),
            StatusText.HrefOf(ProblemKind.Rejected));
    }

    private static IEnumerable<Alert> ForSubscriptions(OverviewData overview)
    {
        if (overview.Table is not { } table)
        {
            yield return overview.IsCounting
                ? new Alert("totals", Severity.Info, "Counting subscriptions and their problems …")
                : new Alert(
                    "totals", Severity.Error, "Could not count the subscriptions, because the database is slow or unavailable.");
            yield break;
        }

        foreach (var kind in Enum.GetValues<ProblemKind>().Where(kind => table.CountWith(kind) > 0))
        {
            yield return kind == ProblemKind.Rejected ? ForRejections(table) : ForProblem(kind, table);
        }

        if (table.NearlyFull > 0)
        {
            yield return new Alert(
                "nearly full queues", AreDraining(table) ? Severity.Warning : Severity.Error,
                $"{Subscriptions(table.NearlyFull, "has", "have")} a nearly full queue. A full queue rejects new events.",
                "subscriptions?nearly_full=true");
        }

        if (table.Overdue > 0)
        {
            yield return new Alert(
                "overdue attempts", Severity.Warning,
                $"{DisplayText.Format(table.Overdue, "attempt")} overdue by more than a minute.",
                "subscriptions?sort=due");
        }

        if (table.Problems.GetValueOrDefault(StatusRules.Unknown) is > 0 and var unknown)
        {
            yield return new Alert(
                "unchecked subscriptions", Severity.Info,
                $"{Subscriptions(unknown, "has", "have")} not been checked since the upgrade. The check runs once all nodes "
                    + "are upgraded.",
                "subscriptions?problem=unknown");
        }
    }

    private static Alert ForProblem(ProblemKind kind, SubscriptionTotals table)
    {
        var count = table.CountWith(kind);
        var are = Subscriptions(count, "is", "are");
        var have = Subscriptions(count, "has", "have");
        // A busy subscription is hardly ever seen as suspended, because each new event ends the suspension.
        var down = table.FailingPastRetries - table.For(Phase.Suspended).FailingPastRetries;
        var (severity, text) = kind switch
        {
            ProblemKind.Suspended => (
                Severity.Error,
                $"{are} suspended{(table.For(Phase.Suspended).LateRetries > 0 ? "" : " after all retries failed")}, with "
                    + $"{DisplayText.Format(table.For(Phase.Suspended).Undelivered, "queued event")}."),
            ProblemKind.Failing when down > 0 => (
                Severity.Error,
                $"{are} failing{(down < count ? $", {DisplayText.Format(down)} of them" : ",")} for longer than the retry "
                    + "schedule. Events are queued, and retries continue while new events arrive."),
            ProblemKind.Failing => (Severity.Info, $"{are} failing and will be retried."),
            ProblemKind.QueueFull when table.Full == count && AreDraining(table) =>
                (Severity.Warning, $"{have} a full queue. Senders are asked to retry new events."),
            ProblemKind.QueueFull => (Severity.Error, $"{have} a full queue. New events are being rejected."),
            ProblemKind.Parked => (
                Severity.Warning,
                $"{have} {DisplayText.Format(table.Parked, "parked event")}. Parked events are not retried until replayed."),
            ProblemKind.ReplayStopped =>
                (Severity.Warning, $"{have} a stopped replay. Events expire unless their replay is continued."),
            ProblemKind.Deferred => (Severity.Info, $"{have} events that are deferred after a refusal."),
            ProblemKind.Behind => (
                Severity.Warning,
                $"{are} {(count == 1 ? "" : "up to ")}{TimeText.Format(table.BacklogAge)} behind."),
            ProblemKind.FilterPassesNothing =>
                (Severity.Warning, $"{have} a filter that passes nothing. Filtered events expire unless they are replayed."),
            ProblemKind.FilterFails => (Severity.Warning, $"{have} a filter that gives errors. Those events are delivered."),
            _ => (Severity.Warning, $"{have} a certificate that has expired or expires soon."),
        };
        var href = kind == ProblemKind.Behind ? BehindHref : StatusText.HrefOf(kind);
        return new Alert($"subscriptions with the status {StatusText.LabelOf(kind)}", severity, text, href);
    }

    /// <summary>A backfill fills a queue too, but its sender is asked to retry.</summary>
    private static bool AreDraining(SubscriptionTotals table) => table.For(Phase.Idle).Draining == table.Full + table.NearlyFull;

    private static string Subscriptions(long count, string singular, string plural) =>
        $"{DisplayText.Format(count, "subscription")} {(count == 1 ? singular : plural)}";
}
