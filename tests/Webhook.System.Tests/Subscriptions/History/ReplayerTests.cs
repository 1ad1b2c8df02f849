using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;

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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Gate")]
    public async Task A_replay_counts_the_events_whose_payloads_have_expired_and_a_new_id_delivers_them_again(bool isDryRun)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        await DeliverAsync(node, "old-1", "old-2", "old-3");
        await Retention.LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        await DeliverAsync(node, "new-1", "old-1:resent-1");

        var reply = await ReplayAsync(node, DateTimeOffset.UtcNow.AddDays(-5), isDryRun);
        Assert.Equal(3, reply.GetProperty("expired").GetInt32());
        Assert.Contains("expired", reply.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.False(reply.TryGetProperty("uncounted_until", out _));
        await endpoint.CountAsync(isDryRun ? 5 : 7);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_range_beyond_the_delivery_statements_says_that_it_could_not_count_and_a_complete_range_says_nothing()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        await DeliverAsync(node, "old-1");
        var since = DateTimeOffset.UtcNow.AddDays(-5);
        Assert.Equal("""{"queued":1,"not_found":[]}""", $"{await ReplayAsync(node, since, isDryRun: true)}");

        // The first sweep summarizes the event, and the second deletes the summary.
        await Retention.LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        await Retention.LaterSweep.RunAsync(node, TimeSpan.FromDays(5_000));
        Assert.True((await ReplayAsync(node, since, isDryRun: true)).GetProperty("uncounted_until").GetDateTimeOffset() > since);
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
        await node.AwaitAsync("customer-1", view => view.GetProperty("undelivered").GetInt32() == limit / 2, "the replay waits for room");
        await node.SendAsync("customer-1", "new");
        answers.Set();
        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == (6 * limit) + 1, "all are delivered again, and the new one");
    }

    [Theory]
    [InlineData("""{"since":"2000-01-01T00:00:00Z","only_filtered":true}""")]
    [InlineData("""{"events":["#1","#2"]}""")]
    [Trait("Category", "Gate")]
    public async Task Filtered_events_that_share_an_id_are_each_replayed(string request)
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartWithReusedIdAsync(folder, endpoint);

        var reply = await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/replay", request);

        Assert.Equal(2, reply.GetProperty("queued").GetInt32());
        await endpoint.CountAsync(2);
        Assert.Equal(["1", "2"], endpoint.All.Select(post => post.Headers["webhook-sequence"]));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_replay_names_the_event_whose_id_stays_in_use_and_a_later_replay_finds_it()
    {
        const string path = "/v1/subscriptions/customer-1";
        const string request = """{"since":"2000-01-01T00:00:00Z","only_filtered":true}""";
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartWithReusedIdAsync(folder, endpoint);
        await node.OkAsync(HttpMethod.Post, $"{path}/pause");

        var (status, problem) = await node.CallAsync(HttpMethod.Post, $"{path}/replay", request);

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("#2", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        var filtered = (await node.GetAsync($"{path}/events?state=filtered")).GetProperty("events");
        Assert.Equal(2, Assert.Single(filtered.EnumerateArray()).GetProperty("number").GetInt32());
        await node.OkAsync(HttpMethod.Post, $"{path}/resume");
        Assert.Equal(1, (await node.OkAsync(HttpMethod.Post, $"{path}/replay", request)).GetProperty("queued").GetInt32());
        await endpoint.CountAsync(2);
    }

    /// <summary>Writes the journal directly, because an id can be reused only after a thousand other events and ten minutes.</summary>
    private static async Task<ApiNode> StartWithReusedIdAsync(TempFolder folder, ScriptedEndpoint endpoint)
    {
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "customer-1") { Now = DateTimeOffset.UtcNow.AddHours(-1) };
        journal.Write(new SettingsChanged(new SubscriptionSettings(endpoint.Url, null, 1, null, null, null), journal.Now, true));
        foreach (var number in new[] { 1, 2 })
        {
            journal.Now += TimeSpan.FromMinutes(20);
            journal.Write(new EventAccepted("reused", journal.Now, Encoding.UTF8.GetBytes($$"""{"score":{{number}}}"""))
            {
                Number = number,
                IsFiltered = true
            });
        }

        await journal.FlushAsync();
        return await ApiNode.StartAsync(folder);
    }

    private static Task<JsonElement> ReplayAsync(ApiNode node, DateTimeOffset since, bool isDryRun) =>
        node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/replay", JsonSerializer.Serialize(new { since, dry_run = isDryRun }));

    private static async Task DeliverAsync(ApiNode node, params string[] eventIds)
    {
        foreach (var eventId in eventIds)
        {
            await node.SendAsync("customer-1", eventId);
        }

        await node.AwaitAsync("customer-1", view => view.GetProperty("undelivered").GetInt32() == 0, "all are delivered");
    }
}
