using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class RefusedTypeTests(CatalogNode platform, Chromium chromium)
    : IClassFixture<CatalogNode>, IClassFixture<Chromium>
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Badge = "badge.earned";

    [Fact]
    public async Task A_refused_type_is_in_the_headline_the_attempts_the_test_and_the_check()
    {
        const string id = "refused-type";
        var customers = new Customers(platform.Node);
        await using var endpoint = await ScriptedEndpoint.StartAsync(
            request => JsonElement.Parse(request.Body).TryGetProperty("lesson", out _) ? 200 : 404);
        await customers.CreateAsync(id, endpoint.Url, events: 1);
        await customers.UntilAsync(id, view => view.GetProperty("delivered").GetInt32() == 1, "a lesson is delivered");
        var expressions = new Dictionary<string, object>
        {
            [Course] = new { filter = (string?)null, transformation = (string?)null },
            [Badge] = new { filter = (string?)null, transformation = "{badge: upper(data.badge)}" },
        };
        using var saved = await platform.Node.Api.PutAsJsonAsync(
            $"/v1/subscriptions/{id}", new { event_types = $"{Lesson},{Course},{Badge}", expressions });
        saved.EnsureSuccessStatusCode();
        using var course = JsonContent.Create(new { type = Course, timestamp = DateTime.UtcNow });
        course.Headers.Add("Idempotency-Key", "course-1");
        (await platform.Node.Api.PostAsync($"/v1/subscriptions/{id}/events", course)).EnsureSuccessStatusCode();
        await using var window = await chromium.OpenAsync(platform.Node.Setup.Url);
        await window.OpenPortalAsync(await customers.LinkAsync(id));

        await Expect(window.Page.Locator("#status")).ToContainTextAsync(Course);
        await Expect(window.Page.Locator("section.status")).ToContainTextAsync("Check how the endpoint handles");
        await Expect(window.By(AriaRole.Button, "Edit URL")).ToHaveCountAsync(0);
        await window.By(AriaRole.Link, "Attempts").Or(window.By(AriaRole.Tab, "Attempts")).ClickAsync();
        await Expect(window.By(AriaRole.Table, "Recent attempts")).ToContainTextAsync(Course);
        await window.ShootAsync("refused-type", true);

        await window.OpenDialogAsync("Send test");
        await window.SaysAsync($"{Course}: Test failed");
        await window.Labelled("Event type").SelectOptionAsync(Badge);
        await window.By(AriaRole.Button, "Send another test").ClickAsync();
        await Expect(window.Page.Locator(".mud-dialog .mud-alert-text-info")).ToContainTextAsync("could not be tried");
        await window.LeaveDialogAsync("Close");

        await window.OpenDialogAsync("Check my endpoint");
        await window.By(AriaRole.Button, "Run check").ClickAsync();
        await window.SaysAsync($"Not checked: {Badge}");
        await Expect(window.Page.Locator(".checks .tone-bad")).ToContainTextAsync(Course);
        await window.ShootAsync("refused-type-check", false);
        await window.AssertAccessibleAsync();
    }

    [Fact]
    public async Task If_the_failing_type_cannot_be_tested_a_passed_test_of_another_offers_to_deliver_the_queue()
    {
        const string id = "untestable-type";
        var customers = new Customers(platform.Node);
        var isFixed = false;
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => Volatile.Read(ref isFixed) ? 200 : 500);
        var expressions = new Dictionary<string, object> { [Badge] = new { filter = (string?)null, transformation = "data" } };
        using var saved = await platform.Node.Api.PutAsJsonAsync(
            $"/v1/subscriptions/{id}", new { callback_url = endpoint.Url, event_types = $"{Lesson},{Badge}", expressions });
        saved.EnsureSuccessStatusCode();
        using var badge = JsonContent.Create(new { type = Badge, timestamp = DateTime.UtcNow, data = new { badge = "gold" } });
        badge.Headers.Add("Idempotency-Key", "badge-1");
        (await platform.Node.Api.PostAsync($"/v1/subscriptions/{id}/events", badge)).EnsureSuccessStatusCode();
        await customers.UntilAsync(
            id, view => view.GetProperty("phase").GetString() is "Waiting" or "Suspended", "the badge has failed");
        await using var window = await chromium.OpenAsync(platform.Node.Setup.Url);
        await window.OpenPortalAsync(await customers.LinkAsync(id));
        await Expect(window.Page.Locator("section.status")).ToContainTextAsync(Badge);
        Volatile.Write(ref isFixed, true);

        await window.OpenDialogAsync("Send test");

        await window.SaysAsync($"{Lesson}: Test");
        await window.LeaveDialogAsync("Deliver 1 queued event now");
        await customers.UntilAsync(id, view => view.GetProperty("delivered").GetInt32() == 1, "the badge is delivered");
    }
}
