using Akka.Actor;
using Akka.Persistence;
using LinqToDB.Data;
using Npgsql;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

/// <summary>The PostgreSQL journal, tested against a real server.</summary>
[Trait("Category", "Gate")]
public sealed class PostgreSqlJournalTests(SharedPostgres postgres) : IAsyncLifetime, IClassFixture<SharedPostgres>
{
    private Database _database = null!;
    private JournalTable _table = null!;

    public async Task InitializeAsync()
    {
        var own = await postgres.NewDatabaseAsync();
        _database = Database.Open(own.Provider, own.ConnectionString);
        _table = new JournalTable(_database);
        await DatabaseSchema.CreateAsync(_database, []);
    }

    public Task DisposeAsync()
    {
        PostgresPools.ClearUnlessKept();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Records_round_trip_in_order_within_bounds_and_skip_deleted_rows()
    {
        byte[] bytes = [0, 1, 255, 10];
        var rows = Enumerable.Range(1, 10)
            .Select(i => new SerializedRecord(
                i % 2 == 0 ? "a'\"é" : "b", i, 638_000_000_000_000_000 + i, bytes, "m1", 77, $"writer-{i}"))
            .ToList();
        await _table.InsertAsync(rows);
        Assert.Equal((10, 9, 0), (await HighestAsync("a'\"é"), await HighestAsync("b"), await HighestAsync("B")));
        var read = await ReadAsync("a'\"é", 3, 8, 100);
        Assert.Equal([4L, 6, 8], read.Select(r => r.SequenceNumber));
        Assert.Equal((638_000_000_000_000_004, "m1", 77, "writer-4"), (read[0].Created, read[0].Manifest, read[0].Identifier, read[0].Writer));
        Assert.Equal(bytes, read[0].Message);
        Assert.Equal([1L, 3], (await ReadAsync("b", 1, long.MaxValue, 2)).Select(r => r.SequenceNumber));

        await using (var connection = await _database.OpenPostgreSqlAsync())
        {
            await using var command = new NpgsqlCommand("UPDATE journal SET deleted = true WHERE sequence_number <= 5", connection);
            await command.ExecuteNonQueryAsync();
        }

        Assert.Equal([7L, 9], (await ReadAsync("b", 1, long.MaxValue, 100)).Select(r => r.SequenceNumber));
    }

    [Fact]
    public async Task Subscription_exists_if_its_exact_id_has_a_record_even_if_marked_deleted()
    {
        await _table.InsertAsync([Row("subscription-a", 1), Row("subscription-a", 2), Row("subscription-b", 7)]);
        await using (var connection = await _database.OpenPostgreSqlAsync())
        {
            await using var command = new NpgsqlCommand("UPDATE journal SET deleted = true WHERE persistence_id = 'subscription-b'", connection);
            await command.ExecuteNonQueryAsync();
        }

        using var directory = new SubscriptionDirectory(_database);
        var asked = new[] { "a", "A", "b", "c", "a'", "" };
        var answers = await Task.WhenAll(asked.Select(id => directory.ExistsAsync(id, CancellationToken.None).AsTask()));
        Assert.Equal([true, false, true, false, false, false], answers);
    }

    [Fact]
    public async Task Actor_that_deleted_all_its_records_still_exists()
    {
        await using var node = await TestNode.StartAsync(_database);
        await DeletedRecords.WriteAsync(node.System, "subscription-a");
        using var directory = new SubscriptionDirectory(_database);
        Assert.True(await directory.ExistsAsync("a", CancellationToken.None));
    }

    [Fact]
    public async Task Duplicate_record_fails_its_whole_statement()
    {
        await _table.InsertAsync([Row("a", 1)]);
        var refused = await Assert.ThrowsAsync<PostgresException>(() => _table.InsertAsync([Row("b", 1), Row("a", 1)]));
        Assert.Equal(PostgresErrorCodes.UniqueViolation, refused.SqlState);
        Assert.Equal(0, await HighestAsync("b"));
    }

    [Fact]
    public async Task Actors_persist_and_recover_and_each_incarnation_has_its_own_writer_id()
    {
        await using (var first = await TestNode.StartAsync(_database))
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(i => first.AddAsync($"{i}", 20)));
        }

