using System.Net;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

public sealed class PrerequisitesTests
{
    [Fact]
    public async Task A_node_that_is_still_creating_its_tables_asks_for_no_migration()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using (var writer = Database.Open(DatabaseProvider.Sqlite, node.Setup.Database!.ConnectionString).Connect())
        {
            await writer.BeginTransactionAsync();
            await node.StartAsync(health: "not been created");
            await Eventually.TrueAsync(() => node.Output.Contains("has not joined", StringComparison.Ordinal), () => node.Output);
        }

        await node.UntilHealthAsync("Healthy");
        Assert.DoesNotContain("database migrate", node.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_node_that_may_not_add_a_missing_column_stays_out_and_names_the_command_until_it_has_run(string provider)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await node.RunAsync(0, "migrate");
        await node.ExecuteAsync("ALTER TABLE webhook_contacts DROP COLUMN verification_count");
        var (owner, role, isMySql) = (node.Setup, $"app_{Guid.NewGuid():N}"[..24], provider == DatabaseProvider.MySql);
        await node.ExecuteAsync(
            isMySql ? $"CREATE USER {role} IDENTIFIED BY 'secret'; GRANT SELECT, INSERT, UPDATE, DELETE ON * TO {role}"
            : $"CREATE ROLE {role} LOGIN PASSWORD 'secret'; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO {role}");
        node.Setup = owner with
        {
            Database = owner.Database! with
            {
                ConnectionString =
                    $"{owner.Database.ConnectionString};{(isMySql ? "User ID" : "Username")}={role};Password=secret"
            }
        };

        await node.StartAsync(health: "verification_count");
        await Eventually.TrueAsync(
            () => node.Output.Contains("has not joined a cluster. The database is not usable", StringComparison.Ordinal),
            () => node.Output);
        Assert.False(await node.IsReadyAsync());
        Assert.Equal(0, await node.CountAsync("webhook_members"));
        await AssertUnavailableAsync(node, "database migrate");

        node.Setup = owner;
        await node.RunAsync(0, "migrate");
        await node.UntilHealthAsync("Healthy");
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_member_that_loses_a_table_or_column_is_not_ready_but_keeps_running(string provider)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await node.StartAsync();
        await node.ExecuteAsync("DROP TABLE webhook_audit; ALTER TABLE snapshot RENAME COLUMN manifest TO other");
        using (var response = await node.Api.GetAsync(new Uri("/v1/audit", UriKind.Relative)))
        {
            Assert.Contains("database migrate", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        // Wait for a schema check that started after the change. An earlier check reports a different message.
        await node.UntilHealthAsync("webhook_audit is missing");
        Assert.Matches("^Unhealthy\n.*webhook_audit.*snapshot.*database migrate", await node.UntilHealthAsync("manifest"));
        Assert.Contains("manifest", await node.RunAsync(1, "migrate"), StringComparison.Ordinal);
        await node.ExecuteAsync("ALTER TABLE snapshot RENAME COLUMN other TO manifest");
        await node.UntilHealthAsync("Healthy");
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    public async Task A_node_with_the_wrong_certificate_stays_out_until_an_operator_adds_a_key(string provider)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var authority = ShortKeys.Open(Path.Combine(node.Folder, "certificates"));
        node.Setup = node.Setup with { Settings = [$"--Webhook:Secrets:CertificatePath={authority.Issue("right")}"] };
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url, authorization: "Bearer 1");
        Assert.Contains("No key", await node.RunAsync(0, "add-key"), StringComparison.Ordinal);

        node.Setup = node.Setup with { Settings = [$"--Webhook:Secrets:CertificatePath={authority.Issue("wrong")}"] };
        await node.StartAsync(health: "Webhook:Secrets:CertificatePath");
        await Eventually.TrueAsync(() => node.Output.Contains("has not joined a cluster. None of", StringComparison.Ordinal), () => node.Output);
        Assert.False(await node.IsReadyAsync());
        await AssertUnavailableAsync(node, "Webhook:Secrets");
        Assert.Equal(1, await CountKeysAsync());

        Assert.Matches("CertificatePath.*add-key.*--lost-keys", await node.RunAsync(1, "recover"));
        await node.RunAsync(0, "add-key");
        await node.UntilHealthAsync("Healthy");
        Assert.Contains("Some encryption keys cannot be read", node.Output, StringComparison.Ordinal);
        Assert.Matches("Damaged: a: .*certificate", await node.RunAsync(1, "verify"));
        await node.RunAsync(1, "remove", "a");
        await node.CreateSubscriptionAsync("a", endpoint.Url, authorization: "Bearer 1");
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await endpoint.CountAsync(1);
        Assert.Equal(2, await CountKeysAsync());

        async Task<long> CountKeysAsync() =>
            provider == DatabaseProvider.Sqlite ? Directory.GetFiles(Path.Combine(node.Folder, "keys")).Length : await node.CountAsync("webhook_keys");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Gate")]
    public async Task A_node_without_its_keys_folder_stays_out_until_the_folder_is_restored_or_a_key_is_added(bool isRestored)
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url, authorization: "Bearer 1");
        await node.StopAsync();
        var keys = Path.Combine(node.Folder, "keys");
        Directory.Move(keys, $"{keys}.moved");

        await node.StartAsync(health: keys);
        Assert.False(await node.IsReadyAsync());
        await AssertUnavailableAsync(node, "add-key");
        Assert.False(Directory.Exists(keys));
        if (isRestored)
        {
            Directory.Move($"{keys}.moved", keys);
            await node.UntilHealthAsync("Healthy");
        }
        else
        {
            Assert.Contains("Added a key", await node.RunAsync(0, "add-key"), StringComparison.Ordinal);
            await node.UntilHealthAsync("Healthy");
            Assert.Matches("Damaged: a: .*is missing", await node.RunAsync(1, "verify"));
            await node.CreateSubscriptionAsync("a", endpoint.Url, authorization: "Bearer 1");
        }

        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await endpoint.CountAsync(1);
        Assert.Equal("Bearer 1", endpoint.All[0].Headers["Authorization"]);
        Assert.Single(Directory.GetFiles(keys));
    }

    [Fact]
    public async Task A_database_without_secrets_starts_without_its_keys_folder()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.Url);
        await node.HandOverUntilAcceptedAsync("a", "event-1");
        await node.StopAsync();
        var keys = Path.Combine(node.Folder, "keys");
        Directory.Delete(keys, recursive: true);

        await node.StartAsync();
        Assert.Single(Directory.GetFiles(keys));
    }

    private static async Task AssertUnavailableAsync(StoredNode node, string word)
    {
        using var response = await node.HandOverAsync("unknown", "event-1");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains(word, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
