using Microsoft.Playwright;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Browser;

/// <summary>Has a node of its own, because a retention sweep would delete other tests' events.</summary>
[Collection(nameof(Browsers))]
public sealed class ExpiredReplayTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task Expired_events_lead_their_bar_to_the_statements_and_are_counted_by_a_replay()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        await DeliverAsync("old-1");
        await DeliverAsync("old-2");
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));

        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.GoAsync("/subscriptions/customer-1");
        await window.SaysAsync("No recent events");
        await window.Page.Locator(".daily button").Last.ClickAsync();
        await window.By(AriaRole.Group, "Statements").WaitForAsync();
        await window.OpenTabAsync("Events");
        await DeliverAsync("new-1");
        await window.OpenDialogAsync("Replay time range …");
        await window.SaysAsync("2 events in this range cannot be replayed");
        await window.AssertAccessibleAsync();
        await window.By(AriaRole.Button, "Replay 1 event").ClickAsync();
        await Assertions.Expect(window.Text("queued for replay").First).ToContainTextAsync("2 events");

        async Task DeliverAsync(string eventId)
        {
            await node.SendAsync("customer-1", eventId);
            await node.AwaitAsync("customer-1", view => view.GetProperty("undelivered").GetInt32() == 0, "the event is delivered");
        }
    }
}
