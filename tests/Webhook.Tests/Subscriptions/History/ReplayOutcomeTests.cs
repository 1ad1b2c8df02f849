using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>What replays and drops report. The shared node's queue holds five events, so a time range may fill three.</summary>
public sealed class ReplayOutcomeTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string AllTime = """{"since":"2000-01-01T00:00:00Z"}""";

    private static readonly string[] Events = ["a", "b", "c", "d", "e", "f"];

    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task A_range_that_cannot_finish_says_how_far_it_got_and_its_rest_delivers_the_other_events()
    {
        var id = $"stopped-{Guid.NewGuid():N}";
        var path = $"/v1/subscriptions/{id}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await DeliverAsync(_node, id, endpoint);
        await _node.OkAsync(HttpMethod.Post, $"{path}/pause");

        var (status, problem) = await _node.CallAsync(HttpMethod.Post, $"{path}/replay", AllTime);

        Assert.Equal(HttpStatusCode.TooManyRequests, status);
        var detail = problem.GetProperty("detail").GetString()!;
        Assert.Matches("3 events.*paused", detail);
        await _node.SendAsync(id, "new");
        await AwaitAuditAsync(_node, id, "replay stopped", "^events: 3; 2000-01-01 00:00 UTC to .* UTC; .*paused");
        await _node.OkAsync(HttpMethod.Post, $"{path}/resume");
        var rest = Regex.Match(detail, @"from (\S+Z) until (\S+Z)").Groups;
        var request = JsonSerializer.Serialize(new { since = rest[1].Value, until = rest[2].Value });
        await _node.OkAsync(HttpMethod.Post, $"{path}/replay", request);
        await _node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
        Assert.Single((await _node.GetAsync($"{path}/replays")).GetProperty("replays").EnumerateArray());
        Assert.Equal(["a", "b", "c", "new", "d", "e", "f"], endpoint.All.Skip(Events.Length).Select(post => post.WebhookId));
    }

    [Fact]
    public async Task A_background_replay_audits_its_final_count()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:OutboxLimit=2");
        await DeliverAsync(node, "long", endpoint);
        node.Services.GetRequiredService<Replayer>().MaxWait = TimeSpan.Zero;

        var reply = await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/long/replay", AllTime);

        Assert.True(reply.GetProperty("has_more").GetBoolean());
        await AwaitAuditAsync(node, "long", "replay", "^continues in the background; 2000-01-01 00:00 UTC to .* UTC$");
        await AwaitAuditAsync(node, "long", "replay finished", "^events: 6; 2000-01-01 00:00 UTC to .* UTC$");
        await endpoint.CountAsync(2 * Events.Length);
        Assert.Equal([.. Events, .. Events], endpoint.All.Select(post => post.WebhookId));
    }

    [Fact]
    public async Task A_queued_event_is_not_counted_as_replayed()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);

        var byId = await _node.OkAsync(
            HttpMethod.Post, $"{stored.Path}/replay", """{"events":["undelivered","#4","parked","delivered"]}""");
        var dryRun = await _node.OkAsync(
            HttpMethod.Post, $"{stored.Path}/replay", """{"since":"2000-01-01T00:00:00Z","dry_run":true}""");

        Assert.Equal((2, 1), Counts(byId));
        Assert.Equal((1, 1), Counts(dryRun));

        static (int, int) Counts(JsonElement reply) =>
            (reply.GetProperty("queued").GetInt32(), reply.GetProperty("already_queued").GetInt32());
    }

    [Theory]
    [InlineData("parked", 0)]
    [InlineData("unknown", 1)]
    public async Task The_command_exits_with_1_if_an_event_is_not_found(string eventId, int expected)
    {
        var stored = await EventsInEveryState.StoreAsync(_node);

        var (code, _, _) = await CommandRunner.RunAsync(
            "subscription", "replay", stored.Id, "--event", eventId, "--url", $"{_node.Http.BaseAddress}");

        Assert.Equal(expected, code);
    }

    [Fact]
    public async Task A_drop_of_only_parked_events_keeps_a_listed_event_that_is_queued()
    {
        var stored = await EventsInEveryState.StoreAsync(_node);

        var reply = await _node.OkAsync(
            HttpMethod.Post, $"{stored.Path}/drop", """{"events":["undelivered","parked"],"only_parked":true}""");

        Assert.Equal("""{"dropped":1,"not_found":["undelivered"]}""", $"{reply}");
        Assert.Equal(1, (await _node.GetAsync(stored.Path)).GetProperty("undelivered").GetInt32());
    }

    private static async Task DeliverAsync(ApiNode node, string id, ScriptedEndpoint endpoint)
    {
        await node.CreateAsync(id, endpoint.Url);
        foreach (var eventId in Events)
        {
            await node.SendAsync(id, eventId);
            await node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "the event is delivered");
        }
    }

    private static Task AwaitAuditAsync(ApiNode node, string id, string change, string detail) => Eventually.TrueAsync(
        async () => (await node.GetAsync($"/v1/audit?subscription={id}")).GetProperty("changes").EnumerateArray().Any(
            entry => entry.GetProperty("change").GetString() == change
                && Regex.IsMatch(entry.GetProperty("detail").GetString()!, detail)),
        $"the audit log has \"{change}\" with {detail}");
}
