using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Operator actions: the subscription list, the cluster page, the theme and sign-out.</summary>
[Collection(nameof(Browsers))]
public sealed class OperatorPagesTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Window.SignInAsync(DashboardCluster.Key);
    }

    [Fact]
    public async Task Bulk_actions_ask_for_confirmation_and_affect_only_the_search_results()
    {
        foreach (var id in new[] { "bulk-1", "bulk-2", "besides-1" })
        {
            await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        }

        await Window.GoAsync("/subscriptions");
        await Window.By(AriaRole.Link, "besides-1").WaitForAsync();
        await Window.Page.GetByLabel("Search by").FillAsync("bulk-");
        await Expect(Window.By(AriaRole.Link, "besides-1")).ToHaveCountAsync(0);
        await BothAreListedAsync("Healthy");
        await ChangeAllAsync("Pause");
        Assert.Equal(("Paused", "Paused", "Idle"), (await PhaseAsync("bulk-1"), await PhaseAsync("bulk-2"), await PhaseAsync("besides-1")));
        var paused = Window.Page.GetByRole(AriaRole.Navigation, new() { Name = "Status" }).GetByRole(AriaRole.Link).Filter(new() { HasText = "Paused" });
        await Window.Text("Status: All").ClickAsync();
        await paused.ClickAsync();
        // The rows look the same before and after, so wait for the filter to become current.
        await Window.SaysAsync("Status: Paused");
        await Expect(paused).ToBeHiddenAsync();
        await BothAreListedAsync("Paused");
        await ChangeAllAsync("Resume");
        Assert.Equal(("Idle", "Idle"), (await PhaseAsync("bulk-1"), await PhaseAsync("bulk-2")));

        await Window.GoAsync("/audit");
        await Window.By(AriaRole.Link, "bulk-2").First.ClickAsync();
        await Window.Page.WaitForURLAsync("**/subscriptions/bulk-2");
        await Window.OpenTabAsync("Changes");
        await Expect(Window.By(AriaRole.Table, "Changes").Locator("tbody tr").First).ToContainTextAsync("Resume");
        await Window.AssertAccessibleAsync();
        Window.AssertQuiet();

        // The list lags slightly, and a bulk action counts the list's rows.
        Task BothAreListedAsync(string phase) => Expect(Window.Page.Locator("tbody tr").Filter(new() { HasText = phase })).ToHaveCountAsync(2);
    }

    [Fact]
    public async Task The_list_does_not_show_a_paused_subscription_as_failing()
    {
        await Customers.CreateAsync("stopped-1", Endpoint.UrlOf("fails"));
        await Customers.SendAsync("stopped-1", "lesson-1");
        await Window.GoAsync("/subscriptions");
        await Window.Page.GetByLabel("Search by").FillAsync("stopped-1");
        var row = Window.Page.Locator("tbody tr").Filter(new() { HasText = "stopped-1" });
        await Expect(row.Locator("td.error")).ToContainTextAsync("HTTP");

        (await Cluster.Nodes[0].Api.PostAsync("/v1/subscriptions/stopped-1/pause", null)).EnsureSuccessStatusCode();

        await Expect(row).ToContainTextAsync("Paused");
        await Expect(row.Locator("td.failing")).ToBeEmptyAsync();
        await Expect(row.Locator("td.error")).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Invalid_query_values_are_ignored()
    {
        await Customers.CreateAsync("address-1", Endpoint.UrlOf("well"));
        await Window.GoAsync("/subscriptions?held=many&failing=perhaps");
        await Window.By(AriaRole.Link, "address-1").WaitForAsync();
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_subscription_is_created_linked_cancelled_and_reactivated_with_its_events()
    {
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("New subscription");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("fails"));
        await Window.By(AriaRole.Button, "Create").ClickAsync();
        await Window.SaysAsync("id is missing or empty");
        await Window.Labelled("ID").FillAsync("made-1");
        await Window.AssertAccessibleAsync();
        await Window.AssertNoLoginAsync();
        await Window.By(AriaRole.Button, "Create").ClickAsync();
        await Window.SaysAsync("Ready for the first event");
        await Customers.SendAsync("made-1", "lesson-1");

        await ChooseAsync("Customer portal link …");
        await Window.Labelled("Expires in (days)").PressAsync("Enter");
        await Expect(Window.By(AriaRole.Region, "New link")).ToContainTextAsync("/link#");
        await Window.AssertAccessibleAsync();
        await Window.LeaveDialogAsync("Close");

        await ChooseAsync("Cancel subscription …");
        await Window.LeaveDialogAsync("Cancel subscription");
        await Customers.WaitForPhaseAsync(Window, "made-1", "Cancelled");
        await Window.OpenDialogAsync("Reactivate");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await Window.Page.SetViewportSizeAsync(640, 360);
        var reactivate = Window.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Reactivate" });
        await reactivate.ClickAsync();
        await Window.SaysAsync("Is the same customer returning?");
        await Window.ShootAsync("reactivate-question", isWhole: false);
        await Window.LeaveDialogAsync("Reactivate for the same customer");
        await Customers.UntilAsync("made-1", v => v.GetProperty("delivered").GetInt64() == 1, "what it held is delivered");
        Window.AssertQuiet();

        async Task ChooseAsync(string item)
        {
            await Window.OpenMenuAsync("More");
            await Window.Text(item).ClickAsync();
        }
    }

    [Fact]
    public async Task A_cancelled_id_is_not_created_again_and_its_credentials_move_only_if_the_operator_keeps_them()
    {
        const string Path = "/v1/subscriptions/protected-1";
        const string Keep = "Keep the credentials, and send them to the new host";
        var api = Cluster.Nodes[0].Api;
        using var created = await api.PutAsJsonAsync(
            Path, new { callback_url = "https://a.invalid/hook", authorization = "Bearer a", transformation = "user.id" });
        using var cancelled = await api.DeleteAsync(new Uri(Path, UriKind.Relative));
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("New subscription");
        await Window.Labelled("ID").FillAsync("protected-1");
        await Window.Labelled("Callback URL").FillAsync("https://a.invalid/hook");
        await Window.By(AriaRole.Button, "Create").ClickAsync();
        await Window.SaysAsync("Give another customer a new ID");

        await Window.GoAsync("/subscriptions/protected-1");
        await Window.OpenDialogAsync("Reactivate");
        await MoveAsync("https://b.invalid/hook", "reactivate-new-host");
        await Window.LeaveDialogAsync("Reactivate for the same customer");
        await Window.SaysAsync("Subscription reactivated");

        await Window.OpenDialogAsync("Settings");
        await MoveAsync("https://c.invalid/hook", "settings-new-host");
        await Customers.UntilAsync(
            "protected-1",
            view => $"{view.GetProperty("callback_url")}" == "https://c.invalid/hook"
                && view.GetProperty("authorization_set").GetBoolean() && $"{view.GetProperty("transformation")}" == "user.id",
            "the subscription has moved with its settings");

        async Task MoveAsync(string url, string screenshot)
        {
            await Window.Labelled("Callback URL").FillAsync(url);
            await Window.SaysAsync("Enter again or remove: the Authorization header");
            await Window.AssertAccessibleAsync();
            await Window.ShootAsync(screenshot, isWhole: false);
            await Window.Labelled("Callback URL").PressAsync("Enter");
            await Window.SaysAsync("Correct the marked field");
            await Window.Labelled("Callback URL").PressAsync("Tab");
            await Expect(Window.Labelled(Keep)).ToBeFocusedAsync();
            await Window.Page.Keyboard.PressAsync("Space");
            await Expect(Window.Labelled(Keep)).ToBeCheckedAsync();
            await Window.Labelled("Callback URL").PressAsync("Enter");
        }
    }

    [Fact]
    public async Task Leave_and_down_require_confirmation()
    {
        var begin = DateTimeOffset.UtcNow;
        await Window.GoAsync("/cluster");
        foreach (var verb in new[] { "Leave", "Down" })
        {
            await Window.OpenMenuAsync($"Actions for {Cluster.Nodes[2].ContactPoint}");
            await Window.Text($"{verb} …").ClickAsync();
            // Otherwise the dialog could fade in while axe is measuring contrast.
            await Window.Page.GetByRole(AriaRole.Dialog).WaitForAsync();
            await Window.AssertAccessibleAsync();
            await Window.LeaveDialogAsync("Cancel");
        }

        // Once a later change is in the audit log, a leave or down would be there too.
        await Customers.CreateAsync("unmoved-1", Endpoint.UrlOf("well"));
        await Customers.ChangedAsync("unmoved-1", "create", "harness");
        var changes = (await Cluster.Nodes[0].Api.GetFromJsonAsync<JsonElement>("/v1/audit")).GetProperty("changes").EnumerateArray();
        Assert.DoesNotContain(
            changes.TakeWhile(c => c.GetProperty("at").GetDateTimeOffset() >= begin),
            c => c.GetProperty("change").GetString() is "leave" or "down");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task The_chosen_theme_persists_and_signing_out_ends_the_session()
    {
        await Window.OpenMenuAsync("Theme");
        await Window.Page.GetByText("Dark", new() { Exact = true }).ClickAsync();
        // Wait for the round trip; navigating earlier would lose the choice.
        await Expect(Window.Page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");
        await Window.GoAsync("/subscriptions");
        await Expect(Window.Page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");
        await Window.By(AriaRole.Button, "Sign out").ClickAsync();
        await Window.Labelled("API key").WaitForAsync();
        await Window.AssertAccessibleAsync();
        await Window.Page.GotoAsync("/subscriptions/nobody");
        await Window.Labelled("API key").WaitForAsync();
        Window.AssertQuiet();
    }

    private async Task ChangeAllAsync(string verb)
    {
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text($"{verb} all …").ClickAsync();
        await Window.By(AriaRole.Button, $"{verb} 2 subscriptions").ClickAsync();
        await Window.SaysAsync("Finished. 2 of 2");
        await Window.AssertAccessibleAsync();
        await Window.LeaveDialogAsync("Close");
    }

    private async Task<string?> PhaseAsync(string id) => (await Customers.ViewAsync(id)).GetProperty("phase").GetString();
}
