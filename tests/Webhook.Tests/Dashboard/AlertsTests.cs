using MudBlazor;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Overview;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Dashboard;

public sealed class AlertsTests
{
    private const string First = "akka.tcp://webhook@10.0.0.1:4053";
    private const string Second = "akka.tcp://webhook@10.0.0.2:4053";

    private static readonly NodeReport Healthy = new(100, [5, 5], [5, 5], [0, 0], [0, 0], [0, 0], 2, 0, 0.1, []);
    private static readonly SubscriptionTotals Normal = new(new Dictionary<string, PhaseCount> { ["Idle"] = new(10, 0, 0), ["Paused"] = new(1, 4, 2) }, 9_000);

    [Fact]
    public void There_are_no_alerts_while_nodes_and_endpoints_are_healthy() => Assert.Empty(In(Overview()));

    [Fact]
    public void Nodes_are_healthy_whatever_the_customers_problems_but_only_with_proof()
    {
        Assert.True(Alerts.AreNodesHealthy(Overview(Normal with { Problems = With("suspended") })));
        Assert.False(Alerts.AreNodesHealthy(Overview(Normal, second: null, Member(Second))));
        Assert.False(Alerts.AreNodesHealthy(Overview() with { Table = null }));
    }

    [Fact]
    public void A_lost_node_is_named_once_unless_it_is_back()
    {
        const string gone = "akka.tcp://webhook@10.0.0.3:4053";
        var at = DateTimeOffset.UnixEpoch;
        var lost = new Dictionary<string, DateTimeOffset> { [gone] = at, [First] = at };
        var overview = Overview(Normal, Healthy with { LostMembers = lost }, Member(Second));

        Assert.StartsWith("10.0.0.3:4053 was lost", Assert.Single(In(overview)).Text, StringComparison.Ordinal);
        Assert.False(Alerts.AreNodesHealthy(overview));
        Assert.Single(In(overview with { Reports = overview.Reports.ToDictionary(r => r.Key, _ => overview.Reports[Second]) }));
    }

    [Fact]
    public void A_skipped_catalog_file_is_named_once_and_with_its_node_unless_all_nodes_skip_it()
    {
        var reports = new Dictionary<string, NodeReport?>
        {
            [First] = Healthy with { CatalogProblems = ["both.json"] },
            [Second] = Healthy with { CatalogProblems = ["both.json", "second.json"] },
        };
        var overview = Overview() with { Reports = reports };

        Assert.Collection(
            In(overview),
            alert => Assert.EndsWith("types: both.json", alert.Text, StringComparison.Ordinal),
            alert => Assert.EndsWith("10.0.0.2:4053: second.json", alert.Text, StringComparison.Ordinal));
        Assert.True(Alerts.AreNodesHealthy(overview));
    }

    [Fact]
    public void A_senders_mistake_raises_an_alert_but_leaves_the_nodes_healthy()
    {
        var overview = Overview(Normal, Healthy with { SenderWarning = "Check the ids." }, Member(Second));

        var alert = Assert.Single(In(overview));
        Assert.Equal((Severity.Warning, "Check the ids.", null), (alert.Severity, alert.Text, alert.Href));
        Assert.True(Alerts.AreNodesHealthy(overview));
    }

