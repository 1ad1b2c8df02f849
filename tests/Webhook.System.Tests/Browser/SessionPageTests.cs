using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Sessions across tabs, sites and nodes, and session expiry.</summary>
[Collection(nameof(Browsers))]
public sealed class SessionPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task Portal_and_operator_sessions_opened_in_different_tabs_coexist()
    {
        await Customers.CreateAsync("tabs-1", Endpoint.UrlOf("well"));
        await Customers.CreateAsync("tabs-2", Endpoint.UrlOf("well"));
        var (second, key, lateKey) = (await NewTabAsync(), await NewTabAsync(), await NewTabAsync());
        await Window.Page.GotoAsync(await Customers.LinkAsync("tabs-1"));
        await second.GotoAsync(await Customers.LinkAsync("tabs-2"));
        await key.GotoAsync("/sign-in");
        await lateKey.GotoAsync("/sign-in?from=%2Fcluster");

        await OpenAsync(second, "tabs-2");
        await OpenAsync(Window.Page, "tabs-1");
        await second.ReloadAsync();
        await ShowsAsync(second, "tabs-2");
        await Expect(second.GetByRole(AriaRole.Navigation, new() { Name = "Main" })).ToHaveCountAsync(0);

        await SignInAsync(key, "Overview");
        await SignInAsync(lateKey, "Cluster");
        await second.ReloadAsync();
        await ShowsAsync(second, "tabs-2");
        await Expect(second.GetByRole(AriaRole.Navigation, new() { Name = "Main" })).Not.ToHaveCountAsync(0);

        // A signed-in operator needs no extra click and keeps the operator role.
        await second.GotoAsync("about:blank");
        await second.GotoAsync(await Customers.LinkAsync("tabs-1"));
        await ShowsAsync(second, "tabs-1");
        await Expect(second.GetByRole(AriaRole.Button, new() { Name = "Pause", Exact = true })).ToHaveCountAsync(1);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_support_role_has_read_only_access_to_every_page()
    {
        await Customers.CreateAsync("helped-1", Endpoint.UrlOf("refuses"), events: 3);
        await Customers.UntilAsync("helped-1", v => v.GetProperty("parked").GetInt32() == 2, "two are parked");
        await Window.SignInAsync(DashboardCluster.SupportKey);
        await Window.GoAsync("/subscriptions?search=helped-1");
        await Window.By(AriaRole.Link, "helped-1").ClickAsync();
        await Window.By(AriaRole.Button, "Show event lesson-1").First.ClickAsync();
        await Window.SaysAsync("so it is parked");
        await OffersAsync("Copy", "Show", "#", "Close", "Theme", "Sign out", "Clear");
        await Window.GoAsync("/subscriptions/helped-1?state=parked");
        await Window.By(AriaRole.Button, "Show event lesson-1").First.WaitForAsync();
        await OffersAsync("Copy", "Show event", "Theme", "Sign out", "Clear");
        await Window.GoAsync("/subscriptions");
        await OffersAsync("Theme", "Sign out", "Clear");
        await Window.GoAsync("/cluster");
        await OffersAsync("Theme", "Sign out");
        Window.AssertQuiet();

        async Task OffersAsync(params string[] harmless)
        {
            // The chart's bars only lead to a list.
            var buttons = Window.Page.GetByRole(AriaRole.Button).And(Window.Page.Locator(":not(.daily button)"));
            foreach (var button in await buttons.AllAsync())
            {
                var name = await button.GetAttributeAsync("aria-label") ?? await button.InnerTextAsync();
                Assert.True(
                    Array.Exists(harmless, known => name.StartsWith(known, StringComparison.Ordinal)),
                    $"{Window.Page.Url} offers “{name}”");
            }
        }
    }

    [Fact]
    public async Task The_helpdesk_role_can_troubleshoot_but_is_offered_no_other_change()
    {
        await Customers.CreateAsync("helped-2", Endpoint.UrlOf("locked"), events: 1);
        await Window.SignInAsync(DashboardCluster.HelpdeskKey);
        await Window.GoAsync("/subscriptions/helped-2");
        await Customers.WaitForPhaseAsync(Window, "helped-2", "Suspended");
        await Expect(Window.By(AriaRole.Group, "Actions").GetByRole(AriaRole.Button)).ToHaveTextAsync(["Retry now", "Send test", "Check my endpoint"]);
        await Expect(Window.By(AriaRole.Button, "Settings")).ToHaveCountAsync(0);
        await Window.By(AriaRole.Button, "Retry now").ClickAsync();
        await Customers.ChangedAsync("helped-2", "resume", by: "first-line");
        Window.AssertQuiet();
    }

    [Theory]
    [InlineData("/subscriptions/clicked-1", "/subscriptions/clicked-1")]
    [InlineData("/subscriptions/clicked-1.", "/subscriptions/clicked-1")]
    [InlineData("/subscriptions/clicked-1>", "/subscriptions/clicked-1")]
    [InlineData("/cluster).", "/cluster")]
    public async Task Cross_site_links_keep_the_session_and_cross_site_forms_are_rejected(string address, string opened)
    {
        await Customers.CreateAsync("clicked-1", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await ClickAtAsync(await OtherSite.LinkingToAsync(UrlOf(address)));
        await Window.By(AriaRole.Button, "Sign out").WaitForAsync();
        Assert.Equal(UrlOf(opened), Window.Page.Url);

        await ClickAtAsync(await OtherSite.PostingToAsync(UrlOf("/sign-out")));
        await Window.SaysAsync("came from another site");
        await Window.Page.GotoAsync("/cluster");
        await Window.By(AriaRole.Button, "Sign out").WaitForAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_portal_link_with_trailing_punctuation_works_on_any_node_until_revoked()
    {
        await Customers.CreateAsync("moved-1", Endpoint.UrlOf("well"));
        var link = await Customers.LinkAsync("moved-1");
        await ClickAtAsync(await OtherSite.LinkingToAsync($"{UrlOf(link)}>."));
        await OpenAsync(Window.Page, "moved-1");

        var elsewhere = new Uri(Cluster.Nodes[1].Setup.Url, "/subscriptions/moved-1").ToString();
        await Window.Page.GotoAsync(elsewhere);
        await ShowsAsync(Window.Page, "moved-1");
        await Expect(Window.Page.GetByRole(AriaRole.Navigation, new() { Name = "Main" })).ToHaveCountAsync(0);

        using (var revoked = await Cluster.Nodes[2].Api.DeleteAsync(new Uri("/v1/subscriptions/moved-1/links", UriKind.Relative)))
        {
            revoked.EnsureSuccessStatusCode();
        }

        await Window.SaysAsync("Your session has ended");
        await Window.AssertAccessibleAsync();
        await Window.Page.GotoAsync(link);
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.SaysAsync("This link was revoked");

        // The expired tab continues once a new link has been opened in another tab.
        await Window.Page.GotoAsync("/subscriptions/moved-1");
        await Window.SaysAsync("Your session has ended");
        var tab = await NewTabAsync();
        await tab.GotoAsync(await Customers.LinkAsync("moved-1"));
        await OpenAsync(tab, "moved-1");
        await Window.Page.EvaluateAsync("dispatchEvent(new Event('focus'))");
        await ShowsAsync(Window.Page, "moved-1");
    }

    [Fact]
    public async Task Drafts_survive_a_reload_until_the_dialog_is_closed()
    {
        await Customers.CreateAsync("ends-1", Endpoint.UrlOf("well"));
        await Window.Page.GotoAsync(await Customers.LinkAsync("ends-1"));
        await OpenAsync(Window.Page, "ends-1");

        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync("https://example.com/half-typed");
        await IsKeptAsync(true);
        Assert.DoesNotContain("half-typed", await Window.Page.EvaluateAsync<string>("JSON.stringify(sessionStorage)"), StringComparison.Ordinal);
        await Window.Page.ReloadAsync();
        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync("https://example.com/half-typed");
        await Window.LeaveDialogAsync("Cancel");
        await IsKeptAsync(false);
    }

    [Fact]
    public async Task A_page_translated_by_the_browser_keeps_updating()
    {
        await Customers.CreateAsync("translated-1", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/translated-1?tab=attempts");
        await Expect(Phase).ToHaveTextAsync("Healthy");
        await Window.Page.EvaluateAsync(Translate);
        await Expect(Phase).ToHaveTextAsync("[Healthy]");

        foreach (var (action, phase) in new[] { ("pause", "Paused"), ("resume", "Healthy") })
        {
            using var done = await Cluster.Nodes[0].Api.PostAsync(new Uri($"/v1/subscriptions/translated-1/{action}", UriKind.Relative), null);
            done.EnsureSuccessStatusCode();
            await Expect(Phase).ToHaveTextAsync(phase);
            await Window.Page.EvaluateAsync(Translate);
            await Expect(Phase).ToHaveTextAsync($"[{phase}]");
        }

        // Adding and removing elements also works, and so does switching back to the original language.
        await Customers.SendAsync("translated-1", "lesson-1");
        await Expect(Window.Page.Locator(".outcome-delivered").First).ToBeVisibleAsync();
        await Window.Page.EvaluateAsync(ShowOriginal);
        await Expect(Phase).ToHaveTextAsync("Healthy");
        await Expect(Window.Page.Locator("font")).ToHaveCountAsync(0);
        Window.AssertQuiet();
    }

    /// <summary>
    /// Imitates Chrome's translation, which replaces each text node with two nested font elements and keeps the original.
    /// </summary>
    private const string Translate = """
        () => {
          document.documentElement.classList.add('translated-ltr');
          window.originals ??= new Map();
          const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
          const texts = [];
          while (walker.nextNode()) {
            const text = walker.currentNode;
            if (text.data.trim() && !text.parentElement.closest('font, script, style, noscript, svg')) texts.push(text);
          }
          for (const text of texts) {
            const [outer, inner] = [document.createElement('font'), document.createElement('font')];
            for (const font of [outer, inner]) {
              font.dir = 'auto';
              font.style.verticalAlign = 'inherit';
            }
            inner.textContent = `[${text.data}]`;
            outer.append(inner);
            originals.set(outer, text);
            text.parentNode.replaceChild(outer, text);
          }
        }
        """;

    private const string ShowOriginal = """
        () => {
          document.documentElement.classList.remove('translated-ltr');
          for (const [font, text] of originals) font.parentNode?.replaceChild(text, font);
        }
        """;

    private Task IsKeptAsync(bool expected) => Eventually.TrueAsync(
        async () => await Window.Page.EvaluateAsync<bool>("sessionStorage.getItem('settings-draft/ends-1') !== null") == expected,
        expected ? "the browser keeps what was typed" : "the browser keeps nothing");

    private ILocator Phase => Window.Page.Locator(".subscription .phase");

    private string UrlOf(string address) => new Uri(Cluster.Nodes[0].Setup.Url, "/").ToString().TrimEnd('/') + address;

    private Task<IPage> NewTabAsync() => Window.Page.Context.NewPageAsync();

    private async Task ClickAtAsync(OtherSite site)
    {
        await using (site)
        {
            await Window.Page.GotoAsync(site.Url);
            await Window.Text("look at this").ClickAsync();
            await Expect(Window.Page).ToHaveURLAsync(new System.Text.RegularExpressions.Regex("127"));
        }
    }

    private static async Task OpenAsync(IPage tab, string id)
    {
        await tab.GetByRole(AriaRole.Button, new() { Name = "Open portal" }).ClickAsync();
        await ShowsAsync(tab, id);
    }

    private static Task ShowsAsync(IPage tab, string id) =>
        Expect(tab.GetByRole(AriaRole.Heading, new() { Name = id })).ToBeVisibleAsync();

    private static async Task SignInAsync(IPage tab, string heading)
    {
        await tab.GetByLabel("API key").FillAsync(DashboardCluster.Key);
        await tab.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(tab.GetByRole(AriaRole.Heading, new() { Name = heading, Exact = true })).ToBeVisibleAsync();
    }
}
