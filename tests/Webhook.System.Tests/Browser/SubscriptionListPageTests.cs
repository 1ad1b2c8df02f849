using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class SubscriptionListPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private ILocator Rows => Window.Page.Locator("tbody tr");

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Window.SignInAsync(DashboardCluster.Key);
    }

    [Fact]
    public async Task A_host_selects_and_counts_only_its_own_subscriptions()
    {
        await Customers.CreateAsync("hosted-1", "https://render.test/a");
        await Customers.CreateAsync("hosted-2", "https://render.test/b");
        await Customers.CreateAsync("hosted-3", "https://hooks.surrender.test/c");
        await Window.GoAsync("/subscriptions?search=render.test");
        await Window.SaysAsync("3 subscriptions match");

        await Window.Labelled("Exact host").FillAsync("https://render.test/a?token=hidden");

        await Window.SaysAsync("2 subscriptions match");
        await Expect(Rows).ToHaveCountAsync(2);
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("list-host");
        await Expect(Window.By(AriaRole.Button, "Bulk actions")).ToHaveCountAsync(0);
        await Window.By(AriaRole.Link, "Select the whole host").ClickAsync();
        await Expect(Window.Labelled("Exact host")).ToHaveValueAsync("render.test");
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Pause all …").ClickAsync();
        await Window.SaysAsync("with the host render.test,");
        await Window.By(AriaRole.Button, "Pause 2 subscriptions").WaitForAsync();
        Window.AssertQuiet();
    }

    [Theory]
    [InlineData("search=shared+https://shared.test/a")]
    [InlineData("search=shared&host=shared.test/a")]
    [InlineData("search=shared&host=shared.test:8443")]
    public async Task A_url_offers_no_bulk_action_until_its_whole_host_is_selected(string query)
    {
        await Customers.CreateAsync("shared-host-1", "https://shared.test/a");
        await Window.GoAsync($"/subscriptions?{query}");
        await Window.SaysAsync("matches only the host shared.test");
        await Window.By(AriaRole.Button, "New subscription").WaitForAsync();
        await Expect(Window.By(AriaRole.Button, "Bulk actions")).ToHaveCountAsync(0);

        await Window.By(AriaRole.Link, "Select the whole host").ClickAsync();

        await Window.By(AriaRole.Button, "Bulk actions").WaitForAsync();
        await Expect(Window.Page.GetByLabel("Search by")).ToHaveValueAsync("shared");
        await Expect(Window.Labelled("Exact host")).ToHaveValueAsync("shared.test");
    }

    [Theory]
    [InlineData("after=zzz")]
    [InlineData("before=0")]
    [InlineData("order=desc&skip=50")]
    public async Task An_emptied_page_leads_to_the_first_page_of_its_matches(string page)
    {
        await Customers.CreateAsync("emptied-1", "https://emptied.test/");
        await Window.GoAsync($"/subscriptions?host=nobody.test&{page}");
        await Window.SaysAsync("No matching subscriptions");
        await Window.GoAsync($"/subscriptions?host=emptied.test&{page}");

        await Window.By(AriaRole.Link, "Go to the first page").ClickAsync();

        await Window.SaysAsync("1 subscription matches");
    }

    [Fact]
    public async Task Resume_all_names_the_pauses_that_it_ends_and_counts_only_what_it_changed()
    {
        var api = Cluster.Nodes[0].Api;
        foreach (var name in new[] { "a", "b", "c", "cancelled", "running" })
        {
            await Customers.CreateAsync($"resumed-{name}", "https://resumed.test/");
        }

        foreach (var name in new[] { "a", "b", "c" })
        {
            (await api.PostAsync($"/v1/subscriptions/resumed-{name}/pause", null)).EnsureSuccessStatusCode();
        }

        (await api.DeleteAsync("/v1/subscriptions/resumed-cancelled")).EnsureSuccessStatusCode();
        await Window.GoAsync("/subscriptions?host=resumed.test");
        await Expect(Rows.Locator("td.state")).ToContainTextAsync(["Paused", "Paused", "Paused", "Cancelled", "Healthy"]);

        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Resume all …").ClickAsync();

        await Window.SaysAsync("This ends 3 pauses, no matter who began them: resumed-a, resumed-b, resumed-c");
        await Window.SaysAsync("Left out: 2 subscriptions");
        await Window.AssertAccessibleAsync();
        await Window.By(AriaRole.Button, "Resume 3 subscriptions").ClickAsync();
        await Window.SaysAsync("Finished. 3 of 3");
        await Window.GoAsync("/audit");
        await Expect(Rows.Filter(new() { HasText = "with the host resumed.test" })).ToContainTextAsync("subscriptions: 3,");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Resume_all_with_a_status_filter_names_the_pauses_that_it_keeps()
    {
        string[] ids = ["kept-before", "kept-failing", "kept-late"];
        foreach (var id in ids)
        {
            await Customers.CreateAsync(id, Endpoint.UrlOf("locked"), events: 1);
            await Customers.UntilAsync(id, view => view.GetProperty("phase").ValueEquals("Suspended"), "delivery is suspended");
        }

        await Cluster.Nodes[0].CommandAsync("kept-before", "pause");
        await Window.GoAsync("/subscriptions?search=kept-&problem=suspended");
        await Expect(Rows.Locator("td.main")).ToHaveTextAsync(["kept-failing", "kept-late"]);
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Resume all …").ClickAsync();
        await Window.SaysAsync("leaves out pauses: kept-before");

        await Cluster.Nodes[1].CommandAsync("kept-late", "pause");
        await Expect(Rows.Locator("td.main")).ToHaveTextAsync(["kept-failing"]);
        await Window.By(AriaRole.Button, "Resume 2 subscriptions").ClickAsync();

        await Window.SaysAsync("leaves out pauses: kept-before, kept-late");
    }

    [Fact]
    public async Task Resume_all_keeps_the_pauses_that_began_after_its_dialog_opened()
    {
        string[] ids = ["late-again", "late-named", "late-new"];
        foreach (var id in ids)
        {
            await Customers.CreateAsync(id, "https://late.test/");
        }

        await Cluster.Nodes[0].CommandAsync("late-again", "pause");
        await Cluster.Nodes[0].CommandAsync("late-named", "pause");
        await Window.GoAsync("/subscriptions?host=late.test");
        await Expect(Rows.Locator("td.state")).ToContainTextAsync(["Paused", "Paused", "Healthy"]);
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Resume all …").ClickAsync();
        await Window.SaysAsync("This ends 2 pauses");

        await Cluster.Nodes[1].CommandAsync("late-again", "resume");
        await Cluster.Nodes[1].CommandAsync("late-again", "pause");
        await Cluster.Nodes[1].CommandAsync("late-new", "pause");
        await Expect(Rows.Locator("td.state")).ToContainTextAsync(["Paused", "Paused", "Paused"]);
        await Window.By(AriaRole.Button, "Resume 2 subscriptions").ClickAsync();

        await Window.SaysAsync("Finished. 1 of");
        await Window.SaysAsync("late-new: The subscription was paused in the meantime");
        await Window.ShootAsync("resume-all-skipped", isWhole: false);
        var views = await Task.WhenAll(ids.Select(Customers.ViewAsync));
        Assert.Equal(["Paused", "Idle", "Paused"], views.Select(view => view.GetProperty("phase").GetString()));
    }

    [Fact]
    public async Task The_next_page_starts_at_its_first_row()
    {
        // Other tests of this cluster look for their subscriptions on the first page.
        var ids = Enumerable.Range(100, 100).Select(i => $"zz-paged-{i}");
        await Task.WhenAll(ids.Select(id => Customers.CreateAsync(id, "https://paged.test/")));
        await Window.GoAsync("/subscriptions?host=paged.test");
        await Window.SaysAsync("100 subscriptions match");

        await Window.By(AriaRole.Link, "Next").ClickAsync();

        await Expect(Window.By(AriaRole.Link, "zz-paged-150")).ToBeInViewportAsync();
        await Window.ShootAsync("list-next", isWhole: false);
        await Window.By(AriaRole.Link, "Previous").ClickAsync();
        await Expect(Window.By(AriaRole.Link, "zz-paged-100")).ToBeInViewportAsync();
        await Window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 800);
        await Window.AssertNoSidewaysScrollAsync();
        Window.AssertQuiet();
    }
}
