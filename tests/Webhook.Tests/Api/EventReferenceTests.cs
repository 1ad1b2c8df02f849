using System.Net;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Persistence;

namespace Webhook.Tests.Api;

/// <summary>Showing, replaying and dropping events by id or sequence number.</summary>
[HasSystemTests]
public sealed class EventReferenceTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task A_sequence_number_finds_shows_and_replays_an_event_in_any_state()
    {
        const string path = "/v1/subscriptions/by-number-1";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("by-number-1", endpoint.Url);
        await _node.SendAsync("by-number-1", "first");
        await _node.AwaitAsync("by-number-1", v => v.GetProperty("delivered").GetInt32() == 1, "the first is delivered");
        await _node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await _node.SendAsync("by-number-1", "second");
        Assert.Equal(("first delivered", "second undelivered"), (await DescribeAsync(1), await DescribeAsync(2)));
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Get, $"{path}/events/%233")).Status);

        var replayed = await _node.OkAsync(HttpMethod.Post, $"{path}/replay", """{"events":["#1","first","#2","#3"]}""");
        Assert.Equal((1, """["#3"]"""), (replayed.GetProperty("queued").GetInt32(), replayed.GetProperty("not_found").GetRawText()));
        Assert.Equal(1, replayed.GetProperty("already_queued").GetInt32());
        Assert.Equal("first undelivered", await DescribeAsync(1));

        async Task<string> DescribeAsync(int number)
        {
            var listed = Assert.Single((await _node.GetAsync($"{path}/events?state=all&search=%23{number}")).GetProperty("events").EnumerateArray());
            Assert.Equal("A Sample Lesson", listed.GetProperty("lesson").GetProperty("title").GetString());
            var shown = await _node.GetAsync($"{path}/events/%23{number}");
            Assert.Equal(Describe(listed), Describe(shown));
            return Describe(shown);
        }

        static string Describe(JsonElement e) => $"{e.GetProperty("event_id")} {e.GetProperty("state")}";
    }

    [Fact]
    public async Task Several_events_or_all_parked_events_can_be_dropped()
    {
        const string path = "/v1/subscriptions/by-number-2";
        // A failed transformation parks an event immediately.
        await _node.OkAsync(HttpMethod.Put, path, """{"callback_url":"https://example.com/hook","transformation":"{a: length(user.ext_uid)}"}""");
        for (var i = 1; i <= 4; i++)
        {
            await _node.OkAsync(
                HttpMethod.Post,
                $"{path}/events",
                """{"user":{"id":"1","name":"A"},"lesson":{"id":"1","title":"T"},"completed_at":"2026-01-05T10:00:00Z"}""",
                $"event-{i}");
        }

        await _node.AwaitAsync("by-number-2", v => v.GetProperty("parked").GetInt32() == 4, "all are parked");
        await _node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await _node.SendAsync("by-number-2", "queued");
        Assert.Equal("""{"dropped":2,"not_found":["other"]}""", await DropAsync("""{"events":["event-1","#2","other"]}"""));
        Assert.Equal("""{"dropped":2,"not_found":[]}""", await DropAsync("""{"all":true}"""));
        Assert.Equal(
            "queued",
            Assert.Single((await _node.GetAsync($"{path}/events?state=all")).GetProperty("events").EnumerateArray())
                .GetProperty("event_id").GetString());

        async Task<string> DropAsync(string body) => (await _node.OkAsync(HttpMethod.Post, $"{path}/drop", body)).GetRawText();
    }

    [Theory]
    [InlineData("{}", HttpStatusCode.UnprocessableEntity, "events")]
    [InlineData("""{"events":[]}""", HttpStatusCode.UnprocessableEntity, "events")]
    [InlineData("""{"events":["a"],"all":true}""", HttpStatusCode.UnprocessableEntity, "events")]
    [InlineData("""{"all":false}""", HttpStatusCode.UnprocessableEntity, "all")]
    [InlineData("""{"events":["a"]}""", HttpStatusCode.NotFound, "id")]
    public async Task An_invalid_drop_names_the_field(string body, HttpStatusCode expected, string field)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/drop", body);
        Assert.Equal((expected, field), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    [SystemTest]
    public async Task A_lookup_that_stops_early_does_not_claim_that_the_event_is_missing()
    {
        const string path = "/v1/subscriptions/customer-1";
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/hook");
        await node.Services.GetRequiredService<Database>().WriteAsync(connection => connection.ExecuteAsync(
            """
            WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 70000)
            INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
            SELECT 'subscription-customer-1', i, 0, x'00', 'an1', 1, '', 0 FROM n
            """));
        node.Services.GetRequiredService<SearchLimiter>().Timeout = TimeSpan.Zero;
        foreach (var (status, problem) in new[]
        {
            await node.CallAsync(HttpMethod.Get, $"{path}/events/old"),
            await node.CallAsync(HttpMethod.Post, $"{path}/replay", """{"events":["old"]}"""),
        })
        {
            Assert.Equal(HttpStatusCode.Conflict, status);
            Assert.Contains("sequence number", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
    }
}
