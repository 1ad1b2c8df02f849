using LinqToDB.Data;
using Webhook.Harness.Databases;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>All pooled connections die while they are idle, in ways that the client notices only when it sends.</summary>
public sealed class ClosedConnectionTests
{
    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Actors_recover_and_write_after_a_proxy_has_reset_the_connections(string provider)
    {
        Linux.Require("socket filters");
        using var links = new DatabaseLinks(await EmptyDatabase.CreateOnServerAsync(provider));

        await AssertUnaffectedAsync(Database.Open(provider, links.SingleHost.ConnectionString), () =>
        {
            links.First.Restart();
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task Actors_recover_and_write_after_MySql_has_closed_its_Unix_sockets()
    {
        const string Others = "SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND id <> CONNECTION_ID()";
        var own = await new SharedMariaDb().NewDatabaseAsync();
        await using var admin = Database.Open(own.Provider, $"{own.ConnectionString};Pooling=false").Connect();
        await admin.ExecuteAsync("SET wait_timeout = 600");
        var socket = await admin.ExecuteAsync<string>("SELECT @@socket");

        await AssertUnaffectedAsync(Database.Open(own.Provider, $"{own.ConnectionString};Server={socket}"), async () =>
        {
            foreach (var id in await admin.QueryToListAsync<long>(Others))
            {
                await admin.ExecuteAsync($"KILL {id}");
            }

            await Eventually.TrueAsync(async () => await admin.QueryToListAsync<long>(Others) is [], "the sockets are closed");
        });
    }

    private static async Task AssertUnaffectedAsync(Database database, Func<Task> closeConnections)
    {
        await using var node = await TestNode.StartAsync(database);
        await node.AddAsync("running", 1);
        foreach (var (id, sum) in new[] { ("new", 1), ("running", 2) })
        {
            foreach (var connection in await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => database.OpenAsync())))
            {
                await connection.DisposeAsync();
            }

            await closeConnections();
            Assert.Equal(sum, await node.AddAsync(id, 1));
        }

        Assert.DoesNotContain(TestNode.Failed.Keys, failed => failed.System == node.System);
    }
}
