using System.Globalization;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class AttemptsSectionTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string Id = "outage-1";

    [Fact]
    public async Task A_customer_finds_an_outage_and_its_failed_attempts_behind_later_deliveries()
    {
        Endpoint.Answer = _ => new Reply(401, "echoed text");
        await Customers.CreateAsync(Id, Endpoint.Url, events: 21);
        // Each resume causes at least one more failure, until they fill more than a page.
        while (Endpoint.All.Count is < 26 and var count)
        {
            await ResumeAsync();
            await Endpoint.CountAsync(count + 1);
        }

        await Customers.UntilAsync(Id, view => view.GetProperty("phase").ValueEquals("Suspended"), "delivery is suspended");
        Endpoint.Answer = _ => 200;
        await ResumeAsync();
        await Customers.UntilAsync(Id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue drains");

        await Window.Page.GotoAsync(await Customers.LinkAsync(Id));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.OpenTabAsync("Attempts");
        await Window.SaysAsync("last 20 attempts");
        await Expect(Window.By(AriaRole.Table, "Recent outages")).ToContainTextAsync("HTTP 401");
        await Expect(Window.Page.Locator(".daily li.interrupted").First).ToContainTextAsync("delivery interrupted");
        await Expect(Window.Page.Locator(".daily li").First).Not.ToContainTextAsync("interrupted");

        await Window.By(AriaRole.Link, "Failed").ClickAsync();
        var failed = Window.By(AriaRole.Table, "Failed attempts");
        await Expect(failed.Locator(".outcome-failed")).ToHaveCountAsync(25);
        await Expect(failed).Not.ToContainTextAsync("echoed text");
        await Window.By(AriaRole.Button, "Next").ClickAsync();
        await Expect(failed.Locator("tbody tr").Last.GetByRole(AriaRole.Button)).ToHaveTextAsync(Endpoint.All[0].WebhookId);
        await Window.By(AriaRole.Button, "Previous").WaitForAsync();
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("outage-desktop");
        await Window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 800);
        await Window.AssertNoSidewaysScrollAsync();
        await Window.ShootAsync("outage-phone");
        await Window.By(AriaRole.Button, "Previous").ClickAsync();
        await Expect(failed.Locator(".outcome-failed")).ToHaveCountAsync(25);
        await Window.OpenTabAsync("Events");
        await Window.By(AriaRole.Table, "Events").WaitForAsync();
        Window.AssertQuiet();
    }

    [Fact]
    public async Task An_empty_list_of_failed_attempts_names_the_retention_cutoff()
    {
        await Customers.CreateAsync("outage-none", Endpoint.Url, events: 1);
        await Customers.UntilAsync("outage-none", view => view.GetProperty("delivered").GetInt32() == 1, "it is delivered");
        await Window.Page.GotoAsync(await Customers.LinkAsync("outage-none"));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.OpenTabAsync("Attempts");

        await Window.By(AriaRole.Link, "Failed").ClickAsync();

        var cutoff = await Window.Page.Locator("p.empty local-time").GetAttributeAsync("datetime");
        var age = DateTimeOffset.UtcNow - DateTimeOffset.Parse(cutoff!, CultureInfo.InvariantCulture);
        Assert.Equal(3, age.TotalDays, tolerance: 0.1);
        Window.AssertQuiet();
    }

    private async Task ResumeAsync()
    {
        using var done = await Cluster.Nodes[0].Api.PostAsync(new Uri($"/v1/subscriptions/{Id}/resume", UriKind.Relative), null);
        done.EnsureSuccessStatusCode();
    }
}
