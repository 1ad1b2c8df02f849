using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Cluster.Sweeps;
using Webhook.Harness.Databases;
using Webhook.Harness.Monitoring;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Tests.Telemetry;

public sealed partial class PrometheusAlertTests
{
    private const string Key = "operator-key-of-the-alert-test";
    private static readonly string Rules = Repository.Read("monitoring", "prometheus", "alerts.yaml");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Promtool_accepts_the_rules_and_the_configuration_and_each_alert_fires_when_it_should_and_not_before()
    {
        var folder = Repository.PathOf("monitoring", "prometheus");
        await ToolRun.OfAsync("promtool", "check", "rules", Path.Combine(folder, "alerts.yaml"));
        await ToolRun.OfAsync("promtool", "check", "config", "--syntax-only", Path.Combine(folder, "prometheus.yaml"));
        await ToolRun.OfAsync("promtool", "test", "rules", Path.Combine(folder, "alerts.test.yaml"));
        var tests = Repository.Read("monitoring", "prometheus", "alerts.test.yaml");
        var manual = Repository.Read("docs", "monitoring.md");
        Assert.All(AlertNames(), name =>
        {
            Assert.Contains($"alertname: {name}\n        exp_alerts:", tests, StringComparison.Ordinal);
            Assert.Contains($"docs/monitoring.md#{name.ToLowerInvariant()}\n", Rules, StringComparison.Ordinal);
            var severity = Regex.Match(Rules, $@"alert: {name}\n(?:(?!- alert:).)*?severity: (\w+)", RegexOptions.Singleline).Groups[1].Value;
            Assert.Contains($"### {name}\n\n**{severity}.** ", manual, StringComparison.OrdinalIgnoreCase);
        });
    }

    [Fact]
    public async Task A_suspended_subscription_of_a_real_node_makes_a_real_Prometheus_fire_and_every_metric_of_rules_and_dashboard_is_there()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(received => received.WebhookId == "event-1" ? 200 : 500);
        using var folder = new TempFolder();
        using var authority = ShortKeys.Open(folder.Path);
        using var node = new NodeProcess(new NodeSetup
        {
            OperatorKey = Key,
            Settings =
            [
                "--Webhook:Delivery:Retries=0", $"--Webhook:Remoting:Tls:CertificatePath={authority.Issue("node")}",
                $"--Webhook:Remoting:Tls:AuthorityPath={authority.CertificatePath}",
            ],
        });
        await node.StartAsync();
        // The retention gauge is absent until a first sweep is due.
        await Database.Open(DatabaseProvider.Sqlite, node.Setup.DatabaseIn(node.Folder).ConnectionString)
            .ExecuteAsync($"UPDATE {SweepTable.Name} SET opened_at = 0 WHERE id = {(int)Sweep.Retention}", []);
        await node.CreateSubscriptionAsync("alerting", endpoint.Url);
        await SendAsync(node, "event-1");
        await SendAsync(node, "event-2");

        // Use the real alert rules, without their "for" durations.
        await using var prometheus = await PrometheusServer.StartAsync(Lasting().Replace(Rules, ""), $"127.0.0.1:{node.Setup.HttpPort}", Key);
        IReadOnlyDictionary<string, string> firing = new Dictionary<string, string>();
        await Eventually.TrueAsync(
            async () => (firing = await prometheus.FiringAsync()).Keys.SequenceEqual(["WebhookSubscriptionsSuspended"]),
            () => $"only this alert fires; these do: {string.Join(", ", firing.Keys)}");
        Assert.StartsWith("Failing subscriptions: 1.", firing["WebhookSubscriptionsSuspended"], StringComparison.Ordinal);

        var metrics = "";
        await Eventually.TrueAsync(
            async () => (metrics = await node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative)))
                .Contains("\nwebhook_retention_sweep_age_seconds", StringComparison.Ordinal),
            "the retention gauge is reported");
        // The gauge of losses has a series only after a loss, and LaggingStandbyTests reads it.
        var names = MetricNames(Rules).Concat(MetricNames(DashboardQueries())).Except(["webhook_database_loss"]);
        Assert.All(names, name => Assert.Matches($@"(?m)^{name}[{{ ]", metrics));
    }

    private static async Task SendAsync(NodeProcess node, string eventId)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/alerting/events")
        {
            Content = new ByteArrayContent(LessonPayload.Render(Lessons.Sample("alerting", eventId))) { Headers = { { "Content-Type", "application/json" } } },
            Headers = { { "Idempotency-Key", eventId } },
        };
        using var answer = await node.Api.SendAsync(request);
        answer.EnsureSuccessStatusCode();
    }

    private static IEnumerable<string> AlertNames() => Alert().Matches(Rules).Select(m => m.Groups[1].Value);

    private static IEnumerable<string> MetricNames(string text) => Metric().Matches(text).Select(m => m.Value).Distinct();

    private static string DashboardQueries()
    {
        var dashboard = JsonSerializer.Deserialize<JsonElement>(Repository.Read("monitoring", "grafana", "webhook.json"));
        return string.Join('\n', dashboard.GetProperty("panels").EnumerateArray()
            .SelectMany(p => p.GetProperty("targets").EnumerateArray())
            .Select(t => t.GetProperty("expr").GetString()));
    }

    [GeneratedRegex(@"alert: (\w+)")]
    private static partial Regex Alert();

    /// <summary>Matches a node's metrics. The outbox's metrics come from senders.</summary>
    [GeneratedRegex(@"\bwebhook_(?!outbox_)\w+\b")]
    private static partial Regex Metric();

    [GeneratedRegex(@"(?m)^\s*for: \w+\n")]
    private static partial Regex Lasting();
}
