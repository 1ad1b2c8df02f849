using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Where the focus goes when the page changes, or the pressed button is disabled, replaced or removed.</summary>
[Collection(nameof(Browsers))]
public sealed class FocusTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task Focus_returns_to_a_button_that_was_busy_and_to_the_button_that_opened_a_dialog()
    {
        await OpenAsync("focus-1");
        await Window.OpenDialogAsync("Check my endpoint");
        await PressAsync("Run check");
        await Expect(Window.By(AriaRole.Button, "Run again")).ToBeFocusedAsync();
        await Window.Page.Keyboard.PressAsync("Escape");
        await Expect(Window.By(AriaRole.Button, "Check my endpoint")).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Focus_moves_to_the_result_that_replaces_a_button()
    {
        await OpenAsync("focus-2");
        await Window.OpenDialogAsync("Settings");
        await PressAsync("Create secret");
        await Expect(Window.By(AriaRole.Region, "New signing secret")).ToBeFocusedAsync();
        await PressAsync("Cancel");
        await Window.LeaveDialogAsync("Close anyway");

        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("Invite customer");
        await Window.Labelled("ID").FillAsync("focus-invited");
        await PressAsync("Create invitation");
        await Expect(Window.By(AriaRole.Region, "New invitation")).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Focus_stays_nearby_when_a_button_disappears()
    {
        await OpenAsync("focus-3");
        await Window.OpenDialogAsync("Pause");
        await Window.LeaveDialogAsync("Pause");
        await Window.By(AriaRole.Button, "Resume").WaitForAsync();
        await Expect(Window.Page.Locator("[aria-label=Actions]:focus-within")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task Every_page_change_focuses_the_heading()
    {
        await OpenAsync("focus-4");
        await Expect(Window.Page.Locator("h1")).ToBeFocusedAsync();
        await Window.By(AriaRole.Link, "Learners").PressAsync("Enter");
        await Expect(Window.By(AriaRole.Heading, "Learners")).ToBeFocusedAsync();
    }

    private Task PressAsync(string button) => Window.By(AriaRole.Button, button).PressAsync("Enter");

    private async Task OpenAsync(string id)
    {
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{id}");
    }
}
