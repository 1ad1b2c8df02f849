using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Where the pages show what is wrong: the subscription list and rejected events.</summary>
[Collection(nameof(Browsers))]
public sealed class StatusPagesTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task The_list_has_one_line_per_subscription_and_sorts_by_its_columns()
    {
        await Customers.CreateAsync(
            "sorted-a-northwind-traders-international-emea",
            "https://prod-27.westeurope.logic.integration.northwind-traders.example/hook");
        await Customers.CreateAsync("sorted-b", Endpoint.UrlOf("well"), events: 1);
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions?search=sorted-&sort=nonsense&skip=many");
        var rows = Window.Page.Locator("tbody tr");
        await Expect(rows.Last.Locator(".delivery")).ToContainTextAsync("ago");
        Assert.InRange((await rows.First.BoundingBoxAsync())!.Height, 0, 48);

        await Window.By(AriaRole.Link, "Last delivery").ClickAsync();
        await Expect(rows.Locator(".id")).ToContainTextAsync(["sorted-b", "sorted-a"]);
        await Expect(Window.By(AriaRole.Columnheader, "Last delivery")).ToHaveAttributeAsync("aria-sort", "descending");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Rejections_on_any_node_are_shown_to_staff_and_to_the_customer()
    {
        await Customers.CreateAsync("rejected-1", Endpoint.UrlOf("well"));
        var elsewhere = new Customers(Cluster.Nodes[1]);
        await Assert.ThrowsAsync<HttpRequestException>(() => elsewhere.SendAsync("rejected-1", "lesson.1"));
        await Assert.ThrowsAsync<HttpRequestException>(() => elsewhere.SendAsync("rejectde-1", "lesson-1"));

        await Window.Page.GotoAsync(await Customers.LinkAsync("rejected-1"));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.OpenTabAsync("Rejections");
        await Expect(Window.Page.Locator(".tab-panel")).ToContainTextAsync("Idempotency-Key");
        await Expect(Window.Page.Locator("section.status.tone-bad h2")).ToContainTextAsync("rejected");
        await Window.AssertAccessibleAsync();
        Window.AssertQuiet();

        await Window.Page.Context.ClearCookiesAsync();
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.SaysAsync("rejectde-1");
        await Window.GoAsync("/subscriptions?problem=rejected&search=rejected-1");
        await Window.SaysAsync("Events rejected");
        await Window.GoAsync("/subscriptions/rejected-1?tab=rejections");
        await Window.SaysAsync("Idempotency-Key");
        await Window.OpenDialogAsync("Mark all as resolved …");
        await Window.By(AriaRole.Button, "Mark as resolved").ClickAsync();
        await Window.SaysAsync("Ready for the first event");
    }
}
