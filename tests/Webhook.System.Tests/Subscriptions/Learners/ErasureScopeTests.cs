using System.Net;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Subscriptions.Learners;

/// <summary>An erasure deletes what a search finds, and no event of another learner.</summary>
[Trait("Category", "Gate")]
public sealed class ErasureScopeTests(OwnNode own) : IClassFixture<OwnNode>
{
    private readonly ApiNode _node = own.Node;

    [Theory]
    [InlineData("ann", "Ann Lee <ann@example.com>")]
    [InlineData("bob", "mailto:bob@example.com")]
    [InlineData("cyd", "CYD@example.com;")]
    public async Task A_pasted_address_erases_what_it_finds(string learner, string pasted)
    {
        await QueueAsync($"pasted-{learner}", "event-1", learner);
        var request = JsonSerializer.Serialize(new { email = pasted });
        Assert.Single(Events(await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", request)));
        Assert.Single(Events(await _node.OkAsync(HttpMethod.Post, "/v1/erasures", request)));
        Assert.Empty(Events(await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", request)));
    }

    [Theory]
    [InlineData("Ann Lee")]
    [InlineData("ann@example.com, bob@example.com")]
    public async Task Text_without_exactly_one_address_is_invalid_for_searches_and_erasures(string email)
    {
        foreach (var path in new[] { "/v1/learners/search", "/v1/erasures" })
        {
            var (status, body) = await _node.CallAsync(HttpMethod.Post, path, JsonSerializer.Serialize(new { email }));
            Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
            Assert.Contains("one email address", body.GetRawText(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("earlier", "later")]
    [InlineData("later", "earlier")]
    public async Task Erasing_one_use_of_an_event_id_leaves_the_other_learners_event(string erased, string kept)
    {
        var id = $"reused-{erased}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync(id, endpoint.Url);
        await SendAsync(id, "attempt-1", $"{id}-earlier");
        await _node.AwaitAsync(id, view => view.GetProperty("delivered").GetInt32() == 1, "the first event is delivered");
        await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{id}");
        await _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}?discard=true", JsonSerializer.Serialize(new { callback_url = endpoint.Url }));
        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
        await SendAsync(id, "attempt-1", $"{id}-later");

        Assert.Single(Events(await EraseAsync($"{id}-{erased}")));

        Assert.Equal((0, 1), (await CountRecordsAsync(id, $"{id}-{erased}@"), await CountRecordsAsync(id, $"{id}-{kept}@")));
        Assert.Equal(kept == "later" ? 1 : 0, (await _node.GetAsync($"/v1/subscriptions/{id}")).GetProperty("undelivered").GetInt32());
        if (kept == "later")
        {
            await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/resume");
            await _node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "the other learner's event is delivered");
            Assert.Contains($"{id}-later@", (await _node.GetAsync($"/v1/subscriptions/{id}/events/attempt-1")).GetRawText(), StringComparison.Ordinal);
            var replay = await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/replay", """{"events":["attempt-1"]}""");
            Assert.Equal(1, replay.GetProperty("queued").GetInt32());
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_other_event_with_an_erased_id_can_be_replayed_and_keeps_its_statement_line(int erased)
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "a");
        foreach (var number in new[] { 1, 2 })
        {
            journal.Now = SimulatedJournal.Start.AddHours(number);
            journal.Write(new EventAccepted("reused", journal.Now, Encoding.UTF8.GetBytes(Payload($"learner-{number}"))) { Number = number });
            journal.Deliver(journal.Held);
        }

        journal.Write(new EventsErased(["reused"], journal.Now) { Events = [new("reused", SimulatedJournal.Start.AddHours(erased))] });
        await journal.DeleteDiscardedAsync();

        var replayable = await JournalReaders.Past(new JournalReader(database))
            .ReplayableAsync("a", new(1), new(SimulatedJournal.Start, journal.Now.AddHours(1)), _ => false, default)
            .ToListAsync();
        Assert.Equal(Payload($"learner-{3 - erased}"), Encoding.UTF8.GetString(Assert.Single(replayable).Event.Payload.Span));
        await AssertStatementAsync();
        journal.Now += TimeSpan.FromDays(5);
        await journal.SweepAsync();
        await AssertStatementAsync();

        async Task AssertStatementAsync()
        {
            var lines = await journal.ReadStatementAsync(SimulatedJournal.Start, journal.Now.AddHours(1));
            Assert.Equal(3 - erased, Assert.Single(lines, line => line.Event.EventId == "reused").Event.Number);
            var report = await journal.VerifyAsync();
            Assert.Empty(report.Damage.Concat(report.Warnings));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_hash_collision_is_neither_found_nor_erased_if_a_replay_has_the_other_learners_payload(bool isOutOfTime)
    {
        var (learner, other) = HashCollision.Ids;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("acme", endpoint.Url);
        foreach (var eventId in new[] { "replayed", "expired" })
        {
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/events", Payload(other), eventId);
        }

        await node.AwaitAsync("acme", view => view.GetProperty("delivered").GetInt32() == 2, "both are delivered");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/pause");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/replay", """{"events":["replayed"]}""");
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/resume");
        await node.AwaitAsync("acme", view => view.GetProperty("delivered").GetInt32() == 3, "the replay is delivered");

        var found = Assert.Single(await FindAsync(learner));
        Assert.Equal(("expired", true), (found.GetProperty("event_id").GetString(), found.GetProperty("probable").GetBoolean()));

        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(node.Services, isOutOfTime ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
        var erased = new List<ErasedEvent>();
        ScanPosition? after = null;
        do
        {
            var page = (await erasure.RunAsync(
                new LearnerKey(null, learner), null, after, isDryRun: false, _ => Task.CompletedTask,
                CancellationToken.None)).Value!;
            erased.AddRange(page.Events);
            after = page.Next is null ? null : ScanPosition.Parse(page.Next);
        }
        while (after is not null);

        Assert.Equal([("expired", true)], erased.Select(e => (e.EventId, e.Probable)));
        var kept = Assert.Single(await FindAsync(other));
        Assert.Equal(("replayed", other), (kept.GetProperty("event_id").GetString(), kept.GetProperty("learner").GetProperty("id").GetString()));

        async Task<List<JsonElement>> FindAsync(string id) =>
            Events(await node.OkAsync(HttpMethod.Post, "/v1/learners/search", JsonSerializer.Serialize(new { id })));
    }

    [Fact]
    public async Task An_erasure_lists_an_expired_undelivered_event_in_the_same_state_as_a_search()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Enabled=false");
        await node.CreateAsync("acme", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/events", Payload("fay"), "event-1");
        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/acme");
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));

        var found = Assert.Single(Events(await node.OkAsync(HttpMethod.Post, "/v1/learners/search", """{"id":"fay"}""")));
        var erased = Assert.Single(Events(await node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"id":"fay"}""")));

        Assert.Equal(("removed", "removed"), (found.GetProperty("state").GetString(), erased.GetProperty("state").GetString()));
    }

    [Fact]
    public async Task A_corrupt_record_is_reported_by_the_API_and_the_CLI_and_all_other_records_are_erased()
    {
        await QueueAsync("corrupt-1", "dropped", "dropped");
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/corrupt-1/events/dropped");
        await SendAsync("corrupt-1", "event-1", "dee");
        await QueueAsync("corrupt-2", "event-1", "dee");
        // Every search reads every drop, whoever the learner is.
        await ExecuteAsync("UPDATE journal SET message = x'00' WHERE persistence_id = 'subscription-corrupt-1' AND manifest = 'xd1'");

        var erasure = await EraseAsync("dee");

        Assert.Equal("corrupt-1", Assert.Single(erasure.GetProperty("unanswered").EnumerateArray()).GetString());
        Assert.Equal(JsonValueKind.Null, erasure.GetProperty("next").ValueKind);
        Assert.Equal(2, Events(erasure).Count);
        Assert.Equal((0, 0), (await CountRecordsAsync("corrupt-1", "dee@"), await CountRecordsAsync("corrupt-2", "dee@")));

        var command = await CommandRunner.RunAsync("learner", "erase", "--id", "dee", "--url", $"{_node.Http.BaseAddress}");
        Assert.Matches("may be incomplete.*corrupt-1", command.Output);
    }

    [Fact]
    public async Task Erased_queued_events_are_audited_even_if_the_erasure_then_fails()
    {
        await QueueAsync("failing-1", "event-1", "eve");
        await QueueAsync("failing-2", "event-1", "eve");
        using var failure = new CancellationTokenSource();
        var audited = new List<ErasedBacklog>();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _node.Services.GetRequiredService<LearnerErasure>().RunAsync(
            new LearnerKey(null, "eve"), subscriptionId: null, after: null, isDryRun: false,
            erased =>
            {
                audited.Add(erased);
                return failure.CancelAsync();
            },
            failure.Token));

        var backlog = Assert.Single(audited);
        Assert.Equal(("failing-1", 1L, true), (backlog.SubscriptionId, Assert.Single(backlog.Numbers), backlog.IsConfirmed));
        Assert.Equal((0, 1), (await CountRecordsAsync("failing-1", "eve@"), await CountRecordsAsync("failing-2", "eve@")));
    }

    private static string Payload(string learner) => JsonSerializer.Serialize(new
    {
        user = new { id = learner, name = "A Learner", email = $"{learner}@example.com" },
        lesson = new { id = "1", title = "Fire Safety" },
        completed_at = "2026-01-01T00:00:00Z",
    });

    private static List<JsonElement> Events(JsonElement response) => [.. response.GetProperty("events").EnumerateArray()];

    private async Task QueueAsync(string id, string eventId, string learner)
    {
        await _node.CreateAsync(id, "https://example.com/hook");
        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
        await SendAsync(id, eventId, learner);
    }

    private Task<JsonElement> SendAsync(string id, string eventId, string learner) =>
        _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", Payload(learner), eventId);

    private Task<JsonElement> EraseAsync(string learner) => _node.OkAsync(HttpMethod.Post, "/v1/erasures", JsonSerializer.Serialize(new { id = learner }));

    private Task ExecuteAsync(string sql) => _node.Services.GetRequiredService<Database>().WriteAsync(connection => connection.ExecuteAsync(sql));

    private Task<int> CountRecordsAsync(string id, string text) => _node.Services.GetRequiredService<Database>().ReadAsync(
        connection => connection.ExecuteAsync<int>(
            "SELECT COUNT(*) FROM journal WHERE persistence_id = @id AND instr(message, CAST(@text AS BLOB)) > 0", CancellationToken.None,
            new DataParameter("id", SubscriptionActor.PersistenceIdOf(id)), new DataParameter("text", text)));
}
