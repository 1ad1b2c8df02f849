using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>What a screen reader is told without a change of the focus.</summary>
[Collection(nameof(Browsers))]
public sealed class AnnouncementTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private Listener _listener = null!;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        _listener = await Listener.StartAsync(Window);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Results_are_spoken_once_also_in_a_dialog_and_refreshes_are_silent()
    {
        await Customers.CreateAsync("spoken-1", Endpoint.UrlOf("well"), events: 2);
        await Window.OpenPortalAsync(await Customers.LinkAsync("spoken-1"));
        var search = Window.Page.GetByRole(AriaRole.Searchbox).First;

        await search.FillAsync("nobody");
        Assert.StartsWith("No event matches", await _listener.HearAsync("nobody"), StringComparison.Ordinal);
        await search.FillAsync("sample");
        Assert.Equal("Showing 2 events.", await _listener.HearAsync("2 events"));

        await Customers.SendAsync("spoken-1", "lesson-3");
        await Window.SaysAsync("Showing 3 events");
        await Window.OpenDialogAsync("Settings");
        await Button("Create secret").ClickAsync();
        var spoken = await _listener.HearAsync("only once");
        Assert.StartsWith("Your new secret", spoken, StringComparison.Ordinal);
        Assert.DoesNotContain("whsec_", spoken, StringComparison.Ordinal);

        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("other"));
        await Button("Save").ClickAsync();
        await Button("Save and close").ClickAsync();
        Assert.Equal("Changes saved.", await _listener.HearAsync("saved"));
    }

    [Fact]
    public async Task The_same_result_of_a_second_action_is_spoken_and_so_are_two_messages_that_arrive_together()
    {
        await Customers.CreateAsync("spoken-2", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("New subscription");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await Window.Labelled("ID").FillAsync("spoken-2");

        await Button("Create").ClickAsync();
        Assert.Contains("already exists", await _listener.HearAsync("marked field"), StringComparison.Ordinal);
        await Window.Labelled("ID").PressAsync("Enter");
        await _listener.HearAsync("marked field");
        await Window.LeaveDialogAsync("Cancel");

        await Window.GoAsync("/learners");
        await Window.Labelled("Email address or learner ID").FillAsync("nobody@example.com");
        await Window.Labelled("Subscription ID").FillAsync("spoken-2");
        foreach (var field in new[] { "Subscription ID", "Email address or learner ID" })
        {
            await Window.Labelled(field).PressAsync("Enter");
            await _listener.HearAsync("No events found");
        }
    }

    [Fact]
    public async Task A_bulk_action_speaks_its_question_and_its_end_and_a_link_speaks_the_page_that_it_opens()
    {
        await Customers.CreateAsync("spoken-bulk", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions");
        await Window.Page.GetByLabel("Search by").FillAsync("spoken-bulk");
        await _listener.HearAsync("Showing 1 subscription.");
        await Window.OpenMenuAsync("Bulk actions");
        await Window.Text("Pause all …").ClickAsync();
        await _listener.HearAsync("Pause 1 subscription");

        await Button("Pause 1 subscription").ClickAsync();
        Assert.Equal("Finished. 1 of 1 updated.", await _listener.HearAsync("Finished"));
        await Window.Page.Keyboard.PressAsync("Escape");
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);

        await Window.By(AriaRole.Link, "spoken-bulk").PressAsync("Enter");
        await _listener.HearAsync("spoken-bulk");
    }

    [Fact]
    public async Task Results_and_controls_say_what_they_are()
    {
        await Customers.CreateAsync("spoken-3", Endpoint.UrlOf("well"), events: 1);
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/spoken-3?from=2020-01-02&to=2020-01-02");
        await _listener.HearAsync("No events in this date range");
        await Expect(Window.Page.Locator("h1")).ToHaveAccessibleNameAsync("spoken-3");
        await Expect(Window.Page.Locator(".event-tools summary")).ToHaveAccessibleNameAsync("Date filter: 2 Jan");

        await Window.OpenDialogAsync("Pause");
        await Window.LeaveDialogAsync("Pause");
        await _listener.HearAsync("paused");
        await Button("Resume").ClickAsync();
        await _listener.HearAsync("resumed");
        await Window.OpenTabAsync("Attempts");
        await _listener.HearAsync("Attempts tab");
        await Window.OpenDialogAsync("Show event lesson-1");
        await Window.LeaveDialogAsync("Replay event");
        await _listener.HearAsync("queued for replay");
        await Window.OpenDialogAsync("Send test");
        await _listener.HearAsync("Test delivered");
    }

    [Fact]
    public async Task A_portal_that_is_still_loading_is_not_called_a_dashboard()
    {
        await OpenPortalAsync("spoken-title");

        var loaded = await Window.Page.ReloadAsync();

        Assert.Contains("<title>Customer portal", await loaded!.TextAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Replay time range …", "From")]
    [InlineData("Edit filter", "JMESPath expression")]
    public async Task A_field_whose_label_Orca_omits_is_in_a_named_group(string button, string group)
    {
        await OpenPortalAsync($"spoken-group-{group[0]}");
        await Window.OpenDialogAsync(button);
        if (button == "Edit filter")
        {
            await Window.Labelled("Events that meet a condition").CheckAsync();
        }

        await Expect(Window.By(AriaRole.Group, group).Locator("input, textarea")).ToHaveCountAsync(1);
    }

    [Theory]
    [InlineData("From", "Backspace", false)]
    [InlineData("To (optional)", "1", true)]
    public async Task The_error_of_an_incomplete_date_is_spoken_when_it_is_shown(string field, string key, bool submits)
    {
        await OpenPortalAsync($"spoken-date-{submits}");
        await Window.OpenDialogAsync("Replay time range …");
        await Expect(Button("Replay 1 event")).ToBeEnabledAsync();

        // The browser checks a date that was complete when the focus leaves it, but a new date only on submission.
        await Window.Labelled(field).PressAsync(key);
        await (submits ? Button("Replay 1 event").PressAsync("Enter") : Button("Cancel").FocusAsync());

        await _listener.HearAsync("complete date");
    }

    [Fact]
    public async Task The_invitation_speaks_its_errors_the_secrets_warning_and_the_test_result()
    {
        using var invited = await Cluster.Nodes[0].Api.PostAsJsonAsync("/v1/subscriptions/spoken-4/link", new { invite = true });
        var link = new Uri((await invited.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("link").GetString()!);
        await Window.Page.GotoAsync(link.PathAndQuery + link.Fragment);
        var url = Window.Labelled("Callback URL");

        await url.FillAsync("nonsense");
        await url.PressAsync("Enter");
        await _listener.HearAsync("absolute");
        await url.FillAsync(Endpoint.UrlOf("well"));
        await url.PressAsync("Enter");
        await _listener.HearAsync("Copy it now");
        await Button("Send test").ClickAsync();
        await _listener.HearAsync("Test delivered");
    }

    private ILocator Button(string name) => Window.By(AriaRole.Button, name);

    private async Task OpenPortalAsync(string id)
    {
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"), events: 1);
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
    }
}
