using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>One role creates the tables, and nodes have another, which may only read and write them.</summary>
public sealed class TwoRolesTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task A_node_whose_role_may_create_nothing_delivers_once_the_other_role_has_run_the_migration_of_the_manual()
    {
        var own = await postgres.NewDatabaseAsync();
        await using (var connection = new NpgsqlConnection(own.ConnectionString))
        {
            await connection.OpenAsync();
            await using var roles = new NpgsqlCommand(Manual.Pages.Single(page => page.Name == Path.Combine("docs", "databases.md")).CodeIn("sql")[0], connection);
            await roles.ExecuteNonQueryAsync();
        }

        var node = As("webhook_app", "second-secret");
        await using (var early = new LocalNode(new NodeSetup { Database = node }))
        {
            var starting = early.StartAsync();
            await Eventually.TrueAsync(() => early.Output.Contains("permission denied for schema public", StringComparison.Ordinal), "the log says which right is missing");

            string[] migration = ["database", "migrate", $"--Webhook:Persistence:Provider={DatabaseProvider.PostgreSql}", $"--Webhook:Persistence:ConnectionString={As("webhook_owner", "first-secret").ConnectionString}"];
            Assert.Equal((0, "The database has all tables.\n", ""), await CommandRunner.RunAsync(migration));
            await starting;

            await using var endpoint = await ScriptedEndpoint.StartAsync();
            await early.CreateSubscriptionAsync("customer-1", endpoint.UrlOf("customer-1"));
            using var answer = await early.HandOverAsync("customer-1", "event-1");
            Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
            await Eventually.TrueAsync(() => endpoint.Distinct == 1, "the event arrives");
        }

        NodeDatabase As(string role, string password) =>
            NodeDatabase.PostgreSql(new NpgsqlConnectionStringBuilder(own.ConnectionString) { Username = role, Password = password }.ToString());
    }
}
