using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Learners;

public sealed class LearnerErasureTests(SharedPostgres postgres) : IDisposable, IClassFixture<SharedPostgres>
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_deletion_that_outlasts_the_call_is_awaited_with_the_cursor()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var node = await ApiNode.StartAsync(
            folder: null, services => services.AddSingleton(s => ActivatorUtilities.CreateInstance<LearnerErasure>(s, TimeSpan.FromSeconds(6))),
            $"--Webhook:Persistence:Provider={database.Provider}", $"--Webhook:Persistence:ConnectionString={database.ConnectionString}");
        await node.CreateAsync("slow", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/slow/pause");
        await node.SendAsync("slow", "event-1");
        // The first run of each query is slow, and would use up the time limit.
        await node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"sample@example.com","dry_run":true}""");
        await using var other = new NpgsqlConnection(database.ConnectionString);
        await other.OpenAsync();
        await RunAsync("BEGIN; SELECT 1 FROM journal WHERE persistence_id = 'subscription-slow' FOR UPDATE");

        var page = await EraseAsync(null);
        Assert.Equal("event-1", Assert.Single(page.GetProperty("events").EnumerateArray()).GetProperty("event_id").GetString());
        page = await EraseAsync(page.GetProperty("next").GetString());
        Assert.NotNull(page.GetProperty("next").GetString());

        await RunAsync("COMMIT");
        while (page.GetProperty("next").GetString() is { } next)
        {
            page = await EraseAsync(next);
        }

        Assert.Equal(0L, await RunAsync("SELECT COUNT(*) FROM journal WHERE position('sample@example.com'::bytea IN message) > 0"));

        async Task<JsonElement> EraseAsync(string? after)
        {
            var response = await node.OkAsync(HttpMethod.Post, "/v1/erasures", JsonSerializer.Serialize(new { email = "sample@example.com", after }));
            Assert.Empty(response.GetProperty("unanswered").EnumerateArray());
            return response;
        }

        async Task<object?> RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, other);
            return await command.ExecuteScalarAsync();
        }
    }

    [Theory]
    [InlineData("O'Brien+lms@Example.com", "o'brien+LMS@example.com", null)]
    [InlineData("zoë@bücher.example", "ZOË@BÜCHER.example", null)]
    [InlineData("学生", null, "学生")]
    [InlineData(" a\"b/c ", null, "a\"b/c")]
    [Trait("Category", "Gate")]
    public void The_byte_filter_keeps_a_learner_whose_stored_spelling_differs(string stored, string? email, string? id)
    {
        var payload = JsonSerializer.SerializeToUtf8Bytes(new { user = new { id = stored, email = stored } });
        var learner = new LearnerKey(email, id);
        Assert.True(learner.IsIn(payload));
        Assert.True(RecordFilter.ForLearner(learner).MayMatch(new JournalRow(1, "ea4", payload)));
        Assert.False(RecordFilter.ForLearner(new LearnerKey("other@example.org", null)).MayMatch(new JournalRow(1, "ea4", payload)));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_byte_filter_keeps_the_encoded_payload_of_a_late_delivery()
    {
        var database = _folder.OpenDatabase();
        await SchemaCreationService.CreateAsync(database, CancellationToken.None);
        using var journal = new SimulatedJournal(database, "late");
        journal.Write(new EventAccepted("event-1", journal.Now, LessonPayload.Render(Lessons.Sample("late", "event-1"))) { Number = 1 });
        journal.Now += RetentionRules.LateAfter;
        journal.Deliver(journal.Held);
        await journal.FlushAsync();
        var rows = await new JournalReader(database).RowsAsync("late", [journal.State.LastRecord], CancellationToken.None);
        Assert.True(RecordFilter.ForLearner(new LearnerKey("sample@example.com", null)).MayMatch(Assert.Single(rows)));
    }

    [Fact]
    public async Task Unreadable_subscription_is_reported_and_the_others_are_erased()
    {
        await using (var node = await ApiNode.StartAsync(_folder))
        {
            foreach (var id in new[] { "damaged", "sound" })
            {
                await node.CreateAsync(id, "https://example.com/hook");
                await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
                await node.SendAsync(id, "event-1");
                await node.SendAsync(id, "event-2");
            }

            await node.Services.GetRequiredService<Database>().WriteAsync(
                connection => connection.ExecuteAsync(
                    "UPDATE journal SET manifest = 'damaged' WHERE persistence_id = @id AND sequence_number = 2",
                    new DataParameter("id", SubscriptionActor.PersistenceIdOf("damaged"))),
                CancellationToken.None);
        }

        await using var next = await ApiNode.StartAsync(_folder);
        var pages = new List<JsonElement>();
        string? after = null;
        do
        {
            pages.Add(await next.OkAsync(HttpMethod.Post, "/v1/erasures", JsonSerializer.Serialize(new { email = "sample@example.com", after })));
        }
        while ((after = pages[^1].GetProperty("next").GetString()) is not null);

        Assert.Equal("damaged", Assert.Single(pages.SelectMany(page => page.GetProperty("unanswered").EnumerateArray())).GetString());
        var erased = pages.SelectMany(page => page.GetProperty("events").EnumerateArray())
            .Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("event_id")}");
        Assert.Equal(["damaged event-1", "damaged event-2", "sound event-1", "sound event-2"], erased.Order(StringComparer.Ordinal));
    }
}
