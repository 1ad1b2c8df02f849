using System.Text;
using Npgsql;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Security;

[Trait("Category", "Gate")]
public sealed class SecretsInPostgreSqlTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task Nodes_decrypt_secrets_of_other_nodes_and_the_database_has_no_plaintext_secret()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using (var first = new LocalNode(new NodeSetup { Database = database }))
        {
            await first.StartAsync();
            using var answer = await first.Api.PutAsJsonAsync(
                "/v1/subscriptions/planted-1",
                new
                {
                    callback_url = endpoint.Url,
                    authorization = PlantedSecrets.Authorization(1),
                    secret = PlantedSecrets.SigningSecret(1),
                });
            Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }

        await using var second = new LocalNode(new NodeSetup { Database = database });
        await second.StartAsync();
        (await second.Api.PostAsync(new Uri("/v1/subscriptions/planted-1/test", UriKind.Relative), null))
            .EnsureSuccessStatusCode().Dispose();
        await endpoint.CountAsync(1);
        Assert.Equal(PlantedSecrets.Authorization(1), endpoint.All[0].Headers["Authorization"]);
        Assert.True(endpoint.All[0].Headers.ContainsKey("webhook-signature"));

        var tables = await DumpAsync(database.ConnectionString);
        Assert.NotEmpty(tables["webhook_keys"]);
        Assert.Contains(tables["journal"], value => value.Contains(endpoint.Url, StringComparison.Ordinal));
        Assert.All(tables, table => Assert.All(table.Value, value => Assert.Null(PlantedSecrets.FindIn(value))));
    }

    /// <summary>Every value of every table as text. Binary values have one character for each byte.</summary>
    private static async Task<Dictionary<string, List<string>>> DumpAsync(string connectionString)
    {
        await using var connection = new NpgsqlConnection(connectionString);
        await connection.OpenAsync();
        var names = await ReadAsync("SELECT tablename::text FROM pg_tables WHERE schemaname = 'public'");
        var tables = new Dictionary<string, List<string>>();
        foreach (var name in names)
        {
            tables[name] = await ReadAsync($"SELECT * FROM {name}");
        }

        return tables;

        async Task<List<string>> ReadAsync(string query)
        {
            var values = new List<string>();
            await using var command = new NpgsqlCommand(query, connection);
            await using var reader = await command.ExecuteReaderAsync();
            while (await reader.ReadAsync())
            {
                values.AddRange(Enumerable.Range(0, reader.FieldCount)
                    .Select(i => reader[i] is byte[] bytes ? Encoding.Latin1.GetString(bytes) : $"{reader[i]}"));
            }

            return values;
        }
    }
}
