using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>A customer diagnoses refused events, fixes them with a transformation and replays them.</summary>
[Collection(nameof(Browsers))]
public sealed class RefusedEventsTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task Refused_events_are_diagnosed_and_delivered_after_a_transformation_is_added()
    {
        await Customers.CreateAsync("strict-1", Endpoint.UrlOf("strict"), events: 3);
        await Customers.SendAsync("strict-1", "unknown-1", new User("7", "Ann <b>Archer</b>", "ann@example.com"));
        await Customers.SendAsync("strict-1", "unknown-2", new User("8", "Ben Baker", "ben@example.com"));
        await Customers.SendAsync("strict-1", "known-4");
        await Customers.UntilAsync("strict-1", v => v.GetProperty("delivered").GetInt64() == 4, "the known learners' events are delivered");
        await Window.Page.GotoAsync(await Customers.LinkAsync("strict-1"));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Expect(Window.By(AriaRole.Region, "What refused events have in common")).ToContainTextAsync("Both refused events have no user.ext_uid.");
        await Customers.UntilAsync("strict-1", v => v.GetProperty("parked").GetInt32() == 2, "the others are parked");
        await Window.AssertAccessibleAsync();

        await Window.OpenDialogAsync("Edit transformation …");
        await Expect(Window.By(AriaRole.Region, "Result")).ToContainTextAsync("\"ext_uid\": \"8\"");
        await Window.SaysAsync("Succeeds for all 2 events");
        await Window.Labelled("Transformation").FillAsync("{ext_uid: user.ext_uid || user.id, who: user.name, all: not_a_function(@)}");
        await Window.SaysAsync("Fails for 2 of 2 events");
        await Window.Labelled("Transformation").FillAsync(string.Join('|', Enumerable.Repeat("[@,@]", 20)));
        await Window.SaysAsync("would take too long");
        await Window.Labelled("Transformation").FillAsync("{ext_uid: user.ext_uid || user.id, who: user.name}");
        await Window.SaysAsync("Succeeds for all 2 events");
        await Window.AssertAccessibleAsync();
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.SaysAsync("2 events are parked");
        await Window.LeaveDialogAsync("Replay parked");
        await Customers.UntilAsync("strict-1", v => v.GetProperty("delivered").GetInt64() == 6, "all are delivered");
        await Window.SaysAsync("Deliveries are working");
        await Expect(Window.By(AriaRole.Region, "What refused events have in common")).ToHaveCountAsync(0);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_failed_transformation_is_corrected_with_the_event_that_the_status_names()
    {
        const string id = "untransformed-1";
        using var created = await Cluster.Nodes[0].Api.PutAsJsonAsync(
            $"/v1/subscriptions/{id}", new { callback_url = Endpoint.UrlOf("well"), transformation = "user.ext_uid" });
        created.EnsureSuccessStatusCode();
        await Customers.SendAsync(id, "unknown-1", new User("7", "Ann Archer", "ann@example.com"));
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
        await Window.SaysAsync("Event unknown-1 was not sent");
        await Window.By(AriaRole.Button, "Replay parked").WaitForAsync();
        await Window.ShootAsync("transformation-failed", isWhole: false);

        await Window.OpenDialogAsync("Edit transformation");

        await Expect(Window.Labelled("Preview with")).ToHaveValueAsync("unknown-1");
        await Window.Labelled("Transformation").FillAsync("{id: user.id}");
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.LeaveDialogAsync("Replay parked");
        await Window.SaysAsync("1 event queued for replay");
        await Window.SaysAsync("Deliveries are working");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_colleagues_transformation_is_replaced_only_after_a_warning()
    {
        const string id = "strict-2";
        const string mine = "{ext_uid: user.ext_uid || user.id}";
        const string theirs = "{ext_uid: user.ext_uid, lesson: lesson.id}";
        await Customers.CreateAsync(id, Endpoint.UrlOf("strict"), events: 3);
        await Customers.SendAsync(id, "unknown-1", new User("7", "Ann Archer", "ann@example.com"));
        await Customers.SendAsync(id, "unknown-2", new User("8", "Ben Baker", "ben@example.com"));
        await Customers.SendAsync(id, "known-4");
        await Customers.UntilAsync(id, view => view.GetProperty("parked").GetInt32() == 2, "the unknown learners are parked");
        await Window.Page.GotoAsync(await Customers.LinkAsync(id));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.OpenDialogAsync("Edit transformation …");
        await Window.Labelled("Transformation").FillAsync(mine);
        using var changed = await Cluster.Nodes[0].Api.PutAsJsonAsync($"/v1/subscriptions/{id}", new { transformation = theirs });
        changed.EnsureSuccessStatusCode();

        await Window.By(AriaRole.Button, "Save").ClickAsync();

        await Expect(Window.By(AriaRole.List, "Current settings")).ToContainTextAsync(theirs);
        await Expect(Window.Labelled("Transformation")).ToHaveValueAsync(mine);
        Assert.Equal(theirs, (await Customers.ViewAsync(id)).GetProperty("transformation").GetString());
        await Window.ShootAsync("transformation-conflict", isWhole: false);
        await Window.By(AriaRole.Button, "Save anyway").ClickAsync();
        await Window.SaysAsync("Transformation saved");
        await Expect(Window.By(AriaRole.Button, "Save anyway")).ToHaveCountAsync(0);
        Assert.Equal(mine, (await Customers.ViewAsync(id)).GetProperty("transformation").GetString());
        Window.AssertQuiet();
    }
}
