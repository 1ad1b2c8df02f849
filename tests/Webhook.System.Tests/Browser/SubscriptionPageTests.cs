using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The subscription page as operators use it, on a real cluster.</summary>
[Collection(nameof(Browsers))]
public sealed class SubscriptionPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Window.SignInAsync(DashboardCluster.Key);
    }

    [Fact]
    public async Task The_page_explains_failures_tracks_each_phase_and_recovers_after_a_URL_change()
    {
        await Customers.CreateAsync("page-1", Endpoint.UrlOf("well"));
        await Window.GoAsync("/subscriptions/page-1");
        await Window.SaysAsync("Ready for the first event");
        await Window.OpenTabAsync("Attempts");
        await Window.SaysAsync("No attempts yet");
        await ChangeUrlAsync("ftp://example.com");
        await Assertions.Expect(Window.Labelled("Callback URL")).ToHaveAccessibleDescriptionAsync(new Regex("ftp scheme"));
        await Assertions.Expect(Window.Labelled("Callback URL")).ToBeFocusedAsync();
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("fails"));
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.SaysAsync("Changes saved");

        // Retry-After holds the phase until the test has seen it.
        Endpoint.Answer = post => Customers.AnswerOf(post) with { RetryAfter = "590" };
        await Customers.SendAsync("page-1", "lesson-1");
        await Customers.WaitForPhaseAsync(Window, "page-1", "Waiting");
        await Window.SaysAsync("HTTP 500");
        await Expect(Window.Page.Locator(".status .excerpt code")).ToHaveTextAsync("out of order");
        await Expect(Window.Page.GetByRole(AriaRole.Timer)).ToHaveTextAsync(new Regex("^[1-9]:[0-5][0-9]$"));
        Endpoint.Answer = Customers.AnswerOf;
        await Window.By(AriaRole.Button, "Retry now").ClickAsync();
        await Customers.WaitForPhaseAsync(Window, "page-1", "Suspended");
        await Window.SaysAsync("All retries failed");
        await Expect(Window.By(AriaRole.Table, "Recent outages")).ToContainTextAsync("Ongoing");

        await Window.OpenDialogAsync("Send test");
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Test failed");
        await Window.LeaveDialogAsync("Close");
        await ChangeUrlAsync(Endpoint.UrlOf("well"));
        await Customers.WaitForPhaseAsync(Window, "page-1", "Idle");
        await Expect(Window.Page.Locator(".outcome-delivered")).ToHaveCountAsync(1);
        await Window.SaysAsync("1 in the last 14 days");
        await Expect(Window.Page.Locator(".status.tone-good")).ToContainTextAsync("1 outage this week");
        await Window.OpenDialogAsync("Show event lesson-1");
        await Window.SaysAsync("; last error: HTTP 500");
        await Window.LeaveDialogAsync("Close");
        await Window.OpenDialogAsync("Send test");
        await Window.SaysAsync("Test delivered: HTTP 200");
        await Expect(Window.By(AriaRole.Region, "Request")).ToContainTextAsync("webhook-test: true");
        await Expect(Window.By(AriaRole.Region, "Response")).ToContainTextAsync("thank you");
        await Window.AssertAccessibleAsync();
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Pausing_requires_confirmation_and_a_hanging_request_shows_as_delivering()
    {
        await Customers.CreateAsync("page-2", Endpoint.UrlOf("hangs"), events: 1);
        await Window.GoAsync("/subscriptions/page-2");
        await Window.SaysAsync("Delivering the first events");
        await Window.OpenDialogAsync("Pause");
        await Window.LeaveDialogAsync("Cancel");
        Assert.Equal("Delivering", (await Customers.ViewAsync("page-2")).GetProperty("phase").GetString());
        await Window.OpenDialogAsync("Pause");
        await Window.By(AriaRole.Dialog, "Pause?").GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Customers.WaitForPhaseAsync(Window, "page-2", "Paused");
        await Window.By(AriaRole.Button, "Resume").ClickAsync();
        await Customers.WaitForPhaseAsync(Window, "page-2", "Delivering");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task The_Authorization_value_is_write_only_and_an_unknown_id_is_reported()
    {
        await Customers.CreateAsync("page-4", Endpoint.UrlOf("locked"), events: 1);
        await Window.GoAsync("/subscriptions/page-4");
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Authorization header").FillAsync("Bearer of-this-test");
        Assert.Contains("of-this-test", await ReadPageAndFieldsAsync(), StringComparison.Ordinal);
        await Window.Labelled("Max concurrent requests").FillAsync("2.5");
        await Window.Page.Keyboard.PressAsync("Enter");
        await Window.SaysAsync("whole number");
        await Window.Labelled("Max concurrent requests").FillAsync("3");
        await Window.Page.Keyboard.PressAsync("ArrowUp");
        Assert.Equal("4", await Window.Labelled("Max concurrent requests").InputValueAsync());
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.Text("Credentials and details").ClickAsync();
        await Window.SaysAsync("Set (hidden)");
        await Window.SaysAsync("Up to 4");
        await Window.OpenDialogAsync("Settings");
        Assert.DoesNotContain("of-this-test", await ReadPageAndFieldsAsync(), StringComparison.Ordinal);
        await Window.LeaveDialogAsync("Cancel");
        await Window.OpenDialogAsync("Edit credentials");
        await Expect(Window.Labelled("Authorization header")).ToBeFocusedAsync();
        await Window.By(AriaRole.Button, "Remove Authorization").ClickAsync();
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Customers.UntilAsync(
            "page-4", v => !v.GetProperty("authorization_set").GetBoolean(), "the header value is removed");
        await Window.GoAsync("/subscriptions/nobody");
        await Window.SaysAsync("No subscription has this id");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_tab_is_selected_by_a_click_its_URL_or_an_anchor_and_survives_Back()
    {
        await Customers.CreateAsync("page-3", Endpoint.UrlOf("well"), events: 1);
        foreach (var (suffix, section) in new[]
        {
            ("#latest", "Recent attempts"), ("?tab=Statements", "Delivery statements"), ("#changes", "Recent changes"),
            ("?search=lesson-1", "Events"), ("#statement", "Delivery statements"), ("?tab=unknown", "Events"),
        })
        {
            await Window.GoAsync($"/subscriptions/page-3{suffix}");
            await Expect(Window.Page.Locator(".tab-panel h2")).ToHaveTextAsync(section);
        }

        await Window.OpenTabAsync("Rejections");
        await Window.SaysAsync("No rejected events");
        await Window.AssertAccessibleAsync();
        await Window.Page.GoBackAsync();
        await Window.By(AriaRole.Table, "Events").WaitForAsync();
        Window.AssertQuiet();
    }

    private async Task ChangeUrlAsync(string url)
    {
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync(url);
        await Window.By(AriaRole.Button, "Save").ClickAsync();
    }

    /// <summary>The HTML alone lacks the fields' current values.</summary>
    private Task<string> ReadPageAndFieldsAsync() => Window.Page.EvaluateAsync<string>(
        "document.documentElement.outerHTML + [...document.querySelectorAll('input, textarea')].map(field => field.value)");
}
