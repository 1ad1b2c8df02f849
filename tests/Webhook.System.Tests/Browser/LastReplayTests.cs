using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class LastReplayTests(Chromium chromium) : IClassFixture<Chromium>
{
    private const string Path = "/v1/subscriptions/customer-1";

    [Fact]
    public async Task The_event_list_shows_how_a_background_replay_ended_and_continues_or_dismisses_it()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:OutboxLimit=6");
        node.Services.GetRequiredService<Replayer>().MaxWait = TimeSpan.Zero;
        await node.CreateAsync("customer-1", endpoint.Url);
        for (var i = 1; i <= 5; i++)
        {
            await node.SendAsync("customer-1", $"event-{i}");
        }

        await AwaitDeliveriesAsync(5);
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await OpenEventsAsync(window, "customer-1");
        await ReplayAsync();
        await window.SaysAsync("5 events queued.");

        await AwaitDeliveriesAsync(10);
        await node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await ReplayAsync();
        await window.SaysAsync("after queueing 3 events");
        await window.ShootAsync("replay-stopped");
        await OpenEventsAsync(window, "customer-1");
        await window.SaysAsync("after queueing 3 events");
        await window.AssertAccessibleAsync();

        await node.OkAsync(HttpMethod.Post, $"{Path}/resume");
        await AwaitDeliveriesAsync(13);
        await Assertions.Expect(window.Page.Locator(".subscription .phase")).ToHaveTextAsync(["Replay stopped"]);
        await window.ShootAsync("replay-stopped-problem");
        await window.By(AriaRole.Button, "Continue replay").ClickAsync();
        await window.SaysAsync("5 events queued.");
        await AwaitDeliveriesAsync(15);

        await node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await ReplayAsync();
        await window.OpenDialogAsync("Dismiss replay");
        await window.LeaveDialogAsync("Dismiss");
        await window.SaysAsync("Replay dismissed.");
        await Assertions.Expect(window.Text("after queueing 3 events")).ToHaveCountAsync(0);

        await window.OpenTabAsync("Changes");
        var stop = window.Page.Locator("tbody tr", new() { HasText = "Replay stopped" }).First;
        await Assertions.Expect(stop).ToContainTextAsync("paused");
        await Assertions.Expect(stop.Locator("local-time[minutes]")).ToHaveCountAsync(2);
        await window.ShootAsync("replay-changes");

        Task AwaitDeliveriesAsync(int count) =>
            node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == count, "all are delivered");

        async Task ReplayAsync()
        {
            await window.OpenDialogAsync("Replay time range …");
            await window.SaysAsync("5 events in this range");
            await window.By(AriaRole.Button, "Replay 5 events").PressAsync("Enter");
        }
    }

    [Fact]
    public async Task A_replay_that_stops_again_points_to_its_button_instead_of_ids_and_UTC_times()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:OutboxLimit=6");
        await node.CreateAsync("customer-1", endpoint.Url);
        for (var i = 1; i <= 5; i++)
        {
            await node.SendAsync("customer-1", $"event-{i}");
        }

        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == 5, "all are delivered");
        await node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await node.CallAsync(HttpMethod.Post, $"{Path}/replay", """{"since":"2000-01-01T00:00:00Z"}""");
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await OpenEventsAsync(window, "customer-1");
        await window.By(AriaRole.Button, "Continue replay").ClickAsync();
        await window.SaysAsync("To queue the rest, choose Continue replay");
        await window.OpenTabAsync("Changes");
        await Assertions.Expect(window.Page.Locator("#changes")).ToBeAttachedAsync();
        await Assertions.Expect(window.Page.Locator(".last-replay")).ToContainTextAsync("stopped");
    }

    [Fact]
    public async Task A_selected_event_that_a_colleague_has_discarded_is_named()
    {
        await using var node = await ApiNode.StartAsync();
        var stored = await EventsInEveryState.StoreAsync(node);
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await OpenEventsAsync(window, stored.Id);
        await window.Labelled("Select parked").CheckAsync();
        await window.By(AriaRole.Button, "Replay 1 event").WaitForAsync();
        await node.OkAsync(HttpMethod.Delete, $"{stored.Path}/events/parked");

        await window.By(AriaRole.Button, "Replay 1 event").ClickAsync();

        await window.SaysAsync("could not be replayed: parked.");
    }

    private static async Task OpenEventsAsync(BrowserWindow window, string id)
    {
        await window.GoAsync($"/subscriptions/{id}");
        await window.OpenTabAsync("Events");
    }
}
