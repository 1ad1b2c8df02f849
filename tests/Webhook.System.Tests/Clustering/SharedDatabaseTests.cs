using System.Net;
using LinqToDB.Data;
using Webhook.Cluster.Clustering;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

/// <summary>A node joins only a cluster whose live database it shares.</summary>
public sealed class SharedDatabaseTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_node_on_a_copy_bootstraps_its_own_cluster_instead_of_joining_the_copied_members()
    {
        await using var production = SeedNodeOn(await postgres.NewDatabaseAsync());
        await production.StartAsync();
        await using var staging = SeedNodeOn(await CopyMembersAsync(production));
        await staging.StartAsync();

        Assert.True(await production.HasMembersAsync(1));
        Assert.True(await staging.HasMembersAsync(1));
        Assert.Contains($"Not joining akka.tcp://webhook@{production.ContactPoint}", staging.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_seed_node_on_an_empty_database_stays_out_and_rejects_no_event_for_good_until_the_other_cluster_stops()
    {
        await using var production = SeedNodeOn(await postgres.NewDatabaseAsync());
        await production.StartAsync();
        await production.CreateSubscriptionAsync("customer", "http://127.0.0.1:1/");
        await using var stray = SeedNodeOn(await postgres.NewDatabaseAsync(), production.ContactPoint);
        var starting = stray.StartAsync();

        await StaysOutAsync(stray, "different database");
        Assert.True(await production.HasMembersAsync(1));
        Assert.Empty(await MembersAsync(stray));
        using var response = await stray.HandOverAsync("customer", "event-1");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);

        await production.StopAsync();
        await starting;
    }

    [Fact]
    public async Task A_node_on_the_live_database_of_another_cluster_joins_neither_cluster()
    {
        await using var production = SeedNodeOn(await postgres.NewDatabaseAsync());
        await using var staging = SeedNodeOn(await postgres.NewDatabaseAsync());
        await Task.WhenAll(production.StartAsync(), staging.StartAsync());
        using var stray = new NodeProcess(new NodeSetup { Database = staging.Setup.Database, SeedNodes = [production.ContactPoint] });
        await stray.StartAsync(untilReady: false);

        await StaysOutAsync(stray, "different database");
        Assert.True(await production.HasMembersAsync(1));
        Assert.True(await staging.HasMembersAsync(1));
    }

    [Fact]
    public async Task A_node_on_a_read_only_replica_stays_out_although_heartbeats_advance_there()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var production = SeedNodeOn(primary.Database);
        await production.StartAsync();
        await using var replica = await primary.StartStandbyAsync();
        using var stray = new NodeProcess(new NodeSetup { Database = replica.Database, SeedNodes = [production.ContactPoint] });
        await stray.StartAsync(untilReady: false);

        await StaysOutAsync(stray, "read-only replica");
        await replica.PromoteAsync();
        await StaysOutAsync(stray, "different database");
        Assert.True(await production.HasMembersAsync(1));
        Assert.Single(await MembersAsync(production));
    }

    [Fact]
    public async Task A_node_whose_public_host_name_differs_from_its_seed_entry_names_both_settings()
    {
        var setup = new NodeSetup { Settings = ["--Webhook:Remoting:PublicHostName=localhost"] };
        using var node = new NodeProcess(setup with { SeedNodes = [setup.ContactPoint] });
        await node.StartAsync(untilReady: false);

        await StaysOutAsync(node, "Webhook:Remoting:PublicHostName");
        await StaysOutAsync(node, "Webhook:Cluster:SeedNodes");
        Assert.DoesNotContain($"{setup.RemotingPort}", await ReadinessAsync(node), StringComparison.Ordinal);
        await Eventually.TrueAsync(
            async () => (await node.Api.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Contains("check=\"member\"} 0", StringComparison.Ordinal),
            "the alert's metric is 0");
    }

    private static LocalNode SeedNodeOn(NodeDatabase database, params string[] otherSeeds)
    {
        var setup = new NodeSetup { Database = database };
        return new LocalNode(setup with { SeedNodes = [setup.ContactPoint, .. otherSeeds] });
    }

    private static Task StaysOutAsync(INode node, string reason) => Eventually.TrueAsync(
        async () =>
        {
            try
            {
                return node.Output.Contains(reason, StringComparison.Ordinal)
                    && (await ReadinessAsync(node)).Contains(reason, StringComparison.Ordinal);
            }
            catch (HttpRequestException)
            {
                // The node starts to join before it listens for HTTP.
                return false;
            }
        },
        () => $"the log and the health check mention {reason}; {node.Output}",
        seconds: 60);

    private static async Task<string> ReadinessAsync(INode node)
    {
        using var response = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    private static Task<IReadOnlyList<MemberHeartbeat>> MembersAsync(INode node) =>
        new MemberTable(Open(node.Setup.Database!)).ReadAsync(TimeSpan.Zero, CancellationToken.None);

    /// <summary>Creates a database with a copy of the member table, as a restored dump would have.</summary>
    private async Task<NodeDatabase> CopyMembersAsync(INode source)
    {
        var row = Assert.Single(await MembersAsync(source));
        var copy = await postgres.NewDatabaseAsync();
        var database = Open(copy);
        await database.EnsureAsync(MemberTable.Definition);
        await using var connection = database.Connect();
        await connection.ExecuteAsync(
            "INSERT INTO webhook_members (address, seen_at, process) VALUES (@Address, @SeenAt, @Process)",
            new { row.Address, row.SeenAt, row.Process });
        return copy;
    }

    private static Database Open(NodeDatabase database) => Database.Open(database.Provider, database.ConnectionString);
}
