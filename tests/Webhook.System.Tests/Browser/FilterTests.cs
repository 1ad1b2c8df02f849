using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class FilterTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task Customer_sets_a_wrong_filter_corrects_it_and_recovers_the_missed_events()
    {
        await Customers.CreateAsync("picky-1", Endpoint.UrlOf("ok"), events: 2);
        await Window.Page.GotoAsync(await Customers.LinkAsync("picky-1"));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.OpenDialogAsync("Edit filter");
        await Window.SaysAsync("2 of the last 2 events would be sent");
        await Window.Labelled("Events that meet a condition").CheckAsync();
        await Expect(Window.By(AriaRole.Region, "Custom fields in recent events")).ToContainTextAsync("user.custom_fields.");
        await Window.Labelled("Condition").FillAsync("score_percent");
        await Window.SaysAsync("not true or false");
        await Window.Labelled("Condition").FillAsync("points > `3`");
        await Window.SaysAsync("gives null for 2 events");
        await Window.SaysAsync("There is no field points");
        await Window.Labelled("Selected lessons").CheckAsync();
        await Window.Labelled("Lesson IDs").FillAsync("100");
        await Window.SaysAsync("leaves out every recent event");
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("Filter", isWhole: false);
        await Window.LeaveDialogAsync("Save");
        await Window.SaysAsync("Lesson 100");

        await Customers.SendAsync("picky-1", "missed-1", new User("7", "Ann <b>Archer</b>", "ann@example.com"));
        await Customers.SendAsync("picky-1", "missed-2");
        await Window.SaysAsync("2 events in total, including replayed");
        await Expect(Window.By(AriaRole.Link, "2 events")).ToHaveCountAsync(0);
        await Window.By(AriaRole.Link, "Filtered").ClickAsync();
        await Expect(Window.By(AriaRole.Table, "Events").GetByText("Filtered", new() { Exact = true })).ToHaveCountAsync(2);
        await Window.ShootAsync("Filtered");

        await Window.OpenDialogAsync("Edit filter");
        await Expect(Window.Labelled("Lesson IDs")).ToHaveValueAsync("100");
        await Window.Labelled("Lesson IDs").FillAsync("101");
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.Page.GetByRole(AriaRole.Dialog).Locator(Window.Text("also leaves out the 2 events")).WaitForAsync();
        await Window.By(AriaRole.Button, "Correct filter").ClickAsync();
        await Window.Labelled("Lessons with a minimum score").CheckAsync();
        await Window.SaysAsync("Lessons without a score are still sent");
        await Window.SaysAsync("4 of the last 4 events would be sent");
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.SaysAsync("left out 2 events");
        await Window.LeaveDialogAsync("Replay 2 events");
        await Customers.UntilAsync("picky-1", v => v.GetProperty("delivered").GetInt64() == 4, "only the missed events are delivered");
        await Window.SaysAsync("Nothing is left to catch up");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_ticked_lesson_whose_id_has_a_comma_passes_the_filter()
    {
        await Customers.CreateAsync("comma-1", Endpoint.UrlOf("ok"), events: 1);
        await SendAsync("first");
        await Window.OpenPortalAsync(await Customers.LinkAsync("comma-1"));
        await Window.OpenDialogAsync("Edit filter");
        await Window.Labelled("Selected lessons").CheckAsync();
        var lessons = Window.By(AriaRole.Group, "Recent lessons").GetByRole(AriaRole.Checkbox);
        await Expect(lessons).ToHaveCountAsync(2);

        await lessons.First.CheckAsync();
        await lessons.Last.CheckAsync();
        await Window.SaysAsync("2 of the last 2 events would be sent");
        await lessons.Last.UncheckAsync();
        await Window.SaysAsync("1 of the last 2 events would be sent");
        await Expect(Window.Labelled("Lesson IDs")).ToHaveValueAsync("\"fire, part 1\"");
        await Window.ShootAsync("filter-comma", isWhole: false);
        await Window.LeaveDialogAsync("Save");

        await SendAsync("second");
        await Customers.UntilAsync("comma-1", v => v.GetProperty("delivered").GetInt64() == 3, "the lesson is delivered");
        Window.AssertQuiet();

        async Task SendAsync(string eventId)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/comma-1/events");
            var sample = Lessons.Sample("comma-1", eventId);
            var lesson = sample.Lesson with { Id = "fire, part 1", Title = "A fire drill" };
            request.Content = new ByteArrayContent(LessonPayload.Render(sample with { Lesson = lesson }));
            request.Content.Headers.ContentType = new("application/json");
            request.Headers.Add("Idempotency-Key", eventId);
            using var response = await Cluster.Nodes[0].Api.SendAsync(request);
            response.EnsureSuccessStatusCode();
        }
    }

    [Fact]
    public async Task Support_sees_the_replay_deadline_but_cannot_replay()
    {
        await Customers.CreateAsync("picky-2", Endpoint.UrlOf("ok"));
        await SetFilterAsync("lesson.id == 'wrong'");
        await Customers.SendAsync("picky-2", "missed-1");
        await SetFilterAsync("");
        await Window.SignInAsync(DashboardCluster.SupportKey);
        await Window.GoAsync("/subscriptions/picky-2");
        await Window.SaysAsync("Replay by");
        await Expect(Window.Page.Locator(".catch-up local-time")).Not.ToBeEmptyAsync();
        await Expect(Window.Page.Locator(".status button:not(.daily button)")).ToHaveCountAsync(0);

        async Task SetFilterAsync(string filter)
        {
            using var response = await Cluster.Nodes[0].Api.PutAsJsonAsync("/v1/subscriptions/picky-2", new { filter });
            response.EnsureSuccessStatusCode();
        }
    }
}
