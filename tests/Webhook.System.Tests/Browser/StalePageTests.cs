using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>In each test, a colleague changes the subscription through the API, and the page has not shown that.</summary>
[Collection(nameof(Browsers))]
public sealed class StalePageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string Reused = "created again";

    private readonly string _id = $"stale-{Guid.NewGuid():N}";

    private ILocator Dialog => Window.Page.GetByRole(AriaRole.Dialog);

    [Fact]
    [Trait("Category", "Gate")]
    public Task Settings_do_not_open_once_the_id_is_reused() => No_dialog_opens_once_the_id_is_reused("Settings", null);

    [Theory]
    [InlineData("Edit filter", null)]
    [InlineData("Send test", null)]
    [InlineData("Check my endpoint", null)]
    [InlineData("Pause", null)]
    [InlineData("Replay time range …", null)]
    [InlineData("Show event lesson-1", null)]
    [InlineData("More", "Customer portal link …")]
    [InlineData("More", "Cancel subscription …")]
    public async Task No_dialog_opens_once_the_id_is_reused(string button, string? item)
    {
        await Customers.CreateAsync(_id, Endpoint.UrlOf("well"), events: 1);
        await Customers.UntilAsync(_id, view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await OpenAsync();
        // A part that is still loading would notice the change, and let the page catch up.
        await Window.By(AriaRole.Button, "Show event lesson-1").WaitForAsync();
        await Window.SaysAsync("1 in the last");
        await FreezeAsync();
        await Customers.RecreateAsync(_id, Endpoint.UrlOf("next"));

        await PressAsync(button, item);

        await AssertRefusedAsync(Reused);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_confirmation_does_not_act_on_a_new_owner_that_the_page_shows_behind_it()
    {
        await CreateAsync("well");
        await PressAsync("More", "Cancel subscription …");
        await Window.WaitForDialogAsync();
        await Customers.RecreateAsync(_id, Endpoint.UrlOf("next"));
        await Expect(Window.Page.Locator(".endpoint")).ToContainTextAsync(Endpoint.UrlOf("next"));

        await Window.LeaveDialogAsync("Cancel subscription");

        await Window.SaysAsync(Reused);
        Assert.Equal("Idle", await ReadAsync("phase"));
    }

    [Fact]
    public async Task Revoking_keeps_the_links_of_the_next_owner()
    {
        await CreateAsync("well");
        await PressAsync("More", "Customer portal link …");
        await Window.WaitForDialogAsync();
        await Customers.RecreateAsync(_id, Endpoint.UrlOf("next"));
        var link = await Customers.LinkAsync(_id);

        await PressAsync("Revoke all links");
        await PressAsync("Revoke");

        await Window.SaysAsync(Reused);
        await using var customer = await OpenWindowAsync();
        await customer.OpenPortalAsync(link);
    }

    [Fact]
    public async Task Reactivating_leaves_a_later_cancelled_generation_alone()
    {
        await CreateAsync("well");
        await CancelAsync();
        await Window.OpenDialogAsync("Reactivate");
        await Customers.RecreateAsync(_id, Endpoint.UrlOf("next"));
        await CancelAsync();

        await Dialog.GetByRole(AriaRole.Button, new() { Name = "Reactivate" }).ClickAsync();

        await Window.SaysAsync(Reused);
        Assert.Equal("Cancelled", await ReadAsync("phase"));
    }

    [Fact]
    public async Task A_draft_is_not_restored_for_the_next_owner()
    {
        await CreateAsync("well");
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Max concurrent requests").FillAsync("2");
        await Eventually.TrueAsync(() => Window.Page.EvaluateAsync<bool>("sessionStorage.length > 0"), "the draft is stored");
        await Customers.RecreateAsync(_id, Endpoint.UrlOf("next"));

        await Window.Page.ReloadAsync();

        await AssertRefusedAsync("not restored");
    }

    [Fact]
    public async Task A_statement_of_the_next_owner_is_not_downloaded()
    {
        await CreateAsync("well");
        await FreezeAsync();
        await Window.OpenTabAsync("Statements");
        var month = Window.By(AriaRole.Group, "Statements").GetByRole(AriaRole.Link).First;
        var url = (await month.GetAttributeAsync("href"))!;
        Assert.True((await Window.Page.APIRequest.GetAsync(url)).Ok);
        await Customers.RecreateAsync(_id, Endpoint.UrlOf("next"));

        await month.ClickAsync();

        Assert.Equal(404, (await Window.Page.APIRequest.GetAsync(url)).Status);
        await Window.SaysAsync(Reused);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Retry_now_keeps_a_colleagues_pause()
    {
        await CreateAsync("fails", events: 1);
        await WaitForSuspensionAsync();
        await FreezeAsync();
        await PostAsync("pause");

        await PressAsync("Retry now");

        await Window.SaysAsync("stays paused");
        Assert.Equal("Paused", await ReadAsync("phase"));
    }

    [Fact]
    public async Task At_400_percent_zoom_a_refusal_is_scrolled_into_view()
    {
        await CreateAsync("fails", events: 1);
        await WaitForSuspensionAsync();
        await FreezeAsync();
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight);
        await PostAsync("pause");

        await PressAsync("Retry now");

        // The page catches up, which changes its layout.
        await Window.By(AriaRole.Button, "Resume").WaitForAsync();
        var refusal = Window.Page.Locator(".mud-alert", new() { HasText = "stays paused" });
        await Expect(refusal).ToBeInViewportAsync(new() { Ratio = 0.5f });
    }

    [Fact]
    public async Task A_bulk_action_says_how_many_subscriptions_no_longer_matched()
    {
        await CreateAsync("well");
        await Window.GoAsync($"/subscriptions?search={_id}&phase=Idle");
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Pause all …").ClickAsync();
        await Window.By(AriaRole.Button, "Pause 1 subscription").WaitForAsync();
        await CancelAsync();
        await Eventually.TrueAsync(
            async () => !(await Cluster.Nodes[0].Api.GetStringAsync($"/v1/subscriptions?search={_id}&phase=Idle")).Contains(_id),
            "the list has the cancellation");

        await PressAsync("Pause 1 subscription");

        await Window.SaysAsync("1 subscription no longer matched");
    }

    [Fact]
    public async Task Delivering_after_a_test_keeps_a_colleagues_pause()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(post => post.WebhookId == "lesson-1" ? 503 : 200);
        await Customers.CreateAsync(_id, endpoint.UrlOf("results"), events: 1);
        await OpenAsync();
        await WaitForSuspensionAsync();
        await PressAsync("Send test");
        await Window.SaysAsync("Test delivered");
        await PostAsync("pause");

        await PressAsync("Deliver 1 queued event now");

        await Window.SaysAsync("stays paused");
        Assert.Equal("Paused", await ReadAsync("phase"));
    }

    [Fact]
    public async Task Pause_and_Resume_say_that_a_colleague_was_first()
    {
        await CreateAsync("well");
        await FreezeAsync();
        await PostAsync("pause");
        await PressAsync("Pause");
        await AssertRefusedAsync("already paused");

        await ReloadFrozenAsync();
        await PostAsync("resume");
        await PressAsync("Resume");
        await AssertRefusedAsync("no longer paused");
    }

    [Fact]
    public async Task In_the_portal_the_forms_open_with_the_current_settings()
    {
        await Customers.CreateAsync(_id, Endpoint.UrlOf("well"));
        await Window.OpenPortalAsync(await Customers.LinkAsync(_id));
        await FreezeAsync();
        await ChangeAsync(new { callback_url = Endpoint.UrlOf("moved"), filter = """contains(`["2000"]`, lesson.id)""" });

        await Window.OpenDialogAsync("Settings");
        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync(Endpoint.UrlOf("moved"));
        await Window.LeaveDialogAsync("Cancel");
        await Window.OpenDialogAsync("Edit filter");
        await Expect(Window.Labelled("Lesson IDs")).ToHaveValueAsync("2000");
        await Window.LeaveDialogAsync("Cancel");

        await CancelAsync();
        await PressAsync("Settings");
        await AssertRefusedAsync("is cancelled.");
    }

    [Fact]
    public async Task Replay_parked_confirms_the_current_URL_and_count_and_Discard_says_that_none_is_left()
    {
        await CreateAsync("refuses", events: 3);
        await Customers.UntilAsync(_id, view => view.GetProperty("parked").GetInt32() == 2, "two events are parked");
        await Window.GoAsync($"/subscriptions/{_id}?state=parked");
        await FreezeAsync();
        await ChangeAsync(new { callback_url = Endpoint.UrlOf("moved") });
        await DeleteAsync("/events/lesson-1");

        await Window.OpenDialogAsync("Replay parked");
        await Expect(Dialog).ToContainTextAsync("1 parked event ");
        await Expect(Dialog).ToContainTextAsync(Endpoint.UrlOf("moved"));
        await Window.LeaveDialogAsync("Cancel");

        await DeleteAsync("/events/lesson-2");
        await PressAsync("Discard all parked");
        await AssertRefusedAsync("No parked events are left");
        await Expect(Window.By(AriaRole.Button, "Replay parked")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Resolving_says_that_no_rejection_is_left()
    {
        await CreateAsync("well");
        await Assert.ThrowsAsync<HttpRequestException>(() => Customers.SendAsync(_id, "invalid.id"));
        await Window.OpenTabAsync("Rejections");
        await Window.By(AriaRole.Button, "Mark all as resolved …").WaitForAsync();
        await FreezeAsync();
        await PostAsync("rejections/resolve", new { all = true });

        await PressAsync("Mark all as resolved …");

        await AssertRefusedAsync("No unresolved rejections");
    }

    [Fact]
    public async Task Replay_filtered_says_that_none_is_left()
    {
        await CreateAsync("well");
        await ChangeAsync(new { filter = "lesson.id == 'wrong'" });
        await Customers.SendAsync(_id, "missed-1");
        await ChangeAsync(new { filter = "" });
        await Window.By(AriaRole.Button, "Replay filtered").WaitForAsync();
        await FreezeAsync();
        await PostAsync("replay", new { events = new List<string> { "missed-1" } });

        await PressAsync("Replay filtered");

        await AssertRefusedAsync("No filtered events");
    }

    [Fact]
    public async Task Editing_the_transformation_says_that_no_refused_event_is_left()
    {
        await CreateAsync("strict", events: 3);
        await Customers.SendAsync(_id, "unknown-1", new User("7", "Ann Archer", "ann@example.com"));
        await Customers.SendAsync(_id, "unknown-2", new User("8", "Ben Baker", "ben@example.com"));
        await Customers.SendAsync(_id, "known-4");
        await Customers.UntilAsync(_id, view => view.GetProperty("parked").GetInt32() == 2, "two events are parked");
        await Window.By(AriaRole.Button, "Edit transformation …").WaitForAsync();
        await FreezeAsync();
        await DeleteAsync("/events/unknown-1");
        await DeleteAsync("/events/unknown-2");

        await PressAsync("Edit transformation …");

        await AssertRefusedAsync("No refused events");
    }

    private async Task CreateAsync(string endpoint, int events = 0)
    {
        await Customers.CreateAsync(_id, Endpoint.UrlOf(endpoint), events);
        await OpenAsync();
    }

    private async Task OpenAsync()
    {
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{_id}");
    }

    /// <summary>Between quick retries, a page can catch the phase Delivering, which has no button to retry.</summary>
    private Task WaitForSuspensionAsync() => Customers.WaitForPhaseAsync(Window, _id, "Suspended");

    private async Task FreezeAsync()
    {
        await Window.By(AriaRole.Switch, "Live updates").UncheckAsync();
        await Window.SaysAsync("Live updates are off");
    }

    /// <summary>Ends the brief refreshes that follow a refusal.</summary>
    private async Task ReloadFrozenAsync()
    {
        await Window.Page.ReloadAsync();
        await Window.SaysAsync("Live updates are off");
    }

    private async Task PressAsync(string button, string? item = null)
    {
        await Window.By(AriaRole.Button, button).First.ClickAsync();
        if (item is not null)
        {
            await Window.Text(item).ClickAsync();
        }
    }

    private async Task AssertRefusedAsync(string reason)
    {
        await Window.SaysAsync(reason);
        await Expect(Dialog).ToHaveCountAsync(0);
        Window.AssertQuiet();
    }

    private async Task ChangeAsync(object settings)
    {
        using var response = await Cluster.Nodes[0].Api.PutAsJsonAsync($"/v1/subscriptions/{_id}", settings);
        response.EnsureSuccessStatusCode();
    }

    private async Task PostAsync(string action, object? body = null)
    {
        using var content = body is null ? null : JsonContent.Create(body);
        using var response = await Cluster.Nodes[0].Api.PostAsync($"/v1/subscriptions/{_id}/{action}", content);
        response.EnsureSuccessStatusCode();
    }

    private Task CancelAsync() => DeleteAsync("");

    private async Task DeleteAsync(string path)
    {
        using var response = await Cluster.Nodes[0].Api.DeleteAsync($"/v1/subscriptions/{_id}{path}");
        response.EnsureSuccessStatusCode();
    }

    private async Task<string> ReadAsync(string field) => $"{(await Customers.ViewAsync(_id)).GetProperty(field)}";
}
