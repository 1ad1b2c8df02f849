using Npgsql;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

/// <summary>Recovery prefetching, tested against a real server.</summary>
public sealed class RecoveryPrefetcherTests(SharedPostgres postgres) : IAsyncLifetime, IClassFixture<SharedPostgres>
{
    private const string Id = "subscription-a";

    private Database _database = null!;
    private RecoveryPrefetcher _recoveries = null!;

    public async Task InitializeAsync()
    {
        var own = await postgres.NewDatabaseAsync();
        _database = Database.Open(own.Provider, own.ConnectionString);
        _recoveries = new RecoveryPrefetcher(_database);
        await DatabaseSchema.CreateAsync(_database, []);
    }

    public Task DisposeAsync()
    {
        PostgresPools.ClearUnlessKept();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Snapshot_highest_sequence_number_and_records_are_prefetched_together()
    {
        await WriteAsync(1, 12);
        await SnapshotAsync(4);
        await SnapshotAsync(9);
        var snapshot = await _recoveries.PrefetchAsync(Id, CancellationToken.None);
        // Change the database directly, so that the results below can only have been prefetched.
        await WriteAsync(13, 13);
        Assert.Equal((9, "m", 1), (snapshot!.SequenceNumber, snapshot.Manifest, snapshot.Identifier));
        Assert.Equal(12, _recoveries.GetHighest(Id, 9));
        Assert.Equal([10L, 11, 12], _recoveries.Take(Id).Select(r => r.SequenceNumber));
        Assert.Empty(_recoveries.Take(Id));
        Assert.Null(_recoveries.GetHighest(Id, 9));
    }

    [Fact]
    public async Task Nothing_is_found_or_cached_for_a_new_actor()
    {
        Assert.Null(await _recoveries.PrefetchAsync(Id, CancellationToken.None));
        Assert.Equal(0, _recoveries.GetHighest(Id, 0));
        Assert.Null(_recoveries.GetHighest(Id, 0));
    }

    [Fact]
    public async Task Prefetched_data_is_not_used_after_a_write_or_for_records_before_its_snapshot()
    {
        await WriteAsync(1, 3);
        await SnapshotAsync(2);
        await _recoveries.PrefetchAsync(Id, CancellationToken.None);
        Assert.Null(_recoveries.GetHighest(Id, 0));
        Assert.Empty(_recoveries.Take(Id));

        await _recoveries.PrefetchAsync(Id, CancellationToken.None);
        _recoveries.Invalidate(Id);
        Assert.Null(_recoveries.GetHighest(Id, 2));
        Assert.Empty(_recoveries.Take(Id));

        // The write completes during the prefetch.
        var reading = _recoveries.PrefetchAsync(Id, CancellationToken.None);
        _recoveries.Invalidate(Id);
        await reading;
        Assert.Null(_recoveries.GetHighest(Id, 2));
    }

    [Fact]
    public async Task Entries_left_by_stopped_actors_are_bounded()
    {
        await WriteAsync(1, 1);
        await _recoveries.PrefetchAsync(Id, CancellationToken.None);
        for (var i = 0; i < RecoveryPrefetcher.ConcurrencyLimit; i++)
        {
            await _recoveries.PrefetchAsync($"other-{i}", CancellationToken.None);
        }

        Assert.Null(_recoveries.GetHighest(Id, 0));
        Assert.Equal(0, _recoveries.GetHighest($"other-{RecoveryPrefetcher.ConcurrencyLimit - 1}", 0));
    }

    /// <summary>"-" is a deleted row; "d" is a row marked as deleted, which keeps its sequence number.</summary>
    [Theory]
    [InlineData("r", 0, 1, new long[] { 1 })]
    [InlineData("rrr", 3, 3, new long[0])]
    [InlineData("rrd", 0, 3, new long[] { 1, 2 })]
    [InlineData("--d", 0, 3, new long[0])]
    [InlineData("--d", 3, 3, new long[0])]
    [InlineData("--drr", 4, 5, new long[] { 5 })]
    [InlineData("rr-", 3, 2, new long[0])]
    [InlineData("---", 3, 0, new long[0])]
    [InlineData("---rr", 3, 5, new long[] { 4, 5 })]
    [InlineData("---rr", 2, 5, new long[0])]
    [InlineData("r-r", 0, 3, new long[] { 1, 3 })]
    public async Task Highest_sequence_number_comes_from_the_remaining_rows_after_deletions(string records, int snapshot, long highest, long[] recovered)
    {
        await WriteAsync(1, records.Length);
        await ExecuteAsync($"UPDATE journal SET deleted = true WHERE substr('{records}', sequence_number::int, 1) = 'd'");
        await ExecuteAsync($"DELETE FROM journal WHERE substr('{records}', sequence_number::int, 1) = '-'");
        if (snapshot > 0)
        {
            await SnapshotAsync(snapshot);
        }

        var read = (await PrefetchedRecovery.ReadAsync(_database, [Id], CancellationToken.None)).Single();
        Assert.Equal(highest, read.Highest);
        Assert.Equal(recovered, read.Records.Select(r => r.SequenceNumber));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Highest_sequence_number_is_queried_when_records_exceed_the_prefetch_limit(bool isDeleted)
    {
        await WriteAsync(1, 250);
        await ExecuteAsync($"UPDATE journal SET deleted = {isDeleted} WHERE sequence_number = 3");
        await SnapshotAsync(3);
        var read = (await PrefetchedRecovery.ReadAsync(_database, [Id], CancellationToken.None)).Single();
        Assert.Equal(250, read.Highest);
        Assert.Equal(Enumerable.Range(4, PrefetchedRecovery.RecordLimit).Select(n => (long)n), read.Records.Select(r => r.SequenceNumber));
    }

    [Fact]
    public async Task Each_actor_in_a_batch_gets_its_own_snapshot_records_and_sequence_number()
    {
        await WriteAsync(1, 3);
        await SnapshotAsync(2);
        await WriteAsync(1, 250, "long");
        await WriteAsync(1, 5, "covered");
        await SnapshotAsync(5, "covered");
        await ExecuteAsync("DELETE FROM journal WHERE persistence_id = 'covered'");
        var read = await PrefetchedRecovery.ReadAsync(_database, ["long", Id, "never wrote", "covered"], CancellationToken.None);
        Assert.Equal([null, 2L, null, 5L], read.Select(r => r.Snapshot?.SequenceNumber));
        Assert.Equal([250L, 3, 0, 0], read.Select(r => r.Highest));
        Assert.Equal([PrefetchedRecovery.RecordLimit, 1, 0, 0], read.Select(r => r.Records.Count));
        Assert.Equal(Enumerable.Range(1, PrefetchedRecovery.RecordLimit).Select(n => (long)n), read[0].Records.Select(r => r.SequenceNumber));
        Assert.Equal([(Id, 3L)], read[1].Records.Select(r => (r.PersistenceId, r.SequenceNumber)));
    }

    [Fact]
    public async Task Many_actors_waking_together_recover_all_their_records()
    {
        var ids = Enumerable.Range(0, 3 * RecoveryPrefetcher.ConcurrencyLimit).Select(i => $"a{i}").ToList();
        await using (var first = await TestNode.StartAsync(_database))
        {
            await Task.WhenAll(ids.Select(id => first.AddAsync(id, 2)));
        }

        await using var second = await TestNode.StartAsync(_database);
        Assert.Equal(RecoveryPrefetcher.ConcurrencyLimit, second.System.Settings.Config.GetInt("akka.persistence.max-concurrent-recoveries"));
        Assert.All(await Task.WhenAll(ids.Select(id => second.AddAsync(id, 1))), count => Assert.Equal(3, count));
    }

    /// <summary>Replanning takes three times as long as running the query.</summary>
    [Fact]
    public async Task Server_reuses_query_plans_for_small_batches()
    {
        using var pools = PostgresPools.Keep();
        var one = Database.Open(_database.Provider, $"{_database.Options.ConnectionOptions.ConnectionString};Maximum Pool Size=1");
        for (var i = 0; i < 12; i++)
        {
            await PrefetchedRecovery.ReadAsync(one, [Id], CancellationToken.None);
            await ExistingIds.FindAsync(one, [Id], CancellationToken.None);
            await new JournalTable(one).HighestAsync([Id], CancellationToken.None);
        }

        await using var connection = await one.OpenPostgreSqlAsync();
        await using var command = new NpgsqlCommand("SELECT statement, custom_plans FROM pg_prepared_statements WHERE statement LIKE '%unnest%'", connection);
        await using var reader = await command.ExecuteReaderAsync();
        var plans = new List<(string Statement, long CustomPlans)>();
        while (await reader.ReadAsync())
        {
            plans.Add((reader.GetString(0), reader.GetInt64(1)));
        }

        Assert.Equal(4, plans.Count);
        // The server always plans the first five executions.
        Assert.All(plans, p => Assert.True(p.CustomPlans <= 5, $"Planned {p.CustomPlans} times: {p.Statement}"));
    }

    [Fact]
    public async Task Actor_recovers_all_records_regardless_of_how_many_were_prefetched()
    {
        const int Limit = PrefetchedRecovery.RecordLimit;
        int[] counts = [Limit - 1, Limit, Limit + 1, (2 * Limit) + 1];
        await using (var first = await TestNode.StartAsync(_database))
        {
            Assert.Equal(counts, await Task.WhenAll(counts.Select(count => first.AddAsync($"of-{count}", count))));
        }

        await using var second = await TestNode.StartAsync(_database);
        Assert.Equal(counts.Select(count => count + 1), await Task.WhenAll(counts.Select(count => second.AddAsync($"of-{count}", 1))));
    }

    private Task WriteAsync(int from, int to, string id = Id) =>
        new JournalTable(_database).InsertAsync([.. Enumerable.Range(from, to - from + 1).Select(n => new SerializedRecord(id, n, 1, [1], "m", 1, "writer"))]);

    private Task SnapshotAsync(int number, string id = Id) => ExecuteAsync($"INSERT INTO snapshot VALUES ('{id}', {number}, 1, '\\x00', 'm', 1)");

    private async Task ExecuteAsync(string statement)
    {
        await using var connection = await _database.OpenPostgreSqlAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        await command.ExecuteNonQueryAsync();
    }
}
