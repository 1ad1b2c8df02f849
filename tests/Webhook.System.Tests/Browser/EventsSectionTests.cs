using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The event list in the customer portal.</summary>
[Collection(nameof(Browsers))]
public sealed class EventsSectionTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private static readonly User Ann = new("7", "Ann Ander", "ann@example.com");

    [Fact]
    public async Task An_event_can_be_found_inspected_and_replayed_with_the_keyboard()
    {
        await Customers.CreateAsync("events-1", Endpoint.UrlOf("refuses"), events: 1);
        await Customers.SendAsync("events-1", "lesson-2", Ann);
        await Customers.SendAsync("events-1", "lesson-3");
        await Customers.UntilAsync("events-1", v => v.GetProperty("parked").GetInt32() == 2, "both are parked");
        await OpenAsync("events-1");
        await Window.By(AriaRole.Button, "Show event lesson-3").First.WaitForAsync();

        await TabToAsync(Window.Labelled("Search by learner, lesson, event ID or #number"));
        await Window.Page.Keyboard.TypeAsync("ann@");
        // A prefix finds the same row, but the next search replaces that row and takes its focus.
        await Expect(Window.Page.Locator("url-field.search")).ToHaveAttributeAsync("rendered", "ann@");
        await Expect(Rows).ToHaveCountAsync(1);
        await TabToAsync(Rows.GetByRole(AriaRole.Button, new() { Name = "Show event lesson-2" }));
        await Window.Page.Keyboard.PressAsync("Enter");
        await Window.WaitForDialogAsync();
        await Window.SaysAsync("so it is parked");
        var attempts = Window.By(AriaRole.Table, "Attempts");
        await Expect(attempts.Locator("pre")).ToContainTextAsync("no such lesson here");
        await Expect(attempts.Locator(".attempt")).ToHaveCountAsync(2);
        await TabToAsync(Window.Page.GetByRole(AriaRole.Button, new() { Name = "Show all" }));
        await Window.Page.Keyboard.PressAsync("Enter");
        var first = attempts.GetByRole(AriaRole.Button, new() { Name = "#1", Exact = true });
        await first.WaitForAsync();
        await Window.Page.Keyboard.PressAsync("Shift+Tab");
        await Window.Page.Keyboard.PressAsync("Enter");
        await Expect(first).ToHaveAttributeAsync("aria-expanded", "true");
        await Expect(attempts.Locator("tr").Last).ToContainTextAsync("no such lesson here");
        await Window.SaysAsync("\"name\": \"Ann Ander\"");
        await Window.AssertAccessibleAsync();

        await TabToAsync(Window.By(AriaRole.Button, "Copy command"));
        var copied = await Window.ClipboardAfterAsync(async () =>
        {
            await Window.Page.Keyboard.PressAsync("Enter");
            await Window.SaysAsync("Copied.");
        });
        Assert.StartsWith($"curl -X POST -i -g --path-as-is '{Endpoint.UrlOf("refuses")}'", copied, StringComparison.Ordinal);

        await Window.Labelled("Format").SelectOptionAsync("PowerShell");
        await Expect(Window.By(AriaRole.Region, "Reproduce the request")).ToContainTextAsync("Invoke-WebRequest");

        await TabToAsync(Window.By(AriaRole.Button, "Replay event"));
        await Window.Page.Keyboard.PressAsync("Enter");
        await Window.SaysAsync("1 event queued for replay");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task The_customer_gets_a_signed_command_and_support_does_not()
    {
        await Customers.CreateAsync("events-signed", Endpoint.UrlOf("well"), events: 1);
        await Cluster.Nodes[0].CommandAsync("events-signed", "secret");
        var command = Window.By(AriaRole.Region, "Reproduce the request");

        await Window.SignInAsync(DashboardCluster.SupportKey);
        await Window.GoAsync("/subscriptions/events-signed?event=lesson-1");
        await Window.SaysAsync("not signed");
        await Expect(command).ToContainTextAsync("webhook-id");
        await Expect(command).Not.ToContainTextAsync("webhook-signature");

        await Window.Page.Context.ClearCookiesAsync();
        await OpenAsync("events-signed");
        await Window.GoAsync("/subscriptions/events-signed?event=lesson-1");
        await Expect(command).ToContainTextAsync("webhook-signature: v1,");
    }

    [Fact]
    public async Task Selected_events_and_time_ranges_can_be_replayed_after_a_count_is_shown()
    {
        await Customers.CreateAsync("events-2", Endpoint.UrlOf("well"), events: 3);
        await Customers.UntilAsync("events-2", v => v.GetProperty("delivered").GetInt64() == 3, "all are delivered");
        await OpenAsync("events-2");
        await Expect(Rows).ToHaveCountAsync(3);
        await Window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 900);
        await Window.AssertNoSidewaysScrollAsync();
        await Window.Labelled("Select lesson-1").CheckAsync();
        await Window.Labelled("Select lesson-3").CheckAsync();
        await Window.By(AriaRole.Button, "Replay 2 events").ClickAsync();
        await Window.SaysAsync("2 events queued for replay");
        await Customers.UntilAsync("events-2", v => v.GetProperty("delivered").GetInt64() == 5, "both are delivered again");

        await Window.OpenDialogAsync("Replay time range …");
        await Window.SaysAsync("3 events in this range (until now)");
        await Window.AssertAccessibleAsync();
        await Window.Labelled("From").FillAsync("2001-01-01T00:00");
        await Expect(Window.Page.Locator("time-zone")).Not.ToBeEmptyAsync();
        var thisMinute = await Window.Page.EvaluateAsync<string>("new Date().toLocaleString('sv').slice(0, 16)");
        await Window.Labelled("To (optional)").FillAsync(thisMinute.Replace(' ', 'T'));
        await Window.SaysAsync("3 events in this range.");
        await Window.Labelled("To (optional)").FillAsync("2001-01-02T00:00");
        await Window.SaysAsync("No events to replay");
        await Expect(Window.Text("until now")).ToHaveCountAsync(0);
        await Window.Labelled("To (optional)").FillAsync("");
        await Window.By(AriaRole.Button, "Replay 3 events").ClickAsync();
        await Window.SaysAsync("3 events queued for replay");
        await Customers.UntilAsync("events-2", v => v.GetProperty("delivered").GetInt64() == 8, "all are delivered again");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Filters_are_paginated_and_Back_closes_a_dialog_before_navigating()
    {
        await Customers.CreateAsync("events-3", Endpoint.UrlOf("fails"), events: 30);
        await OpenAsync("events-3");
        await Expect(Rows).ToHaveCountAsync(25);
        // Both clicks of a double click can arrive before the page changes.
        await DoubleClickAsync("Next", rows: 5);
        await DoubleClickAsync("Previous", rows: 25);
        await Window.Page.GetByRole(AriaRole.Link, new() { Name = "Parked" }).ClickAsync();
        await Window.SaysAsync("No parked events");
        await OpenDialogAsync();
        await Window.Page.GoBackAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        Assert.EndsWith("/subscriptions/events-3?state=parked", Window.Page.Url, StringComparison.Ordinal);
        await OpenDialogAsync();
        await Window.LeaveDialogAsync("Cancel");
        await Window.Page.GoBackAsync();
        await Expect(Rows).ToHaveCountAsync(25);
        Assert.EndsWith("/subscriptions/events-3", Window.Page.Url, StringComparison.Ordinal);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_bar_leads_to_its_days_events_whose_delay_a_phone_also_shows()
    {
        await Customers.CreateAsync("events-late", Endpoint.UrlOf("well"), events: 2);
        await Customers.UntilAsync("events-late", v => v.GetProperty("delivered").GetInt64() == 2, "both are delivered");
        await OpenAsync("events-late");

        await Window.Page.Locator(".daily button").Last.ClickAsync();
        await Expect(Window.Page).ToHaveURLAsync(new Regex(@"from=(\d{4}-\d\d-\d\d)&to=\1$"));
        await Window.Page.Locator(".dropdown.set").WaitForAsync();
        await Window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 800);

        // The sample lesson was completed in 2015.
        await Expect(Rows.First.GetByText("after completion")).ToBeVisibleAsync();
        await Window.AssertNoSidewaysScrollAsync();
        await Window.AssertAccessibleAsync();
        await Window.OpenDialogAsync("Show event lesson-2");
        await Expect(Window.Page.Locator(".event-times dd")).ToHaveTextAsync(
            [new Regex("2015"), new Regex(@"^\d+ \w+, "), new Regex(@"^\d+ \w+, ")]);
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("after completion");
        Window.AssertQuiet();
    }

    /// <summary>At any time, at least one of these zones has another date than UTC.</summary>
    [Theory]
    [InlineData("Pacific/Kiritimati", 14)]
    [InlineData("Pacific/Pago_Pago", -11)]
    public async Task Recent_dates_are_those_of_the_browsers_time_zone(string zone, int offset)
    {
        var id = $"events-dates{offset}";
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"), events: 2);
        var browser = await Window.Page.Context.NewCDPSessionAsync(Window.Page);
        await browser.SendAsync("Emulation.setTimezoneOverride", new() { ["timezoneId"] = zone });
        await OpenAsync(id);
        string DaysAgo(int days) => FormattableString.Invariant($"{DateTime.UtcNow.AddHours(offset).AddDays(-days):yyyy-MM-dd}");

        foreach (var (preset, first, last, events) in
            new[] { ("Yesterday", 1, 1, 0), ("Today", 0, 0, 2), ("Last 7 days", 6, 0, 2) })
        {
            await Window.Page.Locator(".dropdown summary").ClickAsync();
            await Window.By(AriaRole.Link, preset).ClickAsync();
            await Expect(Window.Labelled("Start date")).ToHaveValueAsync(DaysAgo(first));
            await Expect(Window.Labelled("End date")).ToHaveValueAsync(DaysAgo(last));
            await Expect(Window.Page.Locator(".presets [aria-current]")).ToHaveTextAsync(preset);
            await Expect(Rows).ToHaveCountAsync(events);
        }

        Window.AssertQuiet();
    }

    [Fact]
    public async Task Events_can_be_filtered_by_date_and_an_event_opens_from_its_link()
    {
        await Customers.CreateAsync("events-4", Endpoint.UrlOf("well"), events: 2);
        await Customers.UntilAsync("events-4", v => v.GetProperty("delivered").GetInt64() == 2, "both are delivered");
        await OpenAsync("events-4");
        await Expect(Rows.First).ToContainTextAsync("A Sample Lesson");
        await Window.Text("Any date").ClickAsync();
        await Window.Labelled("End date").FillAsync("2001-01-01");
        await Window.SaysAsync("No events in this date range");
        await Expect(Window.By(AriaRole.Link, "Acceptance")).ToHaveAttributeAsync("aria-current", "true");
        await Window.ShootAsync("events-by-date");
        await Window.Labelled("End date").FillAsync("2016-01-01");
        await Expect(Window.Page).ToHaveURLAsync(new Regex("to=2016"));
        await Expect(Window.By(AriaRole.Link, "Completion")).ToHaveAttributeAsync("href", new Regex("to=2016"));
        await Window.By(AriaRole.Link, "Completion").ClickAsync();
        await Window.OpenDialogAsync("Show event lesson-1");
        var link = await Window.ClipboardAfterAsync(async () =>
        {
            await Window.By(AriaRole.Button, "Copy link").ClickAsync();
            await Window.SaysAsync("Copied.");
        });

        await Window.LeaveDialogAsync("Close");
        await Window.Page.Locator(".dropdown summary").ClickAsync();
        await Window.By(AriaRole.Link, "Clear").ClickAsync();
        await Window.SaysAsync("Any date");

        // The id decides if the number belongs to another event or to none.
        foreach (var number in new[] { 1, 2, 99 })
        {
            await Window.Page.GotoAsync(link.Replace("number=1", $"number={number}", StringComparison.Ordinal));
            await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync(new Regex("lesson-1.*Sample Sampleson.*curl ", RegexOptions.Singleline));
            await Window.LeaveDialogAsync("Close");
            await Expect(Window.Page).ToHaveURLAsync(new Regex("/events-4$"));
        }

        Window.AssertQuiet();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Operators_can_discard_parked_events_and_customers_cannot()
    {
        await Customers.CreateAsync("events-5", Endpoint.UrlOf("refuses"), events: 3);
        await Customers.UntilAsync("events-5", v => v.GetProperty("parked").GetInt32() == 2, "two are parked");
        await OpenAsync("events-5");
        await Expect(Rows).ToHaveCountAsync(3);
        await Window.GoAsync("/subscriptions/events-5?state=parked");
        await Expect(Rows).ToHaveCountAsync(2);
        await Expect(Window.Page.GetByRole(AriaRole.Button, new() { Name = "Discard" })).ToHaveCountAsync(0);
        await Window.By(AriaRole.Button, "Show event lesson-1").First.ClickAsync();
        await Window.By(AriaRole.Button, "Replay event").WaitForAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Button, new() { Name = "Discard" })).ToHaveCountAsync(0);

        await Window.Page.Context.ClearCookiesAsync();
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/events-5");
        await Window.Labelled("Select lesson-1").CheckAsync();
        await Window.Labelled("Select lesson-3").CheckAsync();
        await Window.OpenDialogAsync("Discard 1 parked event");
        await Window.LeaveDialogAsync("Discard permanently");
        await Window.SaysAsync("1 event discarded");
        await Expect(Rows).ToHaveCountAsync(2);

        await Window.GoAsync("/subscriptions/events-5?state=parked");
        await Window.OpenDialogAsync("Discard all parked");
        await Window.LeaveDialogAsync("Discard permanently");
        await Window.SaysAsync("No parked events");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Operators_can_discard_queued_events_and_a_discarded_replay_leaves_its_delivery()
    {
        const string id = "events-queued";
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"), events: 2);
        await Customers.UntilAsync(id, v => v.GetProperty("delivered").GetInt32() == 2, "both are delivered");
        foreach (var (action, body) in new (string, object)[] { ("pause", new { }), ("replay", new { events = (string[])["#1", "#2"] }) })
        {
            using var response = await Cluster.Nodes[0].Api.PostAsJsonAsync($"/v1/subscriptions/{id}/{action}", body);
            response.EnsureSuccessStatusCode();
        }

        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{id}?state=undelivered");
        await Window.OpenDialogAsync("Show event lesson-1");
        await Window.By(AriaRole.Button, "Discard event").ClickAsync();
        await Window.SaysAsync("Discard 1 queued event?");
        await Window.ShootAsync("discard-queued");
        await Window.By(AriaRole.Button, "Discard permanently").ClickAsync();
        await Window.SaysAsync("1 event discarded");
        await Expect(Rows).ToHaveCountAsync(1);

        await Window.Labelled("Select lesson-2").CheckAsync();
        await Window.OpenDialogAsync("Discard 1 queued event");
        await Window.LeaveDialogAsync("Discard permanently");
        await Customers.UntilAsync(id, v => v.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");

        await Window.GoAsync($"/subscriptions/{id}?state=delivered");
        await Expect(Rows).ToHaveCountAsync(2);
        await Window.OpenDialogAsync("Show event lesson-1");
        await Window.SaysAsync("A replay of this event was discarded");
        await Window.ShootAsync("discarded-replay");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task An_event_that_was_replayed_after_it_was_selected_is_not_discarded()
    {
        await Customers.CreateAsync("events-6", Endpoint.UrlOf("refuses"), events: 3);
        await Customers.UntilAsync("events-6", v => v.GetProperty("parked").GetInt32() == 2, "two are parked");
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/events-6?state=parked");
        await Window.Labelled("Select all on this page").CheckAsync();
        await Window.OpenDialogAsync("Discard 2 parked events");
        foreach (var (action, body) in new (string, object)[] { ("pause", new { }), ("replay", new { events = (string[])["lesson-1"] }) })
        {
            using var response = await Cluster.Nodes[0].Api.PostAsJsonAsync($"/v1/subscriptions/events-6/{action}", body);
            response.EnsureSuccessStatusCode();
        }

        await Window.LeaveDialogAsync("Discard permanently");
        await Window.SaysAsync("1 event discarded");
        Assert.Equal(1, (await Customers.ViewAsync("events-6")).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    public async Task An_event_that_is_parked_after_the_question_is_not_discarded()
    {
        await Customers.CreateAsync("events-7", Endpoint.UrlOf("well"));
        // A transformation that fails parks its event immediately.
        using var response = await Cluster.Nodes[0].Api.PutAsJsonAsync(
            "/v1/subscriptions/events-7", new { transformation = "{length: length(user.ext_uid)}" });
        response.EnsureSuccessStatusCode();
        await ParkAsync(1);
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/events-7?state=parked");
        await Window.OpenDialogAsync("Discard all parked");
        await ParkAsync(2);
        await Window.LeaveDialogAsync("Discard permanently");
        await Window.SaysAsync("1 event discarded");
        await Expect(Rows).ToHaveTextAsync([new Regex("lesson-2")]);

        async Task ParkAsync(int number)
        {
            await Customers.SendAsync("events-7", $"lesson-{number}", Ann);
            await Customers.UntilAsync("events-7", v => v.GetProperty("parked").GetInt32() == number, "the event is parked");
        }
    }

    [Theory]
    [InlineData("Events")]
    [InlineData("Attempts")]
    public async Task A_row_keeps_its_event_when_a_newer_event_arrives(string tab)
    {
        await Customers.CreateAsync($"live-{tab}", Endpoint.UrlOf("well"), events: 1);
        await OpenAsync($"live-{tab}");
        await Window.OpenTabAsync(tab);
        await Window.By(AriaRole.Button, "Show event lesson-1").FocusAsync();
        await Customers.SendAsync($"live-{tab}", "lesson-2");
        await Window.By(AriaRole.Button, "Show event lesson-2").WaitForAsync();
        await Window.Page.Keyboard.PressAsync("Enter");
        await Window.By(AriaRole.Dialog, "lesson-1").WaitForAsync();
    }

    [Fact]
    public async Task Rows_stand_still_while_some_are_selected()
    {
        await Customers.CreateAsync("events-8", Endpoint.UrlOf("hangs"), events: 1);
        await OpenAsync("events-8");
        await Window.Labelled("Select lesson-1").CheckAsync();
        await Window.By(AriaRole.Button, "Replay 1 event").WaitForAsync();
        // The list follows its counters, so by the second change it would have shown the first.
        foreach (var number in new[] { 2, 3 })
        {
            await Customers.SendAsync("events-8", $"lesson-{number}");
            await Window.By(AriaRole.Link, $"Queued {number}").WaitForAsync();
        }

        await Expect(Rows).ToHaveCountAsync(1);
        await Window.Labelled("Select lesson-1").UncheckAsync();
        await Expect(Rows).ToHaveCountAsync(3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_erased_learner_leaves_the_open_list(bool isSelected)
    {
        var id = $"erased-{isSelected}";
        await Customers.CreateAsync(id, Endpoint.Url, events: 1);
        await Customers.SendAsync(id, "lesson-2", Ann);
        await Customers.UntilAsync(id, v => v.GetProperty("delivered").GetInt32() == 2, "both are delivered");
        await OpenAsync(id);
        await Window.SaysAsync("Ann Ander");
        if (isSelected)
        {
            await Window.Labelled("Select all on this page").CheckAsync();
            await Window.By(AriaRole.Button, "Replay 2 events").WaitForAsync();
        }

        using var erased = await Cluster.Nodes[1].Api.PostAsJsonAsync("/v1/erasures", new { id = "7", subscription = id });

        erased.EnsureSuccessStatusCode();
        await Expect(Window.Text("Ann Ander")).ToHaveCountAsync(0);
        await Expect(Rows).ToHaveCountAsync(1);
        await Window.By(AriaRole.Button, isSelected ? "Replay 1 event" : "Replay time range …").WaitForAsync();
        Window.AssertQuiet();
    }

    [Fact]
    public async Task An_event_that_was_rejected_during_a_cancellation_shows_that_it_was_accepted_later()
    {
        const string id = "accepted-later-1";
        await Customers.CreateAsync(id, Endpoint.Url);
        (await Cluster.Nodes[0].Api.DeleteAsync($"/v1/subscriptions/{id}")).EnsureSuccessStatusCode();
        await Assert.ThrowsAsync<HttpRequestException>(() => Customers.SendAsync(id, "lesson-1"));
        await Assert.ThrowsAsync<HttpRequestException>(() => Customers.SendAsync(id, "lesson-2"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{id}?tab=rejections");
        await Expect(Window.By(AriaRole.Table, "Rejected events").Locator("td.state")).ToHaveTextAsync(["Rejected", "Rejected"]);
        await Customers.CreateAsync(id, Endpoint.Url);
        await Window.GoAsync($"/subscriptions/{id}?search=lesson");
        var states = Window.Page.Locator(".rejected-matches td.state");
        await Expect(states).ToHaveTextAsync(["Rejected", "Rejected"]);

        await Customers.SendAsync(id, "lesson-1");

        await Expect(states).ToHaveTextAsync(["Rejected", "Accepted later"], new() { Timeout = 60_000 });
        await Window.ShootAsync("accepted-later");
    }

    private async Task DoubleClickAsync(string name, int rows)
    {
        var button = Window.By(AriaRole.Button, name);
        await Expect(button).ToBeEnabledAsync();
        await button.EvaluateAsync("button => { button.click(); button.click(); }");
        await Expect(Rows).ToHaveCountAsync(rows);
    }

    private async Task OpenDialogAsync()
    {
        await Window.OpenDialogAsync("Replay time range …");
        await Window.Labelled("From").WaitForAsync();
    }

    private ILocator Rows => Window.Page.GetByRole(AriaRole.Table, new() { Name = "Events", Exact = true }).Locator("tbody tr");

    /// <summary>Opens the page with a link, as a customer does.</summary>
    private async Task OpenAsync(string id)
    {
        await Window.Page.GotoAsync(await Customers.LinkAsync(id));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.Page.Locator("#events").WaitForAsync();
    }

    private async Task TabToAsync(ILocator wanted)
    {
        await wanted.WaitForAsync();
        for (var presses = 0; !await wanted.EvaluateAsync<bool>("element => element === document.activeElement"); presses++)
        {
            Assert.True(presses < 60, $"{wanted} is reached by keyboard");
            await Window.Page.Keyboard.PressAsync("Tab");
        }
    }
}
