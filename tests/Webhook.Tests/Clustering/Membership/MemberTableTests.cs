using LinqToDB.Data;
using Webhook.Cluster.Clustering;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

public sealed class MemberTableTests : IDisposable
{
    private const string A = "akka.tcp://webhook@node-a:4053";
    private const string B = "akka.tcp://webhook@node-b:4053";

    private readonly TempFolder _folder = new();
    private readonly Database _database;
    private readonly MemberTable _table;

    public MemberTableTests()
    {
        _database = Database.Open(DatabaseProvider.Sqlite, $"Data Source={Path.Combine(_folder.Path, "webhook.db")}");
        _table = new MemberTable(_database);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Members_are_in_the_table_until_they_leave()
    {
        Assert.Empty(await ReadAsync());
        await _table.HeartbeatAsync(A, "a");
        await _table.HeartbeatAsync(A, "a");
        await _table.HeartbeatAsync(B, "b");
        Assert.Equal([(A, "a", true), (B, "b", true)], await ReadAsync());
        await _table.ForgetAsync("b", CancellationToken.None);
        Assert.Equal([(A, "a", true)], await ReadAsync());
    }

    [Theory]
    [InlineData(-50, true)]
    [InlineData(-70, false)]
    [InlineData(50, true)]
    [InlineData(70, false)]
    public async Task A_member_counts_as_recent_for_a_while_also_when_the_databases_clock_stepped_back(int seconds, bool recent)
    {
        await HeartbeatAsync(B, TimeSpan.FromSeconds(seconds));
        Assert.Equal([(B, "process", recent)], await ReadAsync());
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(2)]
    public async Task Row_without_a_heartbeat_for_an_hour_is_deleted(int hours)
    {
        await HeartbeatAsync(B, TimeSpan.FromHours(hours));
        await _table.HeartbeatAsync(A, "a");
        Assert.Equal([(A, "a", true)], await ReadAsync());
    }

    [Fact]
    public async Task The_table_of_version_0_3_is_still_usable()
    {
        await ExecuteAsync("CREATE TABLE webhook_members (address varchar(300) NOT NULL PRIMARY KEY, seen_at bigint NOT NULL)");
        await ExecuteAsync($"INSERT INTO webhook_members (address, seen_at) VALUES ('{B}', 0)");
        await _table.HeartbeatAsync(A, "a");
        Assert.Contains((A, "a", true), await ReadAsync());
    }

    [Fact]
    public async Task Only_one_process_gets_the_claim_and_bootstrapping_deletes_dead_members()
    {
        await _table.HeartbeatAsync(B, "dead");
        Assert.False(await _table.ClaimAsync(A, "a", [], CancellationToken.None));
        var dead = await _table.ReadAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        Assert.True(await _table.ClaimAsync(A, "a", dead, CancellationToken.None));
        Assert.False(await _table.ClaimAsync(B, "b", dead, CancellationToken.None));
        Assert.Equal([(A, "a", true)], await ReadAsync());
    }

    [Fact]
    public async Task Member_with_a_new_heartbeat_blocks_the_claim()
    {
        await HeartbeatAsync(B, TimeSpan.FromSeconds(-10));
        var dead = await _table.ReadAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        await _table.HeartbeatAsync(B, "process");
        Assert.False(await _table.ClaimAsync(A, "a", dead, CancellationToken.None));
    }

    private async Task HeartbeatAsync(string address, TimeSpan ago)
    {
        await _table.HeartbeatAsync(address, "process");
        await ExecuteAsync($"UPDATE webhook_members SET seen_at = seen_at + {(long)ago.TotalMilliseconds}");
    }

    private async Task ExecuteAsync(string statement)
    {
        await using var connection = _database.Connect();
        await connection.ExecuteAsync(statement);
    }

    private async Task<IEnumerable<(string, string?, bool)>> ReadAsync() =>
        (await _table.ReadAsync(TimeSpan.FromMinutes(1), CancellationToken.None)).Select(m => (m.Address, m.Process, m.Recent));
}
