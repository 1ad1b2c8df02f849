using LinqToDB.Data;
using Webhook.Cluster.Clustering;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

public sealed class BootstrapTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    /// <summary>Nothing listens at this address.</summary>
    private const string Silent = "127.0.0.1:1";

    [Fact]
    public async Task Seed_node_reports_an_unreachable_member_and_bootstraps_once_that_member_is_gone()
    {
        var shared = await postgres.NewDatabaseAsync();
        using var seen = new CancellationTokenSource();
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var seeing = SeeOlderAsync(shared, $"akka.tcp://webhook@{Silent}", written, seen.Token);
        // A node that started before the first heartbeat would be right to bootstrap.
        await await Task.WhenAny(written.Task, seeing);
        var setup = new NodeSetup { Database = shared };
        await using var node = new LocalNode(setup with { SeedNodes = [setup.ContactPoint, "127.0.0.1:2"] });
        var starting = node.StartAsync();

        await Eventually.TrueAsync(
            () => node.Output.Contains("not replying", StringComparison.Ordinal),
            () => $"it reports the unreachable member; {node.Output}",
            seconds: 60);
        Assert.False(await node.IsReadyAsync());

        await seen.CancelAsync();
        await seeing;
        await starting;
    }

    [Fact]
    public async Task Exactly_one_other_seed_node_bootstraps_if_the_first_is_missing()
    {
        var shared = await postgres.NewDatabaseAsync();
        NodeSetup[] setups = [new() { Database = shared }, new() { Database = shared }];
        var nodes = setups.Select(s => new LocalNode(s with { SeedNodes = [Silent, .. setups.Select(o => o.ContactPoint)] })).ToList();
        try
        {
            await Task.WhenAll(nodes.Select(n => n.StartAsync()));
            Assert.Single(nodes, n => n.Output.Contains("forming a new cluster", StringComparison.Ordinal));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(n => n.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Exactly_one_of_many_concurrent_claims_succeeds()
    {
        var members = new MemberTable(Open(await postgres.NewDatabaseAsync()));
        await members.ReadAsync(TimeSpan.Zero, CancellationToken.None);
        var claims = await Task.WhenAll(Enumerable.Range(1, 20).Select(
            port => members.ClaimAsync($"akka.tcp://webhook@127.0.0.1:{port}", $"{port}", [], CancellationToken.None)));
        Assert.Single(claims, claimed => claimed);
        Assert.Single(await members.ReadAsync(TimeSpan.Zero, CancellationToken.None));
    }

    /// <summary>Writes heartbeats as a member of version 0.3 does.</summary>
    private static async Task SeeOlderAsync(
        NodeDatabase shared, string address, TaskCompletionSource written, CancellationToken until)
    {
        var database = Open(shared);
        await using var connection = database.Connect();
        await connection.ExecuteAsync(
            "CREATE TABLE webhook_members (address varchar(300) NOT NULL PRIMARY KEY, seen_at bigint NOT NULL)",
            CancellationToken.None);
        while (!until.IsCancellationRequested)
        {
            await connection.ExecuteAsync(
                $"INSERT INTO webhook_members (address, seen_at) VALUES ('{address}', extract(epoch from now()) * 1000) ON CONFLICT (address) DO UPDATE SET seen_at = excluded.seen_at",
                CancellationToken.None);
            written.TrySetResult();
            await Task.Delay(TimeSpan.FromSeconds(1), until).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await connection.ExecuteAsync("DELETE FROM webhook_members", CancellationToken.None);
    }

    private static Database Open(NodeDatabase shared) =>
        Database.Open(shared.Provider, shared.ConnectionString);
}
