using System.Data.Common;
using LinqToDB.Data;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

/// <summary>A primary crashes, its standby is promoted, and the old primary starts again without having been fenced.</summary>
public sealed class TimelineGuardTests : IAsyncLifetime
{
    private const string Numbers = "SELECT sequence_number FROM journal ORDER BY 1";

    private PostgresServer _first = null!;
    private PostgresServer _second = null!;

    public async Task InitializeAsync()
    {
        _first = await PostgresServer.StartNewAsync();
        await DatabaseSchema.CreateAsync(Open(_first.ConnectionString), []);
        _second = await _first.StartStandbyAsync();
    }

    public async Task DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Statements_stay_on_the_promoted_server_and_fail_with_advice_while_only_the_old_primary_is_up()
    {
        var database = Open($"{_first.WithStandby(_second).ConnectionString};Command Timeout=4");
        await _first.KillAsync();
        await _second.PromoteAsync();
        await InsertAsync(database, 1);
        await _first.StartAsync();
        // A pool of its own has no cached host state, so it proves that Npgsql would choose the old primary again.
        Assert.Empty(await ReadAsync(Open($"{_first.WithStandby(_second).ConnectionString};Application Name=restarted")));
        await InsertAsync(database, 2);
        Assert.Equal([1L, 2], await ReadAsync(database));

        await _second.KillAsync();
        await AssertFencedAsync(() => InsertAsync(database, 3));
        await AssertFencedAsync(() => ReadAsync(database));
        await _second.StartAsync();
        await InsertAsync(database, 3);
        Assert.Equal([1L, 2, 3], await ReadAsync(database));
        Assert.Empty(await ReadAsync(Open(_first.ConnectionString)));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_pooler_that_switches_to_the_old_primary_is_noticed_on_connections_that_stay_open()
    {
        using var pools = PostgresPools.Keep();
        await using var pooler = await PgBouncer.StartAsync(_first.Database, PoolMode.Transaction, connections: 1);
        var database = Open($"{pooler.Database.ConnectionString};Command Timeout=4;Maximum Pool Size=1");
        await _first.FailOverToAsync(_second, TimeSpan.Zero);
        await InsertAsync(database, 1);

        await _first.SwapDataAsync(_second);
        await AssertFencedAsync(() => InsertAsync(database, 2));
        Assert.Empty(await ReadAsync(Open(_first.ConnectionString)));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Connections_to_the_old_primary_are_not_pooled_so_that_a_single_host_name_is_resolved_again()
    {
        const string query = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'guarded'";
        using var pools = PostgresPools.Keep();
        var database = Open($"{_first.ConnectionString};Command Timeout=4;Application Name=guarded");
        await _first.FailOverToAsync(_second, TimeSpan.Zero);
        await InsertAsync(database, 1);

        await _first.SwapDataAsync(_second);
        await Task.WhenAll(AssertFencedAsync(() => InsertAsync(database, 2)), AssertFencedAsync(() => ReadAsync(database)));
        Assert.True(database.IsRefusingOlderTimeline);

        var observer = Open(_first.ConnectionString);
        await Eventually.TrueAsync(
            async () => await observer.ReadAsync(connection => connection.ExecuteAsync<long>(query)) == 0,
            "the connections are closed");
    }

    [Fact]
    public async Task A_role_that_may_not_read_the_timeline_can_still_use_the_database_and_is_warned_once()
    {
        await Open(_first.ConnectionString).ExecuteAsync(
            "CREATE ROLE limited LOGIN PASSWORD 'limited'; GRANT SELECT ON journal TO limited; REVOKE EXECUTE ON FUNCTION pg_control_system FROM PUBLIC", []);
        using var log = new LogLines();
        var database = Open(new NpgsqlConnectionStringBuilder(_first.ConnectionString) { Username = "limited", Password = "limited" }.ToString());
        database.Log = log;
        Assert.All(await Task.WhenAll(ReadAsync(database), ReadAsync(database), ReadAsync(database)), Assert.Empty);
        Assert.Contains("pg_control_system", Assert.Single(log), StringComparison.Ordinal);
    }

    private static async Task AssertFencedAsync(Func<Task> statement)
    {
        var failure = await Assert.ThrowsAnyAsync<DbException>(() => ShortCommandTimeout.UntilResponseAsync(statement));
        Assert.Contains("fence", DatabaseFault.Describe(failure), StringComparison.Ordinal);
    }

    private static Database Open(string connectionString) => Database.Open(DatabaseProvider.PostgreSql, connectionString);

    private static Task InsertAsync(Database database, long number) =>
        new JournalTable(database).InsertAsync([new SerializedRecord("subscription-a", number, 1, [1], "m", 1, "writer")]);

    private static Task<List<long>> ReadAsync(Database database) => database.ReadAsync(connection => connection.QueryToListAsync<long>(Numbers));
}
