using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The overview and cluster pages.</summary>
[Collection(nameof(Browsers))]
public sealed class OverviewPageTests(DashboardCluster cluster, Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task The_overview_reflects_changes_made_on_another_node()
    {
        var customers = new Customers(cluster.Nodes[0]);
        await customers.CreateAsync("figure-1", "https://example.com/hook");
        await using var window = await chromium.OpenAsync(cluster.Nodes[1].Setup.Url);
        await window.SignInAsync(DashboardCluster.Key);
        var figure = window.Page.Locator(".figure", new PageLocatorOptions { HasText = "Paused" }).Locator(".value");
        var paused = int.Parse(await figure.InnerTextAsync());
        using var answer = await cluster.Nodes[0].Api.PostAsync(new Uri("/v1/subscriptions/figure-1/pause", UriKind.Relative), null);
        await Expect(figure).ToHaveTextAsync($"{paused + 1}");
        window.AssertQuiet();
    }

    [Fact]
    public async Task An_alert_keeps_the_focus_and_its_name_when_its_count_changes()
    {
        await new Customers(cluster.Nodes[0]).CreateAsync("counted-1", "https://example.com/hook");
        await RejectAsync("invalid-1");
        await using var window = await chromium.OpenAsync(cluster.Nodes[0].Setup.Url);
        await window.SignInAsync(DashboardCluster.Key);
        var link = window.By(AriaRole.Link, "View: rejected events");
        await link.FocusAsync();
        var focused = await link.ElementHandleAsync();
        var alert = window.Page.Locator(".alerts li", new() { Has = link });
        var before = await alert.InnerTextAsync();

        await RejectAsync("invalid-2");

        await Eventually.TrueAsync(async () => await alert.InnerTextAsync() != before, "the count has changed", seconds: 60);
        Assert.True(await focused.EvaluateAsync<bool>("link => link === document.activeElement"));

        async Task RejectAsync(string eventId)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/counted-1/events");
            request.Content = JsonContent.Create(new { user = new { } });
            request.Headers.Add("Idempotency-Key", eventId);
            using var response = await cluster.Nodes[0].Api.SendAsync(request);
            Assert.False(response.IsSuccessStatusCode);
        }
    }

    [Fact]
    public async Task The_cluster_page_shows_every_nodes_shards_and_an_incomplete_outbox_is_also_on_the_overview()
    {
        var api = cluster.Nodes[0].Api;
        foreach (var id in new[] { "tile-1", "tile-2", "tile-3", "tile-4" })
        {
            await new Customers(cluster.Nodes[0]).CreateAsync(id, "https://example.com/hook");
        }

        await using var window = await chromium.OpenAsync(cluster.Nodes[0].Setup.Url);
        await window.SignInAsync(DashboardCluster.Key);
        await window.GoAsync("/cluster");
        await Expect(window.Page.Locator(".node:has(.shard)")).ToHaveCountAsync(3);
        await WriteCheckpointAsync(isIncomplete: true);
        await Expect(window.Page.Locator("tr", new() { HasText = "lms-1" })).ToContainTextAsync("Incomplete");
        await window.AssertAccessibleAsync();
        await window.GoAsync("/");
        await window.SaysAsync("lms-1 is incomplete");
        await WriteCheckpointAsync(isIncomplete: false);
        await Expect(window.Text("lms-1 is incomplete")).ToHaveCountAsync(0);

        // Otherwise the outbox would go silent during the other tests of this cluster.
        (await api.PostAsync("/v1/outboxes/lms-1/retire", null)).EnsureSuccessStatusCode();
        await window.GoAsync("/cluster");
        await Expect(window.Page.Locator("tr", new() { HasText = "lms-1" })).ToContainTextAsync("Retired");

        async Task WriteCheckpointAsync(bool isIncomplete)
        {
            const string path = "/v1/outboxes/lms-1/checkpoint";
            var epoch = (await api.GetFromJsonAsync<JsonElement>(path)).GetProperty("epoch").GetString();
            using var response = await api.PutAsJsonAsync(path, new { time = DateTimeOffset.UtcNow, epoch, incomplete = isIncomplete });
            response.EnsureSuccessStatusCode();
        }
    }

    [Fact]
    public async Task The_cluster_page_shows_the_oldest_node_and_explains_why_a_node_cannot_down_itself()
    {
        await using var window = await chromium.OpenAsync(cluster.Nodes[0].Setup.Url);
        await window.SignInAsync(DashboardCluster.Key);
        await window.GoAsync("/cluster");
        var rows = window.Page.Locator(".node");
        await Expect(rows).ToHaveCountAsync(3);
        await Expect(rows.Filter(new LocatorFilterOptions { HasText = "oldest" })).ToHaveCountAsync(1);
        await window.OpenMenuAsync($"Actions for {cluster.Nodes[0].ContactPoint}");
        await window.Text("Down …").ClickAsync();
        await window.By(AriaRole.Button, "Down").ClickAsync();
        await window.SaysAsync("cannot mark itself as down");
    }
}
