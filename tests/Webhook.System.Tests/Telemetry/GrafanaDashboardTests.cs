using System.Text.Json.Nodes;
using Webhook.Harness.Monitoring;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Telemetry;

/// <summary>Runs the tiles' queries in a real Prometheus, and applies their thresholds. Grafana itself does not run.</summary>
public sealed class GrafanaDashboardTests
{
    private const string Key = "operator-key-of-the-dashboard-test";

    private static readonly JsonNode[] Tiles =
    [
        .. JsonNode.Parse(Repository.Read("monitoring", "grafana", "webhook.json"))!["panels"]!.AsArray()
            .OfType<JsonNode>().Where(panel => (string?)panel["type"] == "stat"),
    ];

    [Fact]
    public async Task No_tile_is_green_once_every_node_is_dead()
    {
        // A range query would keep showing the last value from before the outage.
        Assert.All(Tiles, tile => Assert.True((bool?)tile["targets"]![0]!["instant"]));
        using var node = new NodeProcess(new NodeSetup { OperatorKey = Key });
        await node.StartAsync();
        await using var prometheus = await PrometheusServer.StartAsync("groups: []", $"127.0.0.1:{node.Setup.HttpPort}", Key);
        await AwaitTilesAsync(prometheus, "blue 0", "green 0", "green 0", "green 0", "green 1", "blue 0");

        node.Kill();

        await AwaitTilesAsync(prometheus, "text", "text", "text", "red 1", "red 0", "text");
    }

    [Fact]
    public async Task A_node_that_can_store_events_but_not_deliver_them_is_not_shown_as_working()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var proxy = new RawEndpoint("HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n");
        using var node = new NodeProcess(
            new NodeSetup { OperatorKey = Key, Settings = [$"--Webhook:Delivery:Proxy=http://127.0.0.1:{proxy.Port}"] });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", endpoint.Url);
        await using var prometheus = await PrometheusServer.StartAsync("groups: []", $"127.0.0.1:{node.Setup.HttpPort}", Key);
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [node.ContactPoint] });

        // A subscription's queued count may be off by one during a delivery, so a single event would not show.
        await sender.SendAsync(Lessons.Sample("customer-1", "event-1"));
        await sender.SendAsync(Lessons.Sample("customer-1", "event-2"));

        await AwaitTilesAsync(prometheus, "blue 2", "green 0", "green 0", "green 0", "red 0", "blue 0");
        Assert.Equal(1, await prometheus.QueryAsync("""webhook_health{check="journal"}"""));
    }

    [Fact]
    public async Task A_node_that_cannot_join_a_cluster_is_not_shown_as_working()
    {
        var absentSeed = new NodeSetup().ContactPoint;
        using var node = new NodeProcess(new NodeSetup { OperatorKey = Key, SeedNodes = [absentSeed] });
        await node.StartAsync(untilReady: false);
        await using var prometheus = await PrometheusServer.StartAsync("groups: []", $"127.0.0.1:{node.Setup.HttpPort}", Key);

        await Eventually.TrueAsync(
            async () => await prometheus.QueryAsync("""min(webhook_health{check=~"journal|schema|delivery"})""") == 1,
            "the node can use its database", seconds: 90);

        Assert.Equal("red 0", await RenderAsync(prometheus, Tiles.Single(tile => (string?)tile["title"] == "Working nodes")));
    }

    [Fact]
    public void The_scrape_job_of_the_manual_has_the_interval_that_Grafana_assumes() =>
        Assert.Contains("scrape_interval: 15s", Repository.Read("docs", "monitoring.md"), StringComparison.Ordinal);

    private static async Task AwaitTilesAsync(PrometheusServer prometheus, params string[] expected)
    {
        string[] shown = [];
        await Eventually.TrueAsync(
            async () =>
            {
                shown = await Task.WhenAll(Tiles.Select(tile => RenderAsync(prometheus, tile)));
                return shown.SequenceEqual(expected);
            },
            () => $"the tiles show {string.Join(", ", expected)}; they show {string.Join(", ", shown)}",
            TimeSpan.FromSeconds(90));
    }

    /// <summary>A tile's colour and value. Without data, a tile has the colour of its base step.</summary>
    private static async Task<string> RenderAsync(PrometheusServer prometheus, JsonNode tile)
    {
        var value = await prometheus.QueryAsync((string)tile["targets"]![0]!["expr"]!);
        var steps = tile["fieldConfig"]!["defaults"]!["thresholds"]!["steps"]!.AsArray();
        var step = steps.Last(step => step!["value"] is null || (double?)step["value"] <= value);
        return $"{step!["color"]} {value}".TrimEnd();
    }
}
