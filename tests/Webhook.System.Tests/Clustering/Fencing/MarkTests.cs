using Webhook.Cluster.Clustering;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

public sealed class MarkTests : IDisposable
{
    private static readonly MemberId A = new("akka.tcp://webhook@node-a:4053", 1);
    private static readonly MemberId B = new("akka.tcp://webhook@node-b:4053", -2);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Eviction_needs_an_unchanged_heartbeat_and_its_mark_names_only_that_process(string provider)
    {
        var table = new MemberTable(await AnyDatabase.OpenAsync(provider, _folder));
        await table.HeartbeatAsync(A.Address, "a");
        var earlier = await table.HeartbeatAsync(B.Address, "b");
        var latest = await table.HeartbeatAsync(B.Address, "b");

        Assert.False(await MarkAsync(table, A, new Mark(B, IsEviction: true, earlier)));
        Assert.False(await table.MarkAsync(new Mark(B, IsEviction: true, latest), A, isSelfDown: () => true, CancellationToken.None));
        Assert.True(await MarkAsync(table, A, new Mark(B, IsEviction: true, latest)));
        Assert.False(await MarkAsync(table, B, new Mark(A, IsEviction: false)));

        var successor = B with { Uid = 3 };
        await table.HeartbeatAsync(B.Address, "successor", (_, rows, _) => Assert.False(successor.IsMarkedIn(rows)));
        Assert.True(await MarkAsync(table, A, new Mark(successor, IsEviction: false)));
        await table.HeartbeatAsync(B.Address, "b", (_, rows, _) => Assert.True(B.IsMarkedIn(rows) && successor.IsMarkedIn(rows)));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Member_that_died_before_its_first_heartbeat_can_be_evicted(string provider)
    {
        var table = new MemberTable(await AnyDatabase.OpenAsync(provider, _folder));
        await table.HeartbeatAsync(A.Address, "a");
        Assert.True(await MarkAsync(table, A, new Mark(B, IsEviction: true, SeenAt: null)));
        await table.HeartbeatAsync(B.Address, "b", (_, rows, _) => Assert.True(B.IsMarkedIn(rows) && !B.FindRow(rows)!.Recent));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    [Trait("Category", "Gate")]
    public async Task Two_nodes_never_mark_each_other(string provider)
    {
        var database = await AnyDatabase.OpenAsync(provider, _folder);
        var first = new MemberTable(database);
        // Drivers share pools by connection string, and each node has its own.
        var second = new MemberTable(Reopen(database, database.Engine.IsEmbedded ? "" : "Application Name=second"));
        await first.HeartbeatAsync(A.Address, "a");
        await second.HeartbeatAsync(B.Address, "b");
        for (var uid = 0; uid < 20; uid++)
        {
            var (a, b) = (A with { Uid = uid }, B with { Uid = uid });
            var marked = await Task.WhenAll(
                Task.Run(() => MarkAsync(first, a, new Mark(b, IsEviction: false))), Task.Run(() => MarkAsync(second, b, new Mark(a, IsEviction: false))));
            Assert.Contains(false, marked);
        }
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Heartbeats_and_marks_need_no_pooled_connection(string provider)
    {
        var database = Reopen(await AnyDatabase.OpenAsync(provider, _folder), "Maximum Pool Size=1");
        await database.EnsureAsync(MemberTable.Definition);
        await using var busy = database.Connect();
        await busy.OpenDbConnectionAsync(CancellationToken.None);

        var table = new MemberTable(database);
        await table.HeartbeatAsync(A.Address, "a");
        Assert.True(await MarkAsync(table, A, new Mark(B, IsEviction: false)));
    }

    private static Database Reopen(Database database, string option) =>
        Database.Open(database.Provider, $"{database.Options.ConnectionOptions.ConnectionString};{option}");

    private static Task<bool> MarkAsync(MemberTable table, MemberId self, Mark mark) =>
        table.MarkAsync(mark, self, isSelfDown: () => false, CancellationToken.None);
}
