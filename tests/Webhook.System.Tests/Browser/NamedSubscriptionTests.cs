using System.Text.Json;
using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The pages of a platform that sets <c>customer</c> and <c>name</c>.</summary>
[Collection(nameof(Browsers))]
public sealed class NamedSubscriptionTests(CatalogNode platform, Chromium chromium)
    : IClassFixture<CatalogNode>, IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Markup = "<b>Test</b> system & staging for the new learning record store";

    private readonly Customers _customers = new(platform.Node);
    private ScriptedEndpoint _endpoint = null!;
    private BrowserWindow _window = null!;

    private ILocator Heading => _window.Page.Locator("h1");

    private ILocator Rows => _window.Page.Locator("tbody tr");

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync(Customers.AnswerOf);
        _window = await chromium.OpenAsync(platform.Node.Setup.Url);
    }

    public async Task DisposeAsync()
    {
        await _window.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Staff_go_to_a_sibling_and_a_links_holder_sees_none()
    {
        await CreateCustomerAsync("acme");
        await _window.SignInAsync(DashboardCluster.Key);
        await _window.GoAsync("/subscriptions/acme.hr");
        await Expect(_window.Page.Locator(".subscription")).ToContainTextAsync("ID acme.hr");
        await Expect(_window.Page.Locator(".siblings li a")).ToHaveTextAsync([Markup, "Data warehouse"]);
        await InspectAsync("named-staff");

        await _window.By(AriaRole.Link, "Data warehouse").PressAsync("Enter");

        await Expect(_window.By(AriaRole.Heading, "Data warehouse")).ToBeFocusedAsync();
        Assert.StartsWith("Data warehouse (acme.warehouse)", await _window.Page.TitleAsync(), StringComparison.Ordinal);
        await _window.By(AriaRole.Link, "HR system").WaitForAsync();

        await _window.Page.Context.ClearCookiesAsync();
        await _window.OpenPortalAsync(await _customers.LinkAsync("acme.hr"));
        await _window.OpenDialogAsync("Settings");
        await Expect(Heading).ToHaveTextAsync("HR system");
        Assert.DoesNotContain("acme", await _window.Page.TitleAsync(), StringComparison.Ordinal);
        Assert.DoesNotMatch("warehouse|Customer ID|customer=", await _window.Page.ContentAsync());
        _window.AssertQuiet();
    }

    [Fact]
    public async Task A_customer_renames_a_subscription_and_an_operator_changes_its_customer()
    {
        await CreateAsync("renamed", "before", name: null);
        await _window.OpenPortalAsync(await _customers.LinkAsync("renamed"));
        await _window.OpenDialogAsync("Settings");
        await _window.Labelled("Name").FillAsync(new string('x', 101));
        await _window.Labelled("Name").PressAsync("Enter");
        await _window.SaysAsync("the limit is 100");
        await _window.Labelled("Name").FillAsync($" {Markup} ");
        await InspectAsync("named-settings", isWhole: false);
        await _window.LeaveDialogAsync("Save");
        await Expect(Heading).ToHaveTextAsync(Markup);

        await _window.Page.Context.ClearCookiesAsync();
        await _window.SignInAsync(DashboardCluster.Key);
        await _window.GoAsync("/subscriptions/renamed");
        await _window.OpenDialogAsync("Settings");
        await _window.Labelled("Customer ID").FillAsync("");
        await _window.Labelled("Customer ID").PressAsync("Enter");
        await _window.SaysAsync("Enter a customer ID");
        await _window.Labelled("Customer ID").FillAsync("after");
        await _window.LeaveDialogAsync("Save");

        await _window.By(AriaRole.Link, "after").WaitForAsync();
        await _window.GoAsync("/audit");
        await Expect(Rows.Filter(new() { HasText = $"{Markup} renamed" }).First).ToBeVisibleAsync();
        await InspectAsync("named-audit", isWhole: false);
    }

    [Fact]
    public async Task An_operator_gives_a_new_or_invited_subscription_its_customer_and_name()
    {
        await _window.SignInAsync(DashboardCluster.Key);
        await _window.GoAsync("/subscriptions");
        await _window.OpenDialogAsync("New subscription");
        await _window.Labelled("Callback URL").FillAsync(_endpoint.Url);
        await FillAsync("created", "Create");
        await Expect(Heading).ToHaveTextAsync("Payroll");

        await _window.GoAsync("/subscriptions");
        await _window.OpenDialogAsync("Invite customer");
        await FillAsync("invited", "Create invitation");
        await _window.Page.GotoAsync(new Uri(await _window.Labelled("New invitation").InnerTextAsync()).AbsoluteUri);
        await _window.Labelled("Callback URL").FillAsync(_endpoint.Url);
        await Button("Create webhook").ClickAsync();
        await _window.SaysAsync("Copy your signing secret");

        var views = await Task.WhenAll(_customers.ViewAsync("created"), _customers.ViewAsync("invited"));
        Assert.All(views, view => Assert.Equal("Payroll initech", $"{view.GetProperty("name")} {view.GetProperty("customer")}"));

        async Task FillAsync(string id, string submit)
        {
            await _window.Labelled("ID").FillAsync(id);
            await _window.Labelled("Name").FillAsync("Payroll");
            await _window.Labelled("Customer ID").FillAsync("Initech Ltd");
            await Button(submit).ClickAsync();
            await _window.SaysAsync("Correct the marked field");
            await InspectAsync($"named-{id}", isWhole: false);
            await _window.Labelled("Customer ID").FillAsync("initech");
            await Button(submit).ClickAsync();
        }
    }

    [Fact]
    public async Task A_bulk_action_changes_only_the_listed_customers_subscriptions_with_the_chosen_type()
    {
        await CreateCustomerAsync("globex");
        await CreateAsync("globex-2.hr", "globex-2", "HR system");
        await PutAsync("globex.hr", new { event_types = "lesson.completed, course.completed" });
        await PutAsync("globex-2.hr", new { event_types = "lesson.completed, course.completed" });
        await _window.SignInAsync(DashboardCluster.Key);
        await _window.GoAsync("/subscriptions");
        await _window.Labelled("Search by name, ID, customer or host").FillAsync("globex system");
        await _window.SaysAsync("3 subscriptions match");

        await _window.By(AriaRole.Link, "Customer globex").First.ClickAsync();
        await Expect(Rows.Locator("td.id > a")).ToHaveTextAsync(["HR system", Markup, "Data warehouse"]);
        await _window.Labelled("Event type").FillAsync("lesson.completed course.completed");
        await _window.SaysAsync("No matching subscriptions");
        await _window.Labelled("Event type").FillAsync("course.completed");
        await _window.SaysAsync("1 subscription matches");
        await _window.By(AriaRole.Link, "Queued").ClickAsync();
        await Expect(_window.Page.Locator("th.queued")).ToHaveAttributeAsync("aria-sort", "descending");
        await OpenBulkActionAsync("Pause all …");

        await _window.SaysAsync("of the customer globex, in any phase, with the event type course.completed?");
        await _window.SaysAsync("HR system (globex.hr)");
        await Button("Pause 1 subscription").ClickAsync();
        await _window.SaysAsync("Finished. 1 of 1");
        Assert.Equal(["operator", "", ""], await Task.WhenAll(
            PausesOfAsync("globex.hr"), PausesOfAsync("globex.test"), PausesOfAsync("globex-2.hr")));
        _window.AssertQuiet();
    }

    [Fact]
    public async Task A_learner_search_among_a_customers_subscriptions_names_them()
    {
        var ida = new User("7", "Ida Berg", "ida@hooli.example.com");
        await CreateCustomerAsync("hooli");
        await CreateAsync("not-hooli", "other", "Another customer's system");
        await _customers.SendAsync("hooli.hr", "lesson-1", ida);
        await _customers.SendAsync("not-hooli", "lesson-1", ida);
        await _window.SignInAsync(DashboardCluster.Key);
        await _window.GoAsync("/subscriptions/hooli.warehouse");

        await _window.By(AriaRole.Link, "Search their learners").ClickAsync();
        await Expect(_window.Labelled("Customer ID")).ToHaveValueAsync("hooli");
        await _window.Labelled("Email address or learner ID").FillAsync(ida.Email!);
        await _window.Page.Keyboard.PressAsync("Enter");

        await _window.SaysAsync("Searched 3 subscriptions of the customer hooli");
        await Expect(_window.Page.Locator(".covered li"))
            .ToHaveTextAsync(["HR system hooli.hr", $"{Markup} hooli.test", "Data warehouse hooli.warehouse"]);
        await Expect(Rows).ToContainTextAsync("HR system hooli.hr");
        await InspectAsync("named-learners");

        await _window.Labelled("Customer ID").FillAsync("");
        await _window.Page.Keyboard.PressAsync("Enter");
        await Expect(Rows).ToHaveCountAsync(2);
        await _window.By(AriaRole.Link, "HR system").ClickAsync();
        await Expect(Heading).ToHaveTextAsync("HR system");
        await _window.Page.GoBackAsync();
        await _window.By(AriaRole.Heading, "2 events").WaitForAsync();
        _window.AssertQuiet();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_customer_pauses_and_resumes_by_keyboard_on_a_phone_but_cannot_end_the_operators_pause()
    {
        const string id = "umbrella.hr";
        await CreateAsync(id, "umbrella", "HR system");
        await _window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 800);
        var listener = await Listener.StartAsync(_window);
        await _window.OpenPortalAsync(await _customers.LinkAsync(id));

        await Button("Pause").PressAsync("Enter");
        await Expect(Button("Cancel")).ToBeFocusedAsync();
        await _window.SaysAsync("are kept in the queue, which can hold 10,000 events");
        await _window.ShootAsync("pause-dialog", isWhole: false);
        await _window.Page.Keyboard.PressAsync("Tab");
        await _window.Page.Keyboard.PressAsync("Enter");
        await listener.HearAsync("Subscription paused");
        await _window.By(AriaRole.Heading, "Delivery is paused by your organization").WaitForAsync();
        await Expect(Button("Resume")).ToBeFocusedAsync();
        await _customers.SendAsync(id, "lesson-1");
        await _window.SaysAsync("1 event");
        await Expect(_window.Page.Locator(".status")).Not.ToContainTextAsync("platform");
        await InspectAsync("pause-own");

        await platform.Node.CommandAsync(id, "pause");
        await _window.By(AriaRole.Heading, "Delivery is paused by your organization and by the platform").WaitForAsync();
        await Button("Resume").PressAsync("Enter");
        await listener.HearAsync("operator's pause still holds");
        await _window.By(AriaRole.Heading, "Delivery is paused by the platform").WaitForAsync();
        await Expect(Button("Resume")).ToHaveCountAsync(0);
        Assert.Equal("operator", await PausesOfAsync(id));

        await platform.Node.CommandAsync(id, "customer-pause");
        await platform.Node.CommandAsync(id, "resume");
        await _window.By(AriaRole.Heading, "Delivery is paused by your organization").WaitForAsync();
        await Button("Resume").PressAsync("Enter");
        await listener.HearAsync("Subscription resumed");
        await _endpoint.CountAsync(1);
        _window.AssertQuiet();
    }

    [Fact]
    public async Task An_outdated_Resume_button_says_that_the_customers_pause_has_ended_and_keeps_the_operators()
    {
        await CreateAsync("outdated", "wayne", "HR system");
        await platform.Node.CommandAsync("outdated", "customer-pause");
        await _window.OpenPortalAsync(await _customers.LinkAsync("outdated"));
        await _window.SaysAsync("No events yet");
        await _window.By(AriaRole.Switch, "Live updates").UncheckAsync();
        await _window.SaysAsync("Live updates are off");
        await platform.Node.CommandAsync("outdated", "pause");
        (await platform.Node.Api.DeleteAsync("/v1/subscriptions/outdated/customer-pause")).EnsureSuccessStatusCode();

        await Button("Resume").ClickAsync();

        await _window.SaysAsync("already ended. An operator's pause still holds");
        Assert.Equal("operator", await PausesOfAsync("outdated"));
    }

    [Fact]
    public async Task Staff_see_whose_pause_it_is_and_Resume_says_that_the_customers_pause_holds()
    {
        await CreateCustomerAsync("stark");
        await platform.Node.CommandAsync("stark.hr", "pause");
        await platform.Node.CommandAsync("stark.hr", "customer-pause");
        await platform.Node.CommandAsync("stark.test", "customer-pause");
        await platform.Node.CommandAsync("stark.warehouse", "pause");
        await _window.SignInAsync(DashboardCluster.Key);
        await _window.GoAsync("/subscriptions?customer=stark");
        await Expect(Rows.Locator("td.state"))
            .ToHaveTextAsync(["Paused by operator and customer", "Paused by customer", "Paused by operator"]);
        await InspectAsync("pause-list");

        await OpenBulkActionAsync("Resume all …");
        await _window.SaysAsync("This ends 2 operator pauses");
        await _window.SaysAsync("2 subscriptions stay paused by the customer: HR system (stark.hr)");
        await Expect(_window.Text("Left out")).ToHaveCountAsync(0);
        await _window.ShootAsync("pause-bulk", isWhole: false);
        await Button("Resume 2 subscriptions").ClickAsync();
        await _window.SaysAsync($"still holds: {Markup} (stark.test), HR system (stark.hr)");
        await _window.ShootAsync("pause-bulk-result", isWhole: false);

        await platform.Node.CommandAsync("stark.hr", "pause");
        await _window.GoAsync("/subscriptions/stark.hr");
        await _window.By(AriaRole.Heading, "Delivery is paused by the customer and by an operator").WaitForAsync();
        await InspectAsync("pause-staff");
        await Button("Resume").ClickAsync();
        await _window.SaysAsync("the customer's own pause still holds");
        await Expect(Button("Resume")).ToHaveCountAsync(0);
        await _window.OpenDialogAsync("End customer's pause");
        await _window.LeaveDialogAsync("End pause");
        await _window.SaysAsync("Subscription resumed");
        Assert.Equal("", await PausesOfAsync("stark.hr"));
        _window.AssertQuiet();
    }

    [Fact]
    public async Task A_platform_without_customers_names_or_types_sees_nothing_of_them()
    {
        await using var node = new LocalNode(new NodeSetup { OperatorKey = DashboardCluster.Key });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("plain", _endpoint.Url);
        await using var window = await chromium.OpenAsync(node.Setup.Url);
        await window.OpenPortalAsync(await new Customers(node).LinkAsync("plain"));
        await window.By(AriaRole.Button, "Check my endpoint").WaitForAsync();
        await Expect(window.By(AriaRole.Button, "Pause")).ToHaveCountAsync(0);
        await node.CommandAsync("plain", "pause");
        await window.By(AriaRole.Heading, "Delivery is paused").WaitForAsync();

        await window.Page.Context.ClearCookiesAsync();
        await window.SignInAsync(DashboardCluster.Key);
        await window.GoAsync("/subscriptions");
        await Expect(window.Page.Locator("td.state")).ToHaveTextAsync("Paused");
        await window.SaysAsync("Status: All 1");
        await window.Labelled("Search by ID or host").WaitForAsync();
        await Expect(window.Page.Locator("url-field")).ToHaveCountAsync(2);
        await window.OpenMenuAsync("Bulk actions");
        await window.Text("Resume all …").ClickAsync();
        await window.SaysAsync("This ends 1 pause");
        await Expect(window.Page.GetByRole(AriaRole.Dialog)).Not.ToContainTextAsync("customer", new() { IgnoreCase = true });
        await window.GoAsync("/learners");
        await Expect(window.Labelled("Customer ID")).ToHaveCountAsync(0);
    }

    private async Task CreateCustomerAsync(string customer)
    {
        await CreateAsync($"{customer}.hr", customer, "HR system");
        await CreateAsync($"{customer}.test", customer, Markup);
        await CreateAsync($"{customer}.warehouse", customer, "Data warehouse");
    }

    private async Task CreateAsync(string id, string customer, string? name)
    {
        await PutAsync(id, new { callback_url = _endpoint.Url, customer, name });
        await Eventually.TrueAsync(
            async () => (await platform.Node.Api.GetFromJsonAsync<JsonElement>($"/v1/subscriptions?customer={customer}"))
                .GetProperty("subscriptions").EnumerateArray().Any(row => row.GetProperty("id").GetString() == id),
            $"{id} is listed");
    }

    private async Task PutAsync(string id, object settings)
    {
        using var response = await platform.Node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings);
        response.EnsureSuccessStatusCode();
    }

    private async Task<string> PausesOfAsync(string id) =>
        (await _customers.ViewAsync(id)).TryGetProperty("paused_by", out var by) ? string.Join(' ', by.EnumerateArray()) : "";

    private async Task OpenBulkActionAsync(string action)
    {
        await _window.OpenMenuAsync("Bulk actions");
        await _window.Text(action).ClickAsync();
    }

    /// <summary>Checks the page on a desktop and on a phone, and then restores the window's size.</summary>
    private async Task InspectAsync(string screenshot, bool isWhole = true)
    {
        var size = _window.Page.ViewportSize!;
        foreach (var width in (int[])[BrowserWindow.Desk, BrowserWindow.Hand])
        {
            await _window.Page.SetViewportSizeAsync(width, 800);
            await _window.AssertNoSidewaysScrollAsync();
            await _window.ShootAsync($"{screenshot}-{width}", isWhole);
            await _window.AssertAccessibleAsync();
        }

        await _window.Page.SetViewportSizeAsync(size.Width, size.Height);
    }

    private ILocator Button(string name) => _window.By(AriaRole.Button, name);
}
