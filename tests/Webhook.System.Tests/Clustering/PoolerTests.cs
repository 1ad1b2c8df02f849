using System.Net;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

/// <summary>Nodes that connect to PostgreSQL through PgBouncer without any special settings.</summary>
public sealed class PoolerTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const int Subscriptions = 20;
    private const int EventsEach = 5;

    [Fact]
    public async Task Connection_string_that_a_pooler_rejects_is_reported_with_the_fix()
    {
        await using var pooler = await PgBouncer.StartAsync(await postgres.NewDatabaseAsync(), PoolMode.Transaction, connections: 1);
        var lines = new LogLines();
        using var logging = LoggerFactory.Create(builder => builder.AddProvider(lines));
        using var creation = new SchemaCreationService(
            Database.Open(DatabaseProvider.PostgreSql, $"{pooler.Database.ConnectionString};Options=-c geqo=off"),
            logging.CreateLogger<SchemaCreationService>());
        var starting = creation.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync(() => lines.Any(line => line.Contains("remove Options and Search Path", StringComparison.Ordinal)), "the log says so");
        await creation.StopAsync(CancellationToken.None);
        await starting;
    }

    [Theory]
    [InlineData(PoolMode.Transaction, 4)]
    [Trait("Category", "Gate")]
    public async Task Two_nodes_behind_a_pooler_know_each_subscription_and_deliver_each_event_once(PoolMode mode, int connections)
    {
        await using var pooler = await PgBouncer.StartAsync(await postgres.NewDatabaseAsync(), mode, connections);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var setups = Enumerable.Range(0, 2).Select(_ => new NodeSetup { Database = pooler.Database }).ToList();
        var nodes = setups.ConvertAll(setup => new LocalNode(setup with { SeedNodes = setups.ConvertAll(s => s.ContactPoint) }));
        try
        {
            await Task.WhenAll(nodes.Select(node => node.StartAsync()));
            await Task.WhenAll(Enumerable.Range(0, Subscriptions).Select(
                i => nodes[i % 2].CreateSubscriptionAsync($"customer-{i}", endpoint.UrlOf($"customer-{i}"))));
            var answers = await Task.WhenAll(Enumerable.Range(0, 2 * Subscriptions).Select(SendAsync));
            Assert.All(answers.Take(Subscriptions), of => Assert.All(of, code => Assert.Equal(HttpStatusCode.Accepted, code)));
            Assert.All(answers.Skip(Subscriptions), of => Assert.All(of, code => Assert.Equal(HttpStatusCode.NotFound, code)));
            await Eventually.TrueAsync(
                () => endpoint.Distinct == Subscriptions * EventsEach, $"all events arrive; {string.Join("\n\n", nodes.Select(n => n.Output))}", seconds: 60);
            Assert.Equal(0, endpoint.Duplicates);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }

        async Task<List<HttpStatusCode>> SendAsync(int subscription)
        {
            var codes = new List<HttpStatusCode>();
            for (var i = 0; i < EventsEach; i++)
            {
                using var answer = await nodes[i % 2].HandOverAsync($"customer-{subscription}", $"event-{i}");
                codes.Add(answer.StatusCode);
            }

            return codes;
        }
    }

    /// <summary>Session mode needs one server connection for each client connection.</summary>
    [Fact]
    public Task Two_nodes_also_work_behind_a_pooler_in_session_mode() =>
        Two_nodes_behind_a_pooler_know_each_subscription_and_deliver_each_event_once(PoolMode.Session, connections: 45);
}
