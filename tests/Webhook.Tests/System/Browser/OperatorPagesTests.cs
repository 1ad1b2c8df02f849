using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The buttons of the pages about all: list, cluster, theme, sign-out.</summary>
[Collection(nameof(Browsers))]
public sealed class OperatorPagesTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Window.SignInAsync(DashboardCluster.Key);
    }

    [Fact]
    public async Task What_a_search_finds_and_nothing_else_is_paused_and_resumed_after_a_question()
    {
        foreach (var id in new[] { "bulk-1", "bulk-2", "besides-1" })
        {
            await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        }

        await Window.GoAsync("/subscriptions");
        await Window.By(AriaRole.Link, "besides-1").WaitForAsync();
        await Window.Labelled("Search by id or host").FillAsync("bulk-");
        await Expect(Window.By(AriaRole.Link, "besides-1")).ToHaveCountAsync(0);
        await BothAreListedAsync("Idle");
        await ChangeAllAsync("Pause");
        Assert.Equal(("Paused", "Paused", "Idle"), (await PhaseAsync("bulk-1"), await PhaseAsync("bulk-2"), await PhaseAsync("besides-1")));
        var paused = Window.Page.GetByRole(AriaRole.Navigation, new() { Name = "Phases" }).GetByRole(AriaRole.Link).Filter(new() { HasText = "Paused" });
        await paused.ClickAsync();
        // The rows were there before, so they do not tell that the page has changed.
        await Expect(paused).ToHaveAttributeAsync("aria-current", "page");
        await BothAreListedAsync("Paused");
        await ChangeAllAsync("Resume");
        Assert.Equal(("Idle", "Idle"), (await PhaseAsync("bulk-1"), await PhaseAsync("bulk-2")));

        await Window.GoAsync("/audit");
        await Window.By(AriaRole.Link, "bulk-2").First.ClickAsync();
        await Window.Page.WaitForURLAsync("**/subscriptions/bulk-2");
        await Expect(Window.By(AriaRole.Table, "Changes").Locator("tbody tr").First).ToContainTextAsync("Resume");
        await Window.AssertAccessibleAsync();
        Window.AssertQuiet();

        // The list follows a change within moments, and a change of all counts its rows.
        Task BothAreListedAsync(string phase) => Expect(Window.Page.Locator("tbody tr").Filter(new() { HasText = phase })).ToHaveCountAsync(2);
    }

    [Fact]
    public async Task An_address_with_values_that_mean_nothing_shows_the_list()
    {
        await Customers.CreateAsync("address-1", Endpoint.UrlOf("well"));
        await Window.GoAsync("/subscriptions?held=many&failing=perhaps&parked=2");
        await Window.By(AriaRole.Link, "address-1").WaitForAsync();
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_subscription_is_created_linked_cancelled_and_created_again_with_what_it_held()
    {
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("New subscription");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("fails"));
        await Window.By(AriaRole.Button, "Create").ClickAsync();
        await Window.SaysAsync("id: It is missing or empty");
        await Window.Labelled("Id").FillAsync("made-1");
        await Window.AssertAccessibleAsync();
        await Window.By(AriaRole.Button, "Create").ClickAsync();
        await Window.SaysAsync("Ready for the first event");
        await Customers.SendAsync("made-1", "lesson-1");

        await ChooseAsync("Link for the customer …");
        await Window.By(AriaRole.Button, "Make a link").ClickAsync();
        await Expect(Window.By(AriaRole.Region, "New link")).ToContainTextAsync("/link#");
        await Window.AssertAccessibleAsync();
        await Window.LeaveDialogAsync("Close");

        await ChooseAsync("Cancel the subscription …");
        await Window.LeaveDialogAsync("Cancel the subscription");
        await Customers.FollowsAsync(Window, "made-1", "Cancelled");
        await Window.OpenDialogAsync("Create it again");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await Window.By(AriaRole.Button, "Create").ClickAsync();
        await Window.By(AriaRole.Button, "Delete them").ClickAsync();
        await Window.By(AriaRole.Button, "Keep events").ClickAsync();
        await Window.LeaveDialogAsync("Send them to this URL");
        await Customers.UntilAsync("made-1", v => v.GetProperty("delivered").GetInt64() == 1, "what it held is delivered");
        Window.AssertQuiet();

        async Task ChooseAsync(string item)
        {
            await Window.By(AriaRole.Button, "More").ClickAsync();
            await Window.Page.GetByText(item).ClickAsync();
        }
    }

    [Fact]
    public async Task No_member_is_moved_by_one_press_of_a_button()
    {
        var begin = DateTimeOffset.UtcNow;
        await Window.GoAsync("/cluster");
        foreach (var verb in new[] { "Leave", "Down" })
        {
            await Window.By(AriaRole.Button, $"Change {Cluster.Nodes[2].ContactPoint}").ClickAsync();
            await Window.Page.GetByText($"{verb} …").ClickAsync();
            await Window.AssertAccessibleAsync();
            await Window.LeaveDialogAsync("Cancel");
        }

        // A later change is in the audit log, and none of a member.
        await Customers.CreateAsync("unmoved-1", Endpoint.UrlOf("well"));
        await Customers.ChangedAsync("unmoved-1", "create", "harness");
        var changes = (await Cluster.Nodes[0].Api.GetFromJsonAsync<JsonElement>("/v1/audit")).GetProperty("changes").EnumerateArray();
        Assert.DoesNotContain(changes.TakeWhile(c => c.GetProperty("at").GetDateTimeOffset() >= begin), c => c.GetProperty("change").GetString() is "leave" or "down");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_theme_that_is_chosen_stays_and_who_signs_out_is_out()
    {
        await Window.By(AriaRole.Button, "Theme").ClickAsync();
        await Window.Page.GetByText("Dark", new() { Exact = true }).ClickAsync();
        // A page that is left before the choice has come back to it does not know of it.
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
        await Window.By(AriaRole.Button, "Change all of these").ClickAsync();
        await Window.Page.GetByText($"{verb} all …").ClickAsync();
        await Window.By(AriaRole.Button, $"{verb} 2 subscriptions").ClickAsync();
        await Window.SaysAsync("Ended. 2 of 2 changed.");
        await Window.AssertAccessibleAsync();
        await Window.LeaveDialogAsync("Close");
    }

    private async Task<string?> PhaseAsync(string id) => (await Customers.ViewAsync(id)).GetProperty("phase").GetString();
}
