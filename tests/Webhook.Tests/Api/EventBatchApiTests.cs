using System.Net;
using System.Text;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Tests.Api;

public sealed class EventBatchApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Payload =
        """{"user":{"id":"1","name":"Sample Sampleson"},"lesson":{"id":"1000","title":"A Sample Lesson"},"completed_at":"2015-04-28T14:36:24Z"}""";

    [Fact]
    public async Task Each_event_gets_its_own_receipt_in_order_and_bad_events_do_not_affect_the_others()
    {
        const string id = "batch-1";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(id, endpoint.Url);
        (string Event, string Receipt)[] cases =
        [
            (Event(id, "first"), "first accepted"),
            (Event(id, "first", Payload.Replace("1000", "1001", StringComparison.Ordinal)), "first rejected Conflict"),
            (Event(id, "first"), "first duplicate"),
            (Event("nobody", "first"), "first rejected NoSubscription"),
            (Event(id, "empty", "{}"), "empty rejected Invalid user"),
            (Event(id, "huge", Payload.Replace("Sampleson", new string('x', 300_000), StringComparison.Ordinal)), "huge rejected TooLarge"),
            (Event(id, "deep", $"{new string('[', 5_000)}{new string(']', 5_000)}"), "deep rejected Invalid"),
            (Event(id, "a b"), "a b rejected Invalid event_id"),
            (Event(id, @"\ud83d"), @"\ud83d rejected Invalid event_id"),
            ($$"""{"event_id":"no-subscription","payload":{{Payload}}}""", "no-subscription rejected Invalid subscription"),
            ($$"""{"subscription":"{{id}}","event_id":{"a":[1]},"payload":{{Payload}}}""", "rejected Invalid event_id"),
            ($$"""{"subscription":"{{id}}","event_id":"no-payload"}""", "no-payload rejected Invalid"),
            ($$"""{"subscription":"{{id}}","eventId":{"a":1},"payload":{{Payload}}}""", "rejected Invalid eventId"),
            ($$"""{"subscription":"{{id}}","event_id":"twice","event_id":"again","payload":{{Payload}}}""", "twice rejected Invalid event_id"),
            ("null", "rejected Invalid"),
            ("[{}]", "rejected Invalid"),
            ($$"""{ "payload": {{Payload}}, "traceparent": null, "event_id": 4711, "subscription": "{{id}}", }""", "4711 accepted"),
            (Event(id, "last"), "last accepted"),
        ];

        var receipts = await SendAsync([.. cases.Select(c => c.Event)]);
        Assert.Equal(cases.Select(c => c.Receipt), receipts.Select(Summarize));
        Assert.Equal($$"""{"subscription":"{{id}}","event_id":"first","receipt":"accepted"}""", receipts[0].GetRawText());
        Assert.All(receipts.Where(r => r.TryGetProperty("reason", out _)), r => Assert.NotEmpty(r.GetProperty("detail").GetString()!));
        Assert.DoesNotContain(receipts, r => r.TryGetProperty("retry_after", out _));
        await endpoint.CountAsync(3);
        Assert.Equal(["first", "4711", "last"], endpoint.All.Select(post => post.WebhookId));
        await Eventually.TrueAsync(
            async () => (await shared.Node.GetAsync($"/v1/subscriptions/{id}/rejections")).GetRawText() is var listed
                && listed.Contains("no-payload", StringComparison.Ordinal) && listed.Contains("twice", StringComparison.Ordinal),
            "the rejections are stored");
    }

    [Fact]
    public async Task Full_queue_has_a_retry_time_only_while_it_can_drain()
    {
        using var release = new ManualResetEventSlim();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => release.Wait(TimeSpan.FromMinutes(1)) ? 200 : 500);
        await shared.Node.CreateAsync("batch-busy", endpoint.Url);
        await shared.Node.CreateAsync("batch-paused", endpoint.Url);
        await shared.Node.OkAsync(HttpMethod.Post, "/v1/subscriptions/batch-paused/pause");
        var receipts = await SendAsync(
            [
                .. Enumerable.Range(0, 6)
                    .SelectMany(i => new[] { Event("batch-busy", $"event-{i}"), Event("batch-paused", $"event-{i}") })
            ]);
        release.Set();
        Assert.Equal(["event-4 accepted", "event-5 rejected OutboxFull", "event-5 rejected OutboxFull"], receipts[^3..].Select(Summarize));
        Assert.True(receipts[^2].GetProperty("retry_after").GetDouble() > 0);
        Assert.False(receipts[^1].TryGetProperty("retry_after", out _));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("latin1")]
    public async Task Encodings_and_NaN_have_the_same_result_as_for_a_single_event(string name)
    {
        var (id, encoding) = ($"batch-{name}", Encoding.GetEncoding(name));
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(id, endpoint.Url);
        var odd = Payload.Replace("Sample Sampleson\"}", name == "latin1" ? "Sämple\"}" : "Sämple\"},\"score\":NaN", StringComparison.Ordinal);
        using var body = new ByteArrayContent(
            [
                .. encoding.GetPreamble(),
                .. encoding.GetBytes($$"""{"events":[{{Event(id, "odd", odd)}},{{Event(id, "plain")}}]}""")
            ]);
        body.Headers.ContentType = new("application/json");
        using var response = await shared.Node.Http.PostAsync(new Uri("/v1/events", UriKind.Relative), body);
        var receipts = JsonSerializer.Deserialize<JsonElement>(await response.Content.ReadAsStringAsync()).GetProperty("receipts");
        Assert.Equal([name == "latin1" ? "odd rejected Invalid" : "odd accepted", "plain accepted"], receipts.EnumerateArray().Select(Summarize));
    }

    [Fact]
    public async Task NaN_in_data_rejects_only_its_own_event()
    {
        const string id = "batch-nan";
        const string typed = """{"type":"a","timestamp":"2026-03-01T09:30:00Z","data":{"score":NaN}}""";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(id, endpoint.Url);

        var receipts = await SendAsync([Event(id, "typed", typed), Event(id, "plain")]);

        Assert.Equal(["typed rejected Invalid data", "plain accepted"], receipts.Select(Summarize));
    }

    [Theory]
    [InlineData("", 400, null)]
    [InlineData("[EVENT]", 400, null)]
    [InlineData("""{"events":[EVENT""", 400, null)]
    [InlineData("""{"events":[EVENT]} {}""", 400, null)]
    [InlineData("{}", 422, "events")]
    [InlineData("""{"events":EVENT}""", 422, "events")]
    [InlineData("""{"events":[EVENT],"events":[]}""", 422, "events")]
    [InlineData("""{"events":[EVENT],"more":[]}""", 422, "more")]
    [InlineData("""{"events":[EVENT],"rejected":[{}]}""", 422, "rejected")]
    public async Task Malformed_request_stores_nothing(string body, int status, string? field)
    {
        const string id = "batch-malformed";
        await shared.Node.CreateAsync(id, "http://127.0.0.1:1/hook");
        var (actual, problem) = await shared.Node.CallAsync(
            HttpMethod.Post, "/v1/events", body.Replace("EVENT", Event(id, "event-1"), StringComparison.Ordinal));
        Assert.Equal((status, field), ((int)actual, problem.TryGetProperty("field", out var named) ? named.GetString() : null));
        Assert.Equal(0, (await shared.Node.GetAsync($"/v1/subscriptions/{id}")).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    public async Task Request_may_have_from_none_to_a_thousand_events_in_one_MiB()
    {
        var events = Enumerable.Range(0, HttpBatch.MaxEvents + 1).Select(i => Event("nobody", $"event-{i}")).ToArray();
        Assert.Empty(await SendAsync([]));
        Assert.Equal(Enumerable.Range(0, 1_000).Select(i => $"event-{i}"), (await SendAsync(events[..^1])).Select(r => r.GetProperty("event_id").GetString()));
        foreach (var tooMuch in new[] { Body(events), Body([events[0] + new string(' ', 1024 * 1024)]) })
        {
            Assert.Equal(HttpStatusCode.RequestEntityTooLarge, (await shared.Node.CallAsync(HttpMethod.Post, "/v1/events", tooMuch)).Status);
        }
    }

    private static string Event(string subscription, string eventId, string payload = Payload) =>
        $$"""{"subscription":"{{subscription}}","event_id":"{{eventId}}","payload":{{payload}}}""";

    private static string Body(string[] events) => $$"""{"events":[{{string.Join(',', events)}}]}""";

    private static string Summarize(JsonElement receipt) =>
        string.Join(
            ' ',
            new[] { "event_id", "receipt", "reason", "field" }
                .Select(name => receipt.TryGetProperty(name, out var value) ? value.GetString() : "")).Trim();

    private async Task<JsonElement[]> SendAsync(string[] events)
    {
        var (status, body) = await shared.Node.CallAsync(HttpMethod.Post, "/v1/events", Body(events));
        Assert.True(status == HttpStatusCode.OK, $"{status} {body}");
        return [.. body.GetProperty("receipts").EnumerateArray()];
    }
}
