using Akka.Actor;
using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain.Events;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Actors;

/// <summary>Another node continues a journal whose subscription is still in this node's memory.</summary>
[HasSystemTests]
public sealed class AnotherWriterTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task A_former_owners_late_write_is_recovered()
    {
        const string id = "late-write";
        await ContinueJournalAsync(id, after: 4, events: 1);
        await AwaitQueueAsync(id, ["own-1", "own-2", "other-1"]);
    }

    [Fact]
    [SystemTest]
    public Task The_events_of_both_writers_survive_whichever_journal_is_longer() =>
        Task.WhenAll(Enumerable.Range(1, 3).Select(async events =>
        {
            var id = $"diverged-{events}";
            await ContinueJournalAsync(id, after: 2, events);
            await AwaitQueueAsync(id, [.. Enumerable.Range(1, events).Select(i => $"other-{i}"), "own-1", "own-2"]);
        }));

    [Fact]
    public async Task A_recovered_state_recognizes_its_own_records_by_their_writer()
    {
        const string id = "recovered";
        await CreateAsync(id);
        var database = _node.Services.GetRequiredService<Database>();
        // As if the clock of the node that wrote the records was ahead, so that their times prove nothing.
        await database.WriteAsync(connection => RecordsOf(connection, id).Set(r => r.Created, DateTime.UtcNow.AddHours(1).Ticks).UpdateAsync());
        var stopped = await ActorOf(id).ResolveOne(TimeSpan.FromSeconds(30));
        await stopped.GracefulStop(TimeSpan.FromSeconds(30));
        await AwaitQueueAsync(id, ["own-1", "own-2"]);

        await database.WriteAsync(connection => RecordsOf(connection, id).Where(r => r.SequenceNumber > 1).DeleteAsync());
        ActorOf(id).Tell(DatabaseLostRecords.Instance, ActorRefs.NoSender);
        await Eventually.TrueAsync(
            () => database.ReadAsync(connection => RecordsOf(connection, id).AnyAsync(r => r.Writer == nameof(LostRecords))), "the state is restored");
        await AwaitQueueAsync(id, ["own-1", "own-2"]);
    }

    private static IQueryable<JournalRecord> RecordsOf(DataConnection connection, string id) =>
        connection.GetTable<JournalRecord>().Where(r => r.PersistenceId == SubscriptionActor.PersistenceIdOf(id));

    private ActorSelection ActorOf(string id) => _node.System.ActorSelection($"/system/sharding/{SubscriptionMessageExtractor.TypeName}/*/{id}");

    /// <summary>Writes four records: the creation, a pause and two events.</summary>
    private async Task CreateAsync(string id)
    {
        await _node.CreateAsync(id, "http://127.0.0.1:9/hook");
        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
        await _node.SendAsync(id, "own-1");
        await _node.SendAsync(id, "own-2");
    }

    /// <summary>Lets the actor write four records, and replaces those after <paramref name="after"/> with another writer's.</summary>
    private async Task ContinueJournalAsync(string id, int after, int events)
    {
        await CreateAsync(id);
        await _node.Services.GetRequiredService<Database>().WriteAsync(async connection =>
        {
            await RecordsOf(connection, id).Where(r => r.SequenceNumber > after).DeleteAsync();
            for (var i = 1; i <= events; i++)
            {
                var payload = LessonPayload.Render(Lessons.Sample(id, $"other-{i}"));
                var record = new EventAccepted($"other-{i}", DateTimeOffset.UtcNow, payload) { Number = after - 2 + i };
                await connection.InsertAsync(new JournalRecord
                {
                    PersistenceId = SubscriptionActor.PersistenceIdOf(id),
                    SequenceNumber = after + i,
                    Created = record.At.UtcTicks,
                    Message = JournalRecords.Table.Write(record),
                    Manifest = JournalRecords.Table.ManifestOf(record),
                    Identifier = JournalSerializer.Number,
                    Writer = "another-node",
                });
            }
        });
        ActorOf(id).Tell(DatabaseLostRecords.Instance, ActorRefs.NoSender);
    }

    private Task AwaitQueueAsync(string id, string[] expected) => Eventually.TrueAsync(
        async () =>
        {
            var (status, body) = await _node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/{id}/events?state=undelivered");
            return status == System.Net.HttpStatusCode.OK
                && body.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()).SequenceEqual(expected);
        },
        $"{id} has queued {string.Join(", ", expected)}");
}
