using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Each test has its own node, without API keys.</summary>
[Collection(nameof(Browsers))]
public sealed class StatusCardTests(Chromium chromium) : IClassFixture<Chromium>
{
    private const string Id = "customer-1";
    private const string Route = $"/v1/subscriptions/{Id}";

    [Fact]
    public async Task Lesser_problems_are_folded_and_their_fixes_are_under_More()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Retries=0", "--Webhook:Delivery:OutboxLimit=1");
        var settings = new { callback_url = endpoint.Url, trusted_ca = TestCertificate.Create("CA", isCa: true, days: 9).Pem };
        await node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(settings));
        await node.SendAsync(Id, "queued");
        await node.CallAsync(HttpMethod.Post, $"{Route}/events", "{}", "invalid");

        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.Page.SetViewportSizeAsync(1366, 850);
        await window.GoAsync($"/subscriptions/{Id}");
        await window.SaysAsync("Suspended +3");
        var others = window.By(AriaRole.List, "Other problems");
        await Expect(window.Page.Locator(".status button:visible")).ToHaveTextAsync(["Retry now", "Send test", "More"]);
        await Expect(window.Page.Locator(".events tbody tr").First).ToBeInViewportAsync(new() { Ratio = 0.99f });
        await window.SaysAsync("1 in the last 14 days");
        await Expect(others.GetByText("Latest reason")).ToBeHiddenAsync();
        await others.Locator("summary", new() { HasText = "rejected" }).ClickAsync();
        await window.SaysAsync("Latest reason");
        await window.AssertAccessibleAsync();
        await window.By(AriaRole.Button, "View rejections").ClickAsync();
        await window.By(AriaRole.Button, "Mark all as resolved …").WaitForAsync();
        await Expect(window.Page.Locator(".status")).Not.ToContainTextAsync("UTC");

        await window.OpenMenuAsync("More");
        await Expect(window.Page.Locator(".mud-menu-item")).ToContainTextAsync(
            ["View queue", "View rejections", "Replace trusted CA", "Check my endpoint", "Pause", "portal link", "Cancel"]);
        await window.Page.Locator(".mud-menu-item", new() { HasText = "Replace trusted CA" }).ClickAsync();
        await window.WaitForDialogAsync();
        await window.Labelled("Max concurrent requests").FillAsync("2");
        await window.LeaveDialogAsync("Save");
        await window.SaysAsync("Changes saved");

        await window.OpenMenuAsync("More");
        await window.Page.Locator(".mud-menu-item", new() { HasText = "Pause" }).ClickAsync();
        await window.LeaveDialogAsync("Pause");
        await window.By(AriaRole.Heading, "Delivery is paused").WaitForAsync();
        window.AssertQuiet();
    }

    [Fact]
    public async Task The_page_says_when_delivery_is_off_and_why_a_portal_link_opens_the_operator_s_view()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Enabled=false");
        await node.CreateAsync(Id, "https://example.com/hook");
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.GoAsync($"/subscriptions/{Id}");
        await Expect(window.Page.Locator(".subscription")).ToContainTextAsync("Delivery off");
        await Expect(window.Text("no API keys")).ToHaveCountAsync(0);

        var issued = await node.OkAsync(HttpMethod.Post, $"{Route}/link", "{}");
        await window.Page.GotoAsync(issued.GetProperty("link").GetString()!);
        await window.SaysAsync("no API keys");
    }
}