        await using var second = await TestNode.StartAsync(_database);
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 30).Select(i => second.AddAsync($"{i}", 1))), count => Assert.Equal(21, count));
        var rows = await ReadAsync("subscription-7", 1, long.MaxValue, 100);
        Assert.Single(rows.Take(20).DistinctBy(r => r.Writer));
        Assert.NotEqual(rows[0].Writer, rows[20].Writer);
        Assert.NotEqual(rows[0].Writer, (await ReadAsync("subscription-8", 1, 1, 1))[0].Writer);
    }

    [Fact]
    public async Task Deferred_handlers_write_nothing_and_do_not_stop_the_batcher()
    {
        await using var node = await TestNode.StartAsync(_database);
        var actor = node.System.ActorOf(Props.Create(() => new Deferring()));
        // Repeat more times than there are writers.
        for (var i = 0; i < 5; i++)
        {
            actor.Tell("persist");
            Assert.Equal("deferred", await actor.Ask<string>("defer", TimeSpan.FromSeconds(20)));
        }

        Assert.Equal(1, await node.AddAsync("after", 1));
        Assert.Equal(5, await HighestAsync("deferring"));
    }

    [Fact]
    public async Task Stalled_write_times_out_and_the_next_incarnation_waits_for_its_outcome()
    {
        // Every journal times out all of its node's writes. A second journal applies the short timeout only while the write is
        // stalled, so that the recoveries and writes that must succeed keep the default.
        await using var node = await TestNode.StartAsync(_database, $$"""
            hurried-journal {
                class = "{{typeof(PostgreSqlJournal).AssemblyQualifiedName}}"
                provider-name = "{{DatabaseProvider.PostgreSql}}"
                auto-initialize = off
                parallelism = 1
                buffer-size = 1
                circuit-breaker.call-timeout = 1s
            }
            """);
        Assert.Equal(1, await node.AddAsync("held", 1));
        await using var connection = await _database.OpenPostgreSqlAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using (var command = new NpgsqlCommand("LOCK TABLE journal IN EXCLUSIVE MODE", connection))
        {
            await command.ExecuteNonQueryAsync();
        }

        var held = (node.System, "held");
        var hurried = Akka.Persistence.Persistence.Instance.Apply(node.System).JournalFor("hurried-journal");
        node.Region.Tell(new TestNode.Add("held", 1));
        await Eventually.TrueAsync(() => TestNode.Failed.ContainsKey(held), "the actor is told that its record may not have been written");
        Assert.IsType<TimeoutException>(TestNode.Failed[held]);
        await hurried.GracefulStop(TimeSpan.FromSeconds(30));
        // If the next incarnation recovered before that write completed, both would write the second record.
        await Eventually.TrueAsync(() => TestNode.Lives[held] == 2, "the next incarnation starts");
        var next = node.AddAsync("held", 1);
        await transaction.RollbackAsync();
        Assert.Equal(3, await next);
    }

    [Fact]
    public async Task Concurrent_snapshot_saves_use_few_connections()
    {
        await using var node = await TestNode.StartAsync(_database);
        var store = Akka.Persistence.Persistence.Instance.Apply(node.System).SnapshotStoreFor("");
        // The node also opens connections for other work, so each save counts the transactions that are saving.
        await _database.ExecuteAsync(
            """
            CREATE TABLE concurrent_saves (saves bigint);
            CREATE FUNCTION count_saves() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
              PERFORM pg_advisory_xact_lock_shared(4711);
              INSERT INTO concurrent_saves SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 4711;
              PERFORM pg_sleep(0.01);
              RETURN NEW;
            END $$;
            CREATE TRIGGER count_saves BEFORE INSERT ON snapshot FOR EACH ROW EXECUTE FUNCTION count_saves();
            """,
            []);

        var saves = Enumerable.Range(0, 200)
            .Select(i => new SaveSnapshot(new SnapshotMetadata($"busy-{i}", 1, DateTime.UtcNow), new string('s', 2000)));
        await Task.WhenAll(saves.Select(save => store.Ask<SaveSnapshotSuccess>(save, TimeSpan.FromSeconds(20))));

        var most = await _database.ReadAsync(
            connection => connection.ExecuteAsync<long>("SELECT max(saves) FROM concurrent_saves"));
        Assert.InRange(most, 1, 4);
    }

    [Fact]
    public async Task List_row_is_replaced_only_by_a_newer_row()
    {
        var summaries = new SubscriptionListTable(_database);
        var due = new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.FromHours(2));
        await summaries.UpsertAsync([Summary("b", "Idle", 1, 5, null), Summary("a", "Waiting", 1, 5, due) with { LastError = "No answer." }]);
        await summaries.UpsertAsync([Summary("a", "Old", 1, 4, null), Summary("b", "Suspended", 2, 1, null)]);
        var rows = await new SubscriptionListSearch(summaries).PageAsync(new SubscriptionListFilter(), after: null, before: null, 10);
        Assert.Equal([("a", "Waiting", due, "No answer."), ("b", "Suspended", null, null)], rows.Select(r => (r.Id, r.Phase, r.DueAt, r.LastError)));
    }

    private static SerializedRecord Row(string id, long number) => new(id, number, 1, [1], "m", 1, "writer");

    private static SubscriptionListRow Summary(string id, string phase, int generation, long sequence, DateTimeOffset? due) =>
        new(id, "example.com", phase, 1, 0, due, generation, sequence);

    private async Task<long> HighestAsync(string id) => (await _table.HighestAsync([id], CancellationToken.None))[id];

    private async Task<List<SerializedRecord>> ReadAsync(string id, long from, long to, long limit)
    {
        var rows = new List<SerializedRecord>();
        await _table.ReplayAsync(id, from, to, limit, rows.Add);
        return rows;
    }

    /// <summary>The second command arrives while the first record is in flight, so its deferred handler forms its own batch.</summary>
    private sealed class Deferring : UntypedPersistentActor
    {
        public override string PersistenceId => "deferring";

        protected override void OnCommand(object message)
        {
            if (message is "persist")
            {
                PersistAsync("one", _ => { });
            }
            else
            {
                DeferAsync("deferred", Sender.Tell);
            }
        }

        protected override void OnRecover(object message)
        {
        }
    }
}
