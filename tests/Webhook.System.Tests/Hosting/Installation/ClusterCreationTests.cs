using Webhook.Cli;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

/// <summary>In the quick tests, SQLite stands in for a database server.</summary>
[Trait("Category", "Gate")]
public sealed class ClusterCreationTests : IDisposable
{
    private static readonly string[] Seeds = ClusterInput.ToSeedNodes("node-1", ["node-1", "node-2"]);

    private readonly TempFolder _machines = new();

    public void Dispose() => _machines.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Only_the_machine_that_was_interrupted_can_continue_and_it_keeps_its_certificates(string provider)
    {
        await using var stored = await CreateDatabaseAsync(provider);
        await RunAsync("node-1", stored);
        var secrets = await File.ReadAllBytesAsync(PathOf("node-1/private/secrets.pfx"));
        File.Delete(PathOf("node-1/etc/appsettings.json"));
        File.Delete(PathOf("node-1/etc/secrets.pfx"));

        await AssertRefusedAsync("node-2", stored, "already in use");
        var output = await RunAsync("node-1", stored);

        Assert.Matches("operator +[0-9a-f]{48}", output);
        Assert.Equal(provider != DatabaseProvider.Sqlite, output.Contains("VerifyFull", StringComparison.Ordinal));
        Assert.Equal(provider != DatabaseProvider.Sqlite, output.Contains("localhost", StringComparison.Ordinal));
        Assert.Equal(secrets, await File.ReadAllBytesAsync(PathOf("node-1/etc/secrets.pfx")));
        Assert.Equal(1, await stored.CountAsync("webhook_keys"));
        Assert.Equal(
            ["appsettings.json", "authority.pem", "node.pfx", "secrets.pfx"],
            Directory.GetFiles(PathOf("node-1/etc")).Select(Path.GetFileName).Order());
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Only_one_of_two_concurrent_runs_creates_settings(string provider)
    {
        await using var stored = await CreateDatabaseAsync(provider);

        await Assert.ThrowsAsync<InvalidSettingsException>(
            () => Task.WhenAll(Task.Run(() => RunAsync("node-1", stored)), Task.Run(() => RunAsync("node-2", stored))));

        Assert.Single(Directory.GetFiles(_machines.Path, "appsettings.json", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("journal")]
    [InlineData("webhook_members")]
    [InlineData("webhook_keys")]
    public async Task Database_with_a_row_is_refused(string table)
    {
        await using var stored = await CreateDatabaseAsync(DatabaseProvider.Sqlite);
        await stored.ExecuteAsync($"CREATE TABLE {table} AS SELECT 'row' AS xml");

        await AssertRefusedAsync("node-1", stored, "already in use");
    }

    [Fact]
    public async Task Nothing_is_written_without_a_connection()
    {
        await using var stored = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);

        await AssertRefusedAsync("node-1", stored, "Cannot connect");
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Failed_connection_with_the_keyword_Server_suggests_Host_unless_MySQL_responded(string provider)
    {
        await using var stored = await StoredNode.CreateAsync(provider);
        var text = stored.Setup.Database!.ConnectionString.Replace("Host=", "Server=", StringComparison.Ordinal);
        var persistence = ClusterInput.ToPersistence($"{text};Password=wrong;Connection Timeout=3");
        var creation = new ClusterCreation(PathOf("etc"), PathOf("private"), persistence, TextWriter.Null);

        var error = await Assert.ThrowsAsync<InvalidSettingsException>(() => creation.RunAsync(Seeds));

        var suggestsHost = error.Message.Split('\n')[0].Contains("Host=", StringComparison.Ordinal);
        Assert.True(suggestsHost == (provider == DatabaseProvider.PostgreSql), error.Message);
    }

    [Fact]
    public async Task Certificate_of_another_cluster_is_not_replaced()
    {
        await using var stored = await CreateDatabaseAsync(DatabaseProvider.Sqlite);
        Directory.CreateDirectory(PathOf("node-1/etc"));
        await File.WriteAllTextAsync(PathOf("node-1/etc/secrets.pfx"), "another certificate");

        await AssertRefusedAsync("node-1", stored, "never replaces");
    }

    [Fact]
    public void Existing_settings_are_accepted_only_for_the_same_nodes_and_are_never_replaced()
    {
        var folder = _machines.Path;
        FirstSettings.Write(folder, FirstSettings.ForCluster(folder, Seeds, new PersistenceOptions()), TextWriter.Null);

        FirstSettings.CheckSameCluster(folder, [Seeds[1], Seeds[0]]);
        var error = Assert.Throws<InvalidSettingsException>(() => FirstSettings.CheckSameCluster(folder, [Seeds[0]]));
        Assert.Contains("Cluster:SeedNodes", error.Message, StringComparison.Ordinal);
        Assert.Throws<InvalidSettingsException>(
            () => FirstSettings.Write(folder, FirstSettings.ForSingleNode(folder), TextWriter.Null));
    }

    private static async Task<StoredNode> CreateDatabaseAsync(string provider)
    {
        var stored = await StoredNode.CreateAsync(provider);
        await stored.ExecuteAsync("CREATE TABLE unrelated (id int)");
        return stored;
    }

    private string PathOf(string name) => Path.Combine(_machines.Path, name);

    private async Task<string> RunAsync(string machine, StoredNode stored)
    {
        var (provider, connectionString) = stored.Setup.Database!;
        var persistence = new PersistenceOptions { Provider = provider, ConnectionString = connectionString };
        using var output = new StringWriter();
        await new ClusterCreation(PathOf($"{machine}/etc"), PathOf($"{machine}/private"), persistence, output) { KeyBits = 2048 }
            .RunAsync(Seeds);
        return output.ToString();
    }

    private async Task AssertRefusedAsync(string machine, StoredNode stored, string word)
    {
        var before = Directory.GetFileSystemEntries(_machines.Path, "*", SearchOption.AllDirectories);
        var error = await Assert.ThrowsAsync<InvalidSettingsException>(() => RunAsync(machine, stored));
        Assert.Contains(word, error.Message, StringComparison.Ordinal);
        Assert.Equal(before, Directory.GetFileSystemEntries(_machines.Path, "*", SearchOption.AllDirectories));
    }
}
