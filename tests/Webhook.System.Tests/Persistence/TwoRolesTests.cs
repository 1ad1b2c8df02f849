using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>An owner role creates the tables, and nodes use a restricted role that can only read and write them.</summary>
public sealed class TwoRolesTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task Node_with_a_restricted_role_delivers_once_the_owner_has_migrated()
    {
        var own = await postgres.NewDatabaseAsync();
        await using (var connection = new NpgsqlConnection(own.ConnectionString))
        {
            await connection.OpenAsync();
            await using var roles = new NpgsqlCommand(Repository.Read("docs", "samples", "ops", "roles.sql"), connection);
            await roles.ExecuteNonQueryAsync();
        }

        var node = As("webhook_app", "second-secret");
        await using (var early = new LocalNode(new NodeSetup { Database = node }))
        {
            var starting = early.StartAsync();
            await Eventually.TrueAsync(
                () => early.Output.Contains("permission denied for schema public", StringComparison.Ordinal),
                "the log names the missing privilege");

            string[] migration =
            [
                "database",
                "migrate",
                $"--Webhook:Persistence:Provider={DatabaseProvider.PostgreSql}",
                $"--Webhook:Persistence:ConnectionString={As("webhook_owner", "first-secret").ConnectionString}"
            ];
            var (code, output, error) = await CommandRunner.RunAsync(migration);
            Assert.Equal((0, ""), (code, error));
            Assert.Contains("tables", output, StringComparison.OrdinalIgnoreCase);
            await starting;

            await using var endpoint = await ScriptedEndpoint.StartAsync();
            await early.CreateSubscriptionAsync("customer-1", endpoint.UrlOf("customer-1"));
            using var response = await early.HandOverAsync("customer-1", "event-1");
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
            await Eventually.TrueAsync(() => endpoint.Distinct == 1, "the event arrives");
        }

        NodeDatabase As(string role, string password) =>
            NodeDatabase.PostgreSql(new NpgsqlConnectionStringBuilder(own.ConnectionString) { Username = role, Password = password }.ToString());
    }
}
