using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Subscriptions.Learners;

[HasSystemTests]
public sealed class LearnerFinderTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Search = "/v1/learners/search";

    [Theory]
    [InlineData("a:1", true)]
    [InlineData(":0", true)]
    [InlineData("_operations:1:2:only", true)]
    [InlineData("a\0:1", false)]
    [InlineData("a b:1:2:only", false)]
    public void A_cursor_is_valid_only_with_a_valid_subscription_id(string cursor, bool isValid) =>
        Assert.Equal(isValid ? cursor : null, ScanPosition.Parse(cursor)?.ToString());

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public async Task An_email_address_finds_each_result_with_its_cause_until_the_learner_is_erased()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(
            post => post.Subscription == "down" ? 503 : post.WebhookId.StartsWith("bad", StringComparison.Ordinal) ? new Reply(422, "no such course") : 200);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Interval=00:00:00.2", "--Webhook:Delivery:Retries=0");
        foreach (var id in new[] { "acme", "down", "gone" })
        {
            await node.CreateAsync(id, endpoint.UrlOf(id));
        }

        await SendAsync("acme", "expired");
        await UntilAsync("delivered", 1);
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        var start = DateTimeOffset.UtcNow;
        await SendAsync("acme", "bad-1");
        await SendAsync("acme", "bad-2");
        await SendAsync("acme", "other", learner: "ben");
        await SendAsync("acme", "corrected", title: null);
        await SendAsync("acme", "corrected");
        await Eventually.TrueAsync(
            async () =>
            {
                // Events are parked only once the endpoint has accepted another event.
                await SendAsync("acme", $"other-{Guid.NewGuid():N}", learner: "ben");
                return (await node.GetAsync("/v1/subscriptions/acme")).GetProperty("parked").GetInt32() == 2;
            },
            "both are parked", seconds: 60);
        // Probes overtake older events, so the corrected event may still be queued.
        await UntilAsync("undelivered", 0);
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/pause");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/replay", """{"events":["bad-2"]}""");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/acme/events/bad-2");
        await SendAsync("down", "stuck");
        await node.AwaitAsync("down", view => view.GetProperty("phase").GetString() == "Suspended", "it is suspended");
        await SendAsync("acme", "invalid", title: null);
        await SendAsync("nobody", "lost");

        string[] expected =
        [
            "acme bad-1 parked", "acme bad-2 dropped", "acme corrected delivered", "acme expired delivered", "acme invalid rejected", "down stuck undelivered",
        ];
        await Eventually.TrueAsync(
            async () => expected.SequenceEqual(Lines(await FindAsync(new { email = "Ann <ANN@example.com>" }))),
            "each result is listed",
            seconds: 60);
        var found = await FindAsync(new { id = "ann" });
        Assert.Equal(expected, Lines(found));
        var events = found.GetProperty("events").EnumerateArray().ToList();
        Assert.Equal(
            events.Select(e => e.GetProperty("at").GetDateTimeOffset()).OrderDescending(),
            events.Select(e => e.GetProperty("at").GetDateTimeOffset()));
        foreach (var (eventId, word) in new[]
        {
            ("bad-1", "no such course"), ("bad-2", "operator"), ("corrected", "200"), ("expired", "deleted"),
            ("invalid", "lesson.title"), ("stuck", "503")
        })
        {
            Assert.Contains(
                word,
                events.Single(e => e.GetProperty("event_id").GetString() == eventId).GetProperty("reason").GetString(),
                StringComparison.Ordinal);
        }

        Assert.All(
            events.Where(e => e.GetProperty("state").GetString() != "rejected"),
            e => Assert.Equal(e.GetProperty("learner").ValueKind == JsonValueKind.Null, e.GetProperty("probable").GetBoolean()));
        Assert.Contains("unknown subscription", found.GetProperty("other_causes").ToString(), StringComparison.Ordinal);
        var discarded = await node.CallAsync(HttpMethod.Get, "/v1/subscriptions/acme/events/bad-2");
        Assert.Contains("was discarded", discarded.Body.ToString(), StringComparison.Ordinal);
        var expired = await FindAsync(new { id = "ann", until = start });
        Assert.Equal(["acme expired delivered"], Lines(expired));
        Assert.Equal("/subscriptions/acme?tab=statements", $"{expired.GetProperty("events")[0].GetProperty("path")}");
        Assert.Equal(expected.Except(["acme expired delivered"]), Lines(await FindAsync(new { id = "ann", since = start })));
        var newest = await FindAsync(new { id = "ann", limit = 1 });
        Assert.Equal(("acme invalid rejected", 5), (Lines(newest).Single(), newest.GetProperty("omitted").GetInt32()));

        var (code, output, error) = await CommandRunner.RunAsync("learner", "find", "ann@example.com", "--url", node.Http.BaseAddress!.ToString());
        Assert.Equal(0, code);
        Assert.Matches($@"parked\tacme\tbad-1\tSafety\t.*\t{node.Http.BaseAddress}subscriptions/acme\?event=bad-1&number=2\tann\tann\t", output);
        Assert.Matches(@"delivered\tacme\texpired\t.*\tprobable", output);
        Assert.Matches("3 subscriptions; 6 events(.*\n)+.*probable match", error);
        Assert.DoesNotContain("troubleshooting.md", error, StringComparison.Ordinal);

        // Without time, each request reads one record. It may then not know an outcome, but must never report a wrong one.
        var hurried = ActivatorUtilities.CreateInstance<LearnerFinder>(node.Services, TimeSpan.Zero);
        var query = new LearnerQuery(new LearnerKey("ann@example.com", null));
        var pages = (await hurried.FindAsync(query, null, default)).Value!;
        Assert.NotNull(pages.Next);
        Assert.Empty(pages.OtherCauses);
        while (pages.Next is { } next)
        {
            pages = pages.Merge((await hurried.FindAsync(query, ScanPosition.Parse(next), default)).Value!);
        }

        Assert.Equal(3, pages.Subscriptions);
        Assert.NotEmpty(pages.OtherCauses);
        Assert.Equal(
            expected.Select(line => line.Split(' ')[1]).Order(StringComparer.Ordinal),
            pages.Events.Select(e => e.EventId).Distinct().Order(StringComparer.Ordinal));
        Assert.All(pages.Events.Where(e => e.EventId != "corrected"), e => Assert.Contains($"{e.Subscription} {e.EventId} {e.State}", expected));
        Assert.DoesNotContain(pages.Events, e => e.State == EventStates.Removed);

        string? after = null;
        do
        {
            after = (await node.OkAsync(
                HttpMethod.Post,
                "/v1/erasures",
                JsonSerializer.Serialize(new { email = "ann@example.com", after }))).GetProperty("next").GetString();
        }
        while (after is not null);

        Assert.Empty(Lines(await FindAsync(new { id = "ann" })));
        Assert.Empty((await node.GetAsync("/v1/subscriptions/acme/rejections")).GetProperty("rejections").EnumerateArray());

        // An event that expires with its cancelled subscription was never delivered.
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/gone/pause");
        await SendAsync("gone", "never", learner: "cem");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/gone");
        Assert.Contains(
            "cancelled",
            (await FindAsync(new { id = "cem" })).GetProperty("events")[0].GetProperty("reason").GetString(),
            StringComparison.Ordinal);
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(6));
        Assert.DoesNotContain("gone never delivered", Lines(await FindAsync(new { id = "cem" })));

        Task SendAsync(string id, string eventId, string learner = "ann", string? title = "Safety") => node.CallAsync(
            HttpMethod.Post, $"/v1/subscriptions/{id}/events",
            JsonSerializer.Serialize(new
            {
                user = new { id = learner, name = learner, email = $"{learner}@example.com" },
                lesson = new { id = "2", title },
                completed_at = "2026-01-02T03:04:05Z"
            }),
            eventId);

        Task UntilAsync(string counter, int count) => node.AwaitAsync("acme", view => view.GetProperty(counter).GetInt32() == count, $"{count} are {counter}");

        async Task<JsonElement> FindAsync(object body)
        {
            JsonElement response = default;
            await Eventually.TrueAsync(
                async () => (response = await node.OkAsync(HttpMethod.Post, Search, JsonSerializer.Serialize(body))).GetProperty("next").GetString() is null,
                "one request completes the search", seconds: 60);
            return response;
        }

        static IEnumerable<string> Lines(JsonElement response) => response.GetProperty("events").EnumerateArray()
            .Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("event_id")} {e.GetProperty("state")}").Order(StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_search_that_finds_nothing_still_stops_at_its_time_limit()
    {
        var node = shared.Node;
        await node.CreateAsync("unsearched-1", "http://127.0.0.1:9/hook");
        await node.CreateAsync("unsearched-2", "http://127.0.0.1:9/hook");
        // Each subscription has one record, so these two fill the window.
        var journal = ActivatorUtilities.CreateInstance<LearnerJournal>(node.Services, 2);
        var scan = ActivatorUtilities.CreateInstance<LearnerScan>(node.Services, journal);
        var finder = ActivatorUtilities.CreateInstance<LearnerFinder>(node.Services, scan, TimeSpan.Zero);
        var query = new LearnerQuery(new LearnerKey("nobody@example.com", null));

        var page = await finder.FindAsync(query, new ScanPosition("unsearched", 0), CancellationToken.None);

        Assert.Equal((1, "unsearched-1:0"), (page.Value!.Subscriptions, page.Value.Next));
    }

    [Fact]
    public async Task A_rejection_is_listed_although_an_earlier_event_with_its_id_was_accepted()
    {
        const string id = "accepted-then-rejected";
        const string path = $"/v1/subscriptions/{id}";
        var node = shared.Node;
        await node.CreateAsync(id, "http://127.0.0.1:9/hook");
        await node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await node.SendAsync(id, "event-1");
        await node.CallAsync(HttpMethod.Post, $"{path}/events", """{"user":{"id":"1","name":"Ann"}}""", "event-1");
        await Eventually.TrueAsync(
            async () => (await node.GetAsync($"{path}/rejections")).GetProperty("rejections").GetArrayLength() > 0,
            "the rejection is stored");

        var found = await node.OkAsync(HttpMethod.Post, Search, JsonSerializer.Serialize(new { id = "1", subscription = id }));

        var states = found.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("state").GetString()!);
        Assert.Equal(["rejected", "undelivered"], states.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_parked_event_is_listed_although_its_record_was_deleted()
    {
        const string id = "parked-without-record";
        var node = shared.Node;
        using var journal = new SimulatedJournal(node.Services.GetRequiredService<Database>(), id)
        {
            Now = DateTimeOffset.UtcNow,
        };
        var parked = journal.Accept(1)[0];
        journal.Park(parked);
        journal.Write(new SubscriptionPaused(journal.Now));
        await journal.SaveSnapshotAsync();
        // Version 0.3.0 deleted this record.
        await journal.DeleteRecordsAsync(parked.PayloadRecord, parked.PayloadRecord);

        var query = JsonSerializer.Serialize(new { id = "learner-1", subscription = id });
        var found = await node.OkAsync(HttpMethod.Post, Search, query);

        Assert.Equal("parked", Assert.Single(found.GetProperty("events").EnumerateArray()).GetProperty("state").GetString());
    }

    [Theory]
    [InlineData("{}", "email")]
    [InlineData("""{"email":"ann@example.com","id":"1"}""", "email")]
    [InlineData("""{"email":"Ann Lee"}""", "email")]
    [InlineData("""{"email":"ann@example.com, ben@example.com"}""", "email")]
    [InlineData("""{"id":1,"since":"yesterday"}""", "since")]
    [InlineData("""{"id":1,"until":true}""", "until")]
    [InlineData("""{"id":1,"since":"2026-02-01T00:00:00Z","until":"2026-01-01T00:00:00Z"}""", "until")]
    [InlineData("""{"id":1,"since":"2026-01-01T00:00:00Z","until":"2026-01-01T00:00:00Z"}""", "until")]
    [InlineData("""{"id":1,"limit":0}""", "limit")]
    [InlineData("""{"id":1,"limit":"many"}""", "limit")]
    [InlineData("""{"id":1,"after":"nonsense"}""", "after")]
    public async Task A_request_that_cannot_be_searched_is_an_error_and_not_an_empty_result(string body, string field)
    {
        var (status, problem) = await shared.Node.CallAsync(HttpMethod.Post, Search, body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }
}
