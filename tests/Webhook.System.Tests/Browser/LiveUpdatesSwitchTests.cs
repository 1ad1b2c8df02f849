using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class LiveUpdatesSwitchTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private ILocator Switch => Window.By(AriaRole.Switch, "Live updates");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Off_stops_the_refreshes_even_after_a_reload_and_a_revoked_link_still_closes_the_page()
    {
        const string id = "still-1";
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
        await Expect(Switch).ToBeCheckedAsync();
        await Switch.PressAsync("Space");
        await Window.SaysAsync("has not been updated since");
        await Window.Page.ReloadAsync();
        await Window.SaysAsync("has not been updated since");
        await Window.AssertAccessibleAsync();

        // Another window shows that the page would have been refreshed by now.
        await using var live = await OpenWindowAsync();
        await live.OpenPortalAsync(await Customers.LinkAsync(id));
        foreach (var (action, phase) in new[] { ("pause", "Paused"), ("resume", "Idle"), ("pause", "Paused") })
        {
            (await Cluster.Nodes[0].Api.PostAsync($"/v1/subscriptions/{id}/{action}", null)).EnsureSuccessStatusCode();
            await Customers.WaitForPhaseAsync(live, id, phase);
        }

        await Expect(Window.Page.Locator(".subscription .phase")).ToHaveTextAsync("Healthy");
        await Switch.PressAsync("Space");
        await Customers.WaitForPhaseAsync(Window, id, "Paused");
        await Expect(Window.Text("has not been updated")).ToHaveCountAsync(0);

        await TurnOffAsync();
        (await Cluster.Nodes[0].Api.DeleteAsync($"/v1/subscriptions/{id}/links")).EnsureSuccessStatusCode();
        await Window.SaysAsync("Your session has ended");
    }

    [Fact]
    public async Task The_result_of_ones_own_action_shows_although_live_updates_are_off()
    {
        // The delivery outlasts the few refreshes that follow every action.
        await using var slow = await ScriptedEndpoint.StartAsync(delay: TimeSpan.FromSeconds(8));
        await Customers.CreateAsync("still-2", slow.UrlOf("slow"));
        (await Cluster.Nodes[0].Api.PostAsync("/v1/subscriptions/still-2/pause", null)).EnsureSuccessStatusCode();
        await Customers.SendAsync("still-2", "lesson-1");
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/still-2");
        await TurnOffAsync();

        await Window.By(AriaRole.Button, "Resume").ClickAsync();
        await Expect(Window.By(AriaRole.Table, "Events").Locator(".phase")).ToHaveTextAsync("Delivered");

        await Eventually.TrueAsync(
            async () => !(await Cluster.Nodes[0].Api.GetStringAsync("/v1/subscriptions?phase=Paused")).Contains("still-2"),
            "the list knows that the pause has ended");
        await Window.GoAsync("/subscriptions?search=still-2");
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Pause all …").ClickAsync();
        await Window.By(AriaRole.Button, "Pause 1 subscription").ClickAsync();
        await Window.LeaveDialogAsync("Close");
        await Expect(Window.Page.Locator("tbody .phase")).ToHaveTextAsync("Paused");
    }

    private async Task TurnOffAsync()
    {
        await Switch.UncheckAsync();
        await Window.SaysAsync("Live updates are off");
    }
}