    [Theory]
    [InlineData("Joining", "member: The node is Joining.")]
    [InlineData("Up", HealthGauges.Starting)]
    public void A_starting_node_raises_one_informational_alert(string status, string fault)
    {
        var alert = Assert.Single(In(Overview(Normal, Healthy with { Faults = [fault] }, Member(Second) with { Status = status })));
        Assert.Equal(Severity.Info, alert.Severity);
        Assert.Contains("starting", alert.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unreachable_member_raises_one_alert_that_is_listed_first()
    {
        var suspended = Normal with { Phases = new Dictionary<string, PhaseCount> { ["Suspended"] = new(1, 1, 0) }, Problems = With("suspended") };
        var alerts = In(Overview(suspended, null, Member(Second) with { Reachable = false }));
        Assert.Equal([Severity.Error, Severity.Error], alerts.Select(t => t.Severity));
        Assert.StartsWith("10.0.0.2:4053 is unreachable.", alerts[0].Text, StringComparison.Ordinal);
        Assert.Equal("cluster", alerts[0].Href);
        Assert.StartsWith("1 subscription is suspended", alerts[1].Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("journal: The database did not answer within 3 s.", 0, 0, 0.0, "10.0.0.2:4053 is unhealthy: journal: The database did not answer within 3 s.")]
    [InlineData(null, 2, 0, 0.0, "2 journal failures")]
    [InlineData(null, 0, 3, 0.0, "3 attempts on 10.0.0.2:4053")]
    [InlineData(null, 0, 0, 42.0, "lag by 42 s")]
    public void Problems_in_a_node_report_become_alerts(string? fault, int journal, int late, double lag, string text)
    {
        var report = Healthy with { Faults = fault is null ? [] : [fault], JournalFailures = [0, journal], Late = [0, late], SummaryLag = lag };
        Assert.Contains(text, Assert.Single(In(Overview(Normal, report, Member(Second)))).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Incomplete_is_the_only_outbox_status_that_raises_an_alert()
    {
        string[] statuses = ["current", "behind", "resending", "incomplete"];
        var outboxes = statuses.Select(status => new OutboxView($"lms-{status}", status, 0, default, "epoch", default));
        var alert = Assert.Single(In(Overview() with { Outboxes = [.. outboxes] }));
        Assert.Equal((Severity.Error, "cluster"), (alert.Severity, alert.Href));
        Assert.Contains("lms-incomplete", alert.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "lms-0 has been silent since 0001-01-01")]
    [InlineData(2, "2 outboxes")]
    public void Silent_outboxes_raise_one_alert(int count, string text)
    {
        var outboxes = Enumerable.Range(0, 3)
            .Select(i => new OutboxView($"lms-{i}", "current", 0, default, "epoch", default) { Silent = i < count });
        var alert = Assert.Single(In(Overview() with { Outboxes = [.. outboxes] }));
        Assert.Equal((Severity.Error, "cluster"), (alert.Severity, alert.Href));
        Assert.Contains(text, alert.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_warnings_become_warning_alerts()
    {
        var alert = Assert.Single(In(Overview(Normal, Healthy with { Warnings = ["The certificate for https ends on 2026-01-09."] }, Member(Second))));
        Assert.Equal((Severity.Warning, "10.0.0.2:4053: The certificate for https ends on 2026-01-09."), (alert.Severity, alert.Text));
    }

    [Fact]
    public void Failures_older_than_a_minute_raise_no_alert()
    {
        long[] long_ago = [9, 0, 0, 0, 0, 0, 0, 0];
        Assert.Empty(In(Overview(Normal, Healthy with { JournalFailures = long_ago, Late = long_ago }, Member(Second))));
    }

    [Fact]
    public void Unresponsive_nodes_mixed_versions_and_leaving_nodes_raise_alerts()
    {
        Assert.Contains("did not respond", Assert.Single(In(Overview(Normal, null, Member(Second)))).Text, StringComparison.Ordinal);
        Assert.Contains(
            "different versions",
            Assert.Single(In(Overview(Normal, Healthy, Member(Second) with { Version = "0.2.0" }))).Text,
            StringComparison.Ordinal);
        Assert.Equal("10.0.0.2:4053 is Leaving.", Assert.Single(In(Overview(Normal, Healthy, Member(Second) with { Status = "Leaving" }))).Text);
    }

    [Fact]
    public void Subscription_alerts_link_to_the_filtered_list()
    {
        var bad = new SubscriptionTotals(
            new Dictionary<string, PhaseCount>
            {
                ["Suspended"] = new(2, 7, 0),
                ["Idle"] = new(5, 0, 4, NearlyFull: 1),
                ["Waiting"] = new(3, 3, 0, Overdue: 3)
            },
            9_000)
        {
            Problems = new Dictionary<string, int> { ["suspended"] = 2, ["parked"] = 1 },
        };
        var alerts = In(Overview(bad));
        Assert.Equal(
            [
                "subscriptions?problem=suspended", "subscriptions?nearly_full=true", "subscriptions?problem=parked",
                "subscriptions?sort=due",
            ],
            alerts.Select(t => t.Href));
        Assert.Contains("4 parked events", alerts[2].Text, StringComparison.Ordinal);
        Assert.Contains("3 attempts overdue", alerts[3].Text, StringComparison.Ordinal);
        var blind = Assert.Single(In(Overview() with { Table = null }));
        Assert.Equal(Severity.Error, blind.Severity);
    }

    [Fact]
    public void A_count_that_is_still_running_is_neither_an_error_nor_good_news() =>
        Assert.Equal(Severity.Info, Assert.Single(In(Overview() with { Table = null, IsCounting = true })).Severity);

    [Theory]
    [InlineData(1, "subscriptions/acme")]
    [InlineData(40, "subscriptions?problem=rejected")]
    public void Final_rejections_are_an_error_that_names_the_field(int subscriptions, string href)
    {
        var row = new SubscriptionListRow("acme", "example.com", "Idle", 0, 0, null, 1, 1)
        {
            Rejected = new RejectionSummary(30, HasMore: false, DateTimeOffset.UnixEpoch, RejectReason.Invalid, "The field user.id is missing."),
        };
        var all = Normal with { Problems = With("rejected", subscriptions), FirstRejected = [row], AllRejected = row.Rejected };
        var alert = Assert.Single(In(Overview(all)));
        Assert.Equal((Severity.Error, href), (alert.Severity, alert.Href));
        Assert.Matches("^(acme|40 subscriptions).*30 events.*user.id", alert.Text);
    }

    [Fact]
    public void A_full_queue_is_not_called_nearly_full() => Assert.Contains(
        "a full queue.",
        Assert.Single(
            In(Overview(Normal with
            {
                Phases = new Dictionary<string, PhaseCount> { ["Paused"] = new(1, 10_000, 0, Full: 1) },
                Problems = With("queue_full")
            }))).Text,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("Idle", 2, Severity.Warning)]
    [InlineData("Idle", 1, Severity.Error)]
    [InlineData("Paused", 2, Severity.Error)]
    public void Full_queues_are_only_a_warning_while_all_are_draining(string phase, int draining, Severity severity)
    {
        var phases = new Dictionary<string, PhaseCount> { [phase] = new(2, 19_000, 0, NearlyFull: 1, Full: 1, Draining: draining) };
        Assert.Equal([severity, severity], In(Overview(Normal with { Phases = phases, Problems = With("queue_full") })).Select(alert => alert.Severity));
    }

    [Fact]
    public void An_endpoint_that_is_within_its_retry_schedule_is_only_information()
    {
        var alert = Assert.Single(In(Overview(Normal with
        {
            Phases = new Dictionary<string, PhaseCount> { ["Waiting"] = new(1, 1, 0) },
            Problems = With("failing")
        })));
        Assert.Equal((Severity.Info, "subscriptions?problem=failing"), (alert.Severity, alert.Href));
    }

    [Theory]
    [InlineData("Suspended")]
    [InlineData("Waiting")]
    [InlineData("Idle")]
    public void An_endpoint_that_has_outlasted_its_retries_is_one_error_even_if_new_events_end_each_suspension(string phase)
    {
        var down = Normal with { Phases = new Dictionary<string, PhaseCount> { [phase] = new(1, 40, 0, FailingPastRetries: 1) } };
        Assert.Equal(Severity.Error, Assert.Single(In(Overview(down with { Problems = With(phase == "Suspended" ? "suspended" : "failing") }))).Severity);
    }

    [Fact]
    public void A_subscription_that_is_behind_raises_a_warning_with_its_delay()
    {
        var now = DateTimeOffset.UnixEpoch.AddYears(56);
        var phases = new Dictionary<string, PhaseCount>
        {
            ["Idle"] = new(5, 900, 0, Behind: 1, OldestQueuedAt: now.AddHours(-3)),
            ["Paused"] = new(1, 4, 0, Behind: 1, OldestQueuedAt: now.AddDays(-9)),
        };
        var alert = Assert.Single(In(Overview(Normal with { Phases = phases, CountedAt = now, Problems = With("behind") })));
        Assert.Equal((Severity.Warning, Alerts.BehindHref), (alert.Severity, alert.Href));
        Assert.Matches("^1 .*3 hours behind", alert.Text);
    }

    [Fact]
    public void A_database_that_lost_records_is_an_error_with_the_time_although_all_nodes_are_healthy()
    {
        var since = new DateTimeOffset(2026, 3, 1, 12, 0, 7, TimeSpan.Zero);
        var report = Healthy with { Losses = [new LossResult(since, since.AddMinutes(1))] };
        var alert = Assert.Single(In(Overview(Normal, report, Member(Second))));
        Assert.Equal(Severity.Error, alert.Severity);
        Assert.Contains("2026-03-01 12:00:07 UTC", alert.Text, StringComparison.Ordinal);
        Assert.Contains("incomplete", alert.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_loss_has_one_alert_with_the_worst_result_that_a_node_reports()
    {
        var noon = new DateTimeOffset(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
        var repaired = new LossResult(noon, noon.AddMinutes(1)) { Missing = Missing.Nothing, IsFinal = true };
        var incomplete = new LossResult(noon.AddSeconds(1), noon.AddMinutes(1)) { Nodes = ["node-3:4053"], IsFinal = true };
        var later = repaired with { Since = noon.AddHours(1), Until = noon.AddHours(2) };

        var alerts = In(Overview(Normal, Healthy with { Losses = [repaired, incomplete, later] }, Member(Second)));

        Assert.Equal([Severity.Error, Severity.Warning], alerts.Select(alert => alert.Severity));
        Assert.Matches("12:00:00 UTC.*12:01:00 UTC.*incomplete.*node-3:4053", alerts[0].Text);
        Assert.Matches("13:00:00 UTC.*repaired", alerts[1].Text);
    }

    [Fact]
    public void Each_problem_and_an_unknown_status_raise_an_alert_that_links_to_those_subscriptions() => Assert.All(
        ProblemQuery.Names.Except([ProblemQuery.Any, ProblemQuery.None, "rejected"]),
        name => Assert.StartsWith(
            $"subscriptions?problem={name}",
            Assert.Single(In(Overview(Normal with { Problems = With(name) }))).Href,
            StringComparison.Ordinal));

    private static Dictionary<string, int> With(string problem, int subscriptions = 1) => new() { [problem] = subscriptions };

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Overdue_late_retries_raise_no_alert_and_do_not_count_as_failed(int scheduled)
    {
        var suspended = new PhaseCount(1, 1, 0, Overdue: scheduled, LateRetries: scheduled);
        var totals = new SubscriptionTotals(new Dictionary<string, PhaseCount> { ["Suspended"] = suspended }, 9_000);

        var alert = Assert.Single(In(Overview(totals with { Problems = With("suspended") })));
        Assert.Equal(scheduled == 0, alert.Text.Contains("all retries failed", StringComparison.Ordinal));
    }

    private static IReadOnlyList<Alert> In(OverviewData overview) => Alerts.From(overview);

    private static MemberView Member(string address) => new(address, [], "Up", true, "0.1.0", false);

    private static OverviewData Overview() => Overview(Normal);

    private static OverviewData Overview(SubscriptionTotals table) => Overview(table, Healthy, Member(Second));

    private static OverviewData Overview(SubscriptionTotals table, NodeReport? second, MemberView other) => new(
        new ClusterView(First, [Member(First), other], null),
        new Dictionary<string, NodeReport?> { [First] = Healthy, [Second] = second },
        table);
}
