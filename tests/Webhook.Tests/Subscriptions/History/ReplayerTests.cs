using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.History;

public sealed class ReplayerTests
{
    private const int Events = 300;

    [Fact]
    public async Task Long_replay_continues_in_the_background_and_redelivers_every_event_in_order()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        var begin = DateTimeOffset.UtcNow;
        await Parallel.ForAsync(0, Events, async (i, _) => await node.SendAsync("customer-1", $"event-{i}"));
        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == Events, "all are delivered");

        node.Services.GetRequiredService<Replayer>().MaxWait = TimeSpan.Zero;
        var answer = await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/replay", JsonSerializer.Serialize(new { since = begin }));
        Assert.InRange(answer.GetProperty("queued").GetInt32(), 0, Events - 1);
        Assert.Contains("background", answer.GetProperty("detail").GetString(), StringComparison.Ordinal);

        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == 2 * Events, "all are delivered again");
        var ids = endpoint.All.Select(post => post.WebhookId).ToList();
        Assert.Equal(ids.Take(Events), ids.Skip(Events));
    }

    [Fact]
    public async Task Replay_larger_than_the_queue_limit_completes_and_leaves_room_for_new_events()
    {
        const int limit = 40;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync($"--Webhook:Delivery:OutboxLimit={limit}");
        await node.CreateAsync("customer-1", endpoint.Url);
        var begin = DateTimeOffset.UtcNow;
        for (var sent = 0; sent < 3 * limit; sent++)
        {
            await node.SendAsync("customer-1", $"event-{sent}");
            if ((sent + 1) % limit == 0)
            {
                await node.AwaitAsync("customer-1", view => view.GetProperty("undelivered").GetInt32() == 0, "the queue has room again");
            }
        }

        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == 3 * limit, "all are delivered");
        using var answers = new ManualResetEventSlim();
        endpoint.Answer = _ =>
        {
            answers.Wait();
            return 200;
        };
        node.Services.GetRequiredService<Replayer>().MaxWait = TimeSpan.Zero;
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/replay", JsonSerializer.Serialize(new { since = begin }));
        await node.AwaitAsync("customer-1", view => view.GetProperty("undelivered").GetInt32() > limit / 2, "the replay waits for room");
        await node.SendAsync("customer-1", "new");
        answers.Set();
        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == (6 * limit) + 1, "all are delivered again, and the new one");
    }
}
