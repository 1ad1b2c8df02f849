using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>A browser aborts its requests when its network changes, and Blazor does not retry a first connection.</summary>
[Collection(nameof(Browsers))]
public sealed class PageLoadTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Theory]
    [InlineData("**/blazor.web*.js")]
    [InlineData("**/_blazor/negotiate*")]
    public async Task A_page_that_fails_to_connect_says_to_reload_it(string lostRequest)
    {
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.Page.RouteAsync(lostRequest, route => route.AbortAsync(), new() { Times = 1 });

        await Window.Page.GotoAsync("/subscriptions");

        await Window.SaysAsync("reload the page");
        await Window.Page.ReloadAsync();
        await Window.By(AriaRole.Heading, "Subscriptions").WaitForAsync();
        await Expect(Window.Text("reload the page")).ToBeHiddenAsync();
    }
}
