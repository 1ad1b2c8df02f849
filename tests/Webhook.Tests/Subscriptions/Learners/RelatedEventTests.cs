using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.Learners;

public sealed class RelatedEventTests(RelatedEventTests.Fixture fixture) : IClassFixture<RelatedEventTests.Fixture>
{
    private const string Review = "review.due";

    private readonly ApiNode _node = fixture.Node;
    private readonly string _id = $"related-{Guid.NewGuid():N}";

    private string Email => $"{_id}@example.com";

    private string Path => $"/v1/subscriptions/{_id}";

    [Theory]
    [InlineData("17")]
    [InlineData("auth0|\"Jörg\"")]
    public async Task Related_events_in_every_state_are_listed_and_stay_until_they_are_erased_as_advised(string userId)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await CreateAsync(_id, endpoint.Url);
        await DeliverAsync("summarized", new { id = userId, name = "Ida" });
        var client = _node.Services.GetRequiredService<SubscriptionClient>();
        Assert.False((await client.AskAsync(new DeleteExpired(_id, DateTimeOffset.UtcNow.AddDays(1)), default)).IsRejected);
        await DeliverAsync("delivered", new { id = userId, name = "Ida" });
        await DeliverAsync("delivered-mention", user: null, new { learner = new { email = Email.ToUpperInvariant() } });
        await DeliverAsync("dropped-replay", new { id = userId, name = "Ida" });
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await _node.OkAsync(HttpMethod.Post, $"{Path}/replay", """{"events":["dropped-replay"]}""");
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/events/dropped-replay");
        await SendAsync("own", new { id = userId, name = "Ida", email = Email }, new { contact = Email });
        await SendAsync("queued", new { id = userId, name = "Ida" });
        await SendAsync("queued-mention", new { id = "18", name = "Bo" }, new { note = $"Ask {Email}." });
        await SendAsync("dropped", new { id = userId, name = "Ida" });
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/events/dropped");
        await SendAsync("rejected", new { id = userId, name = "Ida" }, "no object", HttpStatusCode.UnprocessableEntity);
        Assert.True(await _node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        await SendAsync("longer-address", user: null, new { note = $"jo{Email}" });
        await SendAsync("longer-id", new { id = $"{userId}0", name = "Cem" });
        await SendAsync("reviewer", new { id = "18", name = "Bo" });
        string[] mentions = ["delivered-mention mention", "queued-mention mention"];
        string[] sameId = ["delivered", "dropped", "dropped-replay", "queued", "rejected", "summarized"];
        var expected = mentions.Concat(sameId.Select(id => $"{id} same_user_id {userId}")).Order(StringComparer.Ordinal);

        foreach (var route in new[] { "/v1/learners/search", "/v1/erasures" })
        {
            var page = await PostAsync(route, new { email = Email, subscription = _id });
            Assert.Equal(["own"], EventsIn(page));
            Assert.Equal(expected, RelatedIn(page));
        }

        var withMentions = await PostAsync("/v1/erasures", new { email = Email, subscription = _id, with_mentions = true });
        Assert.Equal(["delivered-mention", "queued-mention"], EventsIn(withMentions));
        Assert.Empty(RelatedIn(withMentions));
        Assert.Equal(sameId, EventsIn(await PostAsync("/v1/erasures", new { id = userId, subscription = _id })));
        Assert.Equal(["longer-address", "longer-id", "reviewer"], EventsIn(await _node.GetAsync($"{Path}/events")));
        Assert.Empty(RelatedIn(await PostAsync("/v1/learners/search", new { email = Email, subscription = _id })));

        async Task DeliverAsync(string eventId, object? user, object? data = null)
        {
            await SendAsync(eventId, user, data);
            await _node.AwaitAsync(_id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
        }
    }

    [Fact]
    public async Task The_same_id_is_not_related_in_another_subscription_or_generation_or_with_another_address()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var (other, stranger) = ($"{_id}-other", new { id = "17", name = "Bo" });
        await CreateAsync(_id, endpoint.Url);
        await SendAsync("former-customer", stranger);
        await _node.AwaitAsync(_id, view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await _node.OkAsync(HttpMethod.Delete, Path);
        await CreateAsync($"{_id}?discard=true", endpoint.Url);
        await CreateAsync(other, endpoint.Url);
        await SendAsync("other-customer", stranger, subscription: other);
        await SendAsync("mention", user: null, new { to = Email }, subscription: other);
        await SendAsync("own", new { id = "17", name = "Ida", email = Email });
        await SendAsync("other-address", new { id = "17", name = "Ida", email = "earlier@example.com" });
        await SendAsync("related", new { id = "17", name = "Ida" });

        var found = await PostAsync("/v1/learners/search", new { email = Email });

        Assert.Equal(["mention mention", "related same_user_id 17"], RelatedIn(found));
        var byId = await PostAsync("/v1/learners/search", new { id = "17", subscription = _id });
        Assert.Contains("former-customer", EventsIn(byId));
        Assert.Empty(RelatedIn(byId));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task Pages_that_run_out_of_time_list_every_related_event_before_they_erase_what_leads_to_it(int idCount)
    {
        await CreatePausedAsync();
        string[] ids = [.. Enumerable.Range(1, idCount).Select(id => $"{id}")];
        foreach (var place in new[] { "before", "own", "after" })
        {
            foreach (var id in ids)
            {
                await SendAsync($"{place}-{id}", new { id, name = "Ida", email = place == "own" ? Email : "" });
            }
        }

        await SendAsync("mention", user: null, new { to = Email });
        var expected = ids.SelectMany(id => new[] { $"after-{id}", $"before-{id}" }).Append("mention").Order().ToList();
        var search = ActivatorUtilities.CreateInstance<RelatedSearch>(_node.Services, 1);
        var finder = ActivatorUtilities.CreateInstance<LearnerFinder>(_node.Services, search, TimeSpan.Zero);
        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(_node.Services, search, TimeSpan.Zero, 1_000);
        var query = new LearnerQuery(new LearnerKey(Email, null)) { Subscription = _id };

        var found = (await finder.FindAsync(query, after: null, default)).Value!;
        while (found.Next is { } next)
        {
            found = found.Merge((await finder.FindAsync(query, ScanPosition.Parse(next), default)).Value!);
        }

        Assert.Equal(expected, found.Related.Select(e => e.EventId).Order());
        foreach (var isDryRun in new[] { true, false })
        {
            var (erased, related, after) = (new SortedSet<string>(), new SortedSet<string>(), default(ScanPosition));
            do
            {
                var page = (await erasure.RunAsync(query.Learner, _id, after, isDryRun, _ => Task.CompletedTask, default)).Value!;
                related.UnionWith(page.Related.Select(e => e.EventId));
                erased.UnionWith(page.Events.Select(e => e.EventId));
                Assert.True(isDryRun || erased.All(id => related.Contains(id.Replace("own", "after", StringComparison.Ordinal))));
                after = page.Next is null ? null : ScanPosition.Parse(page.Next)!;
            }
            while (after is not null);

            Assert.Equal(ids.Select(id => $"own-{id}"), erased);
            Assert.Equal(expected, related);
        }

        Assert.Equal(expected, EventsIn(await _node.GetAsync($"{Path}/events")));
    }

    [Fact]
    public async Task Only_a_real_erasure_that_leaves_related_events_exits_with_3_and_its_advice_erases_them()
    {
        await CreatePausedAsync();
        await SendAsync("own", new { id = "-17", name = "Ida", email = Email });
        await SendAsync("same-id", new { id = "-17", name = "Ida" });
        await SendAsync("mention", user: null, new { to = Email });

        var (code, output, notes) = await RunAsync("find", Email);
        Assert.Equal(0, code);
        Assert.Matches("(?s)  mention.*--with-mentions.*  same-id", notes);
        Assert.DoesNotContain("same-id", output, StringComparison.Ordinal);
        Assert.Contains("newest 1 related", (await RunAsync("find", Email, "--limit", "1")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync("erase", Email, "--dry-run")).Code);
        (code, _, notes) = await RunAsync("erase", Email);
        Assert.Equal(3, code);
        Assert.Matches("(?s)  mention.*--with-mentions.*  same-id", notes);
        (code, output, _) = await RunAsync("erase", Email, "--output", "json");
        Assert.Equal(3, code);
        Assert.Equal(["mention mention"], RelatedIn(JsonElement.Parse(output)));

        Assert.Equal(0, (await RunAsync("erase", Email, "--with-mentions")).Code);
        var options = notes.TrimEnd().Split('\n')[^1].Trim().Split(' ');
        (code, _, _) = await CommandRunner.RunAsync(["learner", "erase", .. options, "--url", $"{_node.Http.BaseAddress}"]);
        Assert.Equal(0, code);
        Assert.Empty(EventsIn(await _node.GetAsync($"{Path}/events")));
        Assert.Contains("needs an email", (await RunAsync("erase", "17", "--with-mentions")).Error, StringComparison.Ordinal);

        Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
            CommandRunner.RunAsync(["learner", .. arguments, "--subscription", _id, "--url", $"{_node.Http.BaseAddress}"]);
    }

    [Theory]
    [InlineData("""{"id":"17","with_mentions":true}""", "with_mentions")]
    [InlineData("""{"email":"ida@example.com","with_mentions":"maybe"}""", "with_mentions")]
    [InlineData("""{"email":"ida@example.com","after":"a:1+1"}""", "after")]
    [InlineData("""{"email":"ida@example.com","after":"a:1+2.c*"}""", "after")]
    public async Task A_wrong_option_or_cursor_is_rejected(string body, string field)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/erasures", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }

    private static string[] EventsIn(JsonElement page) =>
    [
        .. page.GetProperty("events").EnumerateArray().Select(e => $"{e.GetProperty("event_id")}").Order(StringComparer.Ordinal),
    ];

    private static string[] RelatedIn(JsonElement page) =>
    [
        .. page.GetProperty("related").EnumerateArray()
            .Select(e => $"{e.GetProperty("event_id")} {e.GetProperty("relation")} {e.GetProperty("user_id")}".TrimEnd())
            .Order(StringComparer.Ordinal),
    ];

    private Task<JsonElement> PostAsync(string route, object body) =>
        _node.OkAsync(HttpMethod.Post, route, JsonSerializer.Serialize(body));

    private Task<JsonElement> CreateAsync(string id, string url) => _node.OkAsync(
        HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(new { callback_url = url, event_types = Review }));

    private async Task CreatePausedAsync()
    {
        await CreateAsync(_id, "http://127.0.0.1:1/hook");
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
    }

    private async Task SendAsync(
        string eventId, object? user, object? data = null, HttpStatusCode expected = HttpStatusCode.Accepted,
        string? subscription = null)
    {
        var payload = JsonSerializer.Serialize(new { type = Review, timestamp = "2026-03-01T09:30:00Z", user, data });
        var path = $"/v1/subscriptions/{subscription ?? _id}/events";
        Assert.Equal(expected, (await _node.CallAsync(HttpMethod.Post, path, payload, eventId)).Status);
    }

    /// <summary>The shared node's queues are too short for these tests.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        public ApiNode Node { get; private set; } = null!;

        public async Task InitializeAsync() => Node = await ApiNode.StartAsync();

        public async Task DisposeAsync() => await Node.DisposeAsync();
    }
}
