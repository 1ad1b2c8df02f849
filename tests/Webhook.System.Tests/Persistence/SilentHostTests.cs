using System.Data;
using System.Data.Common;
using LinqToDB.Data;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;

namespace Webhook.Tests.Persistence;

/// <summary>A server or a client drops all packets. Timeouts that must not apply are set to outlast the test.</summary>
public sealed class SilentHostTests
{
    private const string CreateTable = "CREATE TABLE numbers (n int PRIMARY KEY)";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public SilentHostTests() => Linux.Require("socket filters");

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Statements_skip_a_standby_and_follow_it_once_it_replaces_a_silent_primary(string provider)
    {
        await using var servers = await (provider == DatabaseProvider.MySql ? ServerPair.StartMySqlAsync() : ServerPair.StartPostgreSqlAsync());
        await servers.StartStandbyAsync();
        var (links, reversed) = (servers.AddLinks(), servers.AddLinks());
        (reversed.First.TargetPort, reversed.Second.TargetPort) = (reversed.Second.TargetPort, reversed.First.TargetPort);
        await Open(reversed.BothHosts).WriteAsync(connection => connection.ExecuteAsync(CreateTable));
        var database = Open(links.BothHosts, "Command Timeout=600");
        await InsertAsync(database, 1);
        var replaced = database.PrimaryReplaced;

        servers.SilencePrimary();
        var waiting = database.RetryWriteAsync(
            _ => database.TransactAsync(connection => connection.ExecuteAsync("INSERT INTO numbers VALUES (2)"), default),
            default);
        var refusal = await Assert.ThrowsAnyAsync<DbException>(() => Open(links.BothHosts, "Application Name=early", connectTimeout: 5).OpenAsync());
        Assert.Contains("primary", DatabaseFault.Describe(refusal), StringComparison.Ordinal);
        await servers.PromoteAsync();

        await waiting.WaitAsync(Patience);
        Assert.True(replaced.IsCancellationRequested);
        await InsertAsync(database, 3).WaitAsync(Patience);
        await InsertAsync(Open(links.BothHosts, "Application Name=restarted"), 4).WaitAsync(Patience);
        await using var verifier = new ReadOnlyDatabase(provider, links.BothHosts.ConnectionString + (provider == DatabaseProvider.MySql ? "" : ";Timeout=5"));
        await verifier.OpenAsync(default);
        Assert.Equal([1, 2, 3, 4], await verifier.QueryAsync("SELECT n FROM numbers ORDER BY n", [], row => row.GetInt32(0), default).ToListAsync());
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Slow_primary_gets_the_full_connect_timeout_unless_the_operator_has_set_one(string provider)
    {
        using var links = new DatabaseLinks(await CreateAsync(provider));
        links.First.ConnectDelay = PrimarySelector.ShortTimeout + TimeSpan.FromSeconds(1);

        await Assert.ThrowsAnyAsync<DbException>(() => Open(links.BothHosts, connectTimeout: 1).OpenAsync());
        await using var connection = await Open(links.BothHosts).OpenAsync();
        Assert.Equal(1, await connection.ExecuteAsync<int>("SELECT 1"));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Wait_for_the_pool_outlasts_the_short_connect_timeout(string provider)
    {
        using var links = new DatabaseLinks(await CreateAsync(provider));
        var database = Open(links.BothHosts, "Maximum Pool Size=1");
        Task<DataConnection> waiting;
        await using (var busy = await database.OpenAsync())
        {
            waiting = database.OpenAsync();
            await busy.ExecuteAsync($"SELECT {(provider == DatabaseProvider.MySql ? "sleep" : "pg_sleep")}({PrimarySelector.ShortTimeout.Seconds + 1})");
        }

        await using var connection = await waiting;
        Assert.Equal(1, await connection.ExecuteAsync<int>("SELECT 1"));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task One_timeout_discards_all_pooled_connections(string provider)
    {
        using var pools = PostgresPools.Keep();
        using var links = new DatabaseLinks(await CreateAsync(provider));
        var database = Open(links.SingleHost, "Command Timeout=1", connectTimeout: 2);
        foreach (var connection in await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => OpenPatientlyAsync(database))))
        {
            await connection.DisposeAsync();
        }

        links.First.Silence();
        await Assert.ThrowsAnyAsync<Exception>(() => InsertAsync(database, 1).WaitAsync(Patience));

        // A pooled connection would open on PostgreSQL, and time out in its first statement on MySQL.
        var failure = await Assert.ThrowsAnyAsync<DbException>(() => database.OpenAsync());
        Assert.False(MySqlErrors.IsTimeout(failure), failure.ToString());

        static Task<DataConnection> OpenPatientlyAsync(Database database) => DatabaseRetry.RunAsync(_ => database.OpenAsync(), Patience, _ => { }, default);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Silent_nodes_transaction_and_schema_lock_are_released(string provider)
    {
        var direct = await CreateAsync(provider);
        using var links = new DatabaseLinks(direct);
        var dead = Open(links.SingleHost, "Command Timeout=600");
        var silence = links.First.SilenceAtAsync("INSERT INTO numbers");
        _ = DatabaseSchema.CreateAsync(dead, [new TableDefinition("unfinished", _ => "n int", (_, _, _) => InsertAsync(dead, 1))]);
        await silence.WaitAsync(Patience);

        var survivor = Open(direct, "Command Timeout=40");
        await Task.WhenAll(InsertAsync(survivor, 1), DatabaseSchema.CreateAsync(survivor, []));
        Assert.Equal([1], await survivor.ReadAsync(connection => connection.QueryToListAsync<int>("SELECT n FROM numbers")));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Reserved_connection_falls_back_to_the_pool_if_new_connections_get_no_response(string provider)
    {
        using var pools = PostgresPools.Keep();
        using var links = new DatabaseLinks(await CreateAsync(provider));
        var database = Open(links.SingleHost, connectTimeout: 600);
        await InsertAsync(database, 1);

        links.First.ConnectDelay = TimeSpan.FromMinutes(10);

        await InsertAsync(database.Reserved, 2).WaitAsync(Patience);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Open_connections_stay_in_use_if_no_host_accepts_new_ones(string provider)
    {
        using var pools = PostgresPools.Keep();
        using var links = new DatabaseLinks(await CreateAsync(provider));
        var database = Open(links.BothHosts, connectTimeout: 10);
        await InsertAsync(database, 1);

        links.First.TargetPort = null;

        // Each failure starts a search, which finds no host. The sleep outlasts that search.
        await Assert.ThrowsAnyAsync<DbException>(() => database.ReadAsync(connection => connection.ExecuteAsync("SELECT no_such_column")));
        await database.ReadAsync(connection => connection.ExecuteAsync($"SELECT {(provider == DatabaseProvider.MySql ? "sleep" : "pg_sleep")}(4)"));
        await InsertAsync(database.Reserved, 2);
    }

    [Fact]
    public async Task MySql_gives_up_on_a_server_that_goes_silent_while_a_transaction_begins()
    {
        using var links = new DatabaseLinks(await CreateAsync(DatabaseProvider.MySql));
        var database = Open(links.SingleHost, "Command Timeout=5");
        var silence = links.First.SilenceAtAsync("start transaction");

        var begin = database.InTransactionAsync(IsolationLevel.ReadCommitted, _ => Task.FromResult(true), default);

        await silence.WaitAsync(Patience);
        await Eventually.TrueAsync(() => begin.IsCompleted, "the call has ended");
        await Assert.ThrowsAsync<TimeoutException>(() => begin);
    }

    [Fact]
    public async Task MySql_gives_up_on_a_server_that_goes_silent_while_a_large_statement_is_sent()
    {
        using var links = new DatabaseLinks(await CreateAsync(DatabaseProvider.MySql));
        var database = Open(links.SingleHost, "Command Timeout=2");
        var silence = links.First.SilenceAtAsync("DO LENGTH");

        var write = MySqlPacketLimit.ExecuteAsync(database, "DO LENGTH(@text)", [new DataParameter("text", new string('x', 12_000_000))], null, default);

        await silence.WaitAsync(Patience);
        await Eventually.TrueAsync(() => write.IsCompleted, "the call has ended");
        await Assert.ThrowsAsync<TimeoutException>(() => write);
    }

    private static async Task<NodeDatabase> CreateAsync(string provider)
    {
        var database = await EmptyDatabase.CreateOnServerAsync(provider);
        await Open(database).WriteAsync(connection => connection.ExecuteAsync(CreateTable));
        return database;
    }

    private static Database Open(NodeDatabase database, string options = "", int? connectTimeout = null)
    {
        var timeout = database.Provider == DatabaseProvider.MySql ? "Connection Timeout" : "Timeout";
        return Database.Open(database.Provider, $"{database.ConnectionString};{options};{(connectTimeout is null ? "" : $"{timeout}={connectTimeout}")}");
    }

    private static Task InsertAsync(Database database, int number) =>
        database.WriteAsync(connection => connection.ExecuteAsync($"INSERT INTO numbers VALUES ({number})"));
}
