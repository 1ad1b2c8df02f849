using Webhook.Cluster.Security.Encryption;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

public sealed class KeyEncryptionCommandTests : IDisposable
{
    private const string Endpoint = "http://127.0.0.1:1/";

    private readonly TempFolder _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [Trait("Category", "Gate")]
    public async Task Stored_secrets_need_the_certificate_afterwards(string provider)
    {
        await using var node = await StoredNode.CreateAsync(provider);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", Endpoint, authorization: "Bearer 1");
        Assert.Contains("CertificatePath", await node.RunAsync(1, "encrypt-keys"), StringComparison.Ordinal);
        var withoutCertificate = node.Setup;
        var withCertificate = node.Setup = WithCertificate(node, "secrets");
        Assert.Contains("Stop all nodes", await node.RunAsync(1, "encrypt-keys"), StringComparison.Ordinal);
        await node.StopAsync();

        Assert.Contains("Encrypted 1 key", await node.RunAsync(0, "encrypt-keys"), StringComparison.Ordinal);

        Assert.Contains("Nothing was changed", await node.RunAsync(0, "encrypt-keys"), StringComparison.Ordinal);
        await node.RunAsync(0, "verify");
        node.Setup = withoutCertificate;
        Assert.Contains("certificate", await node.RunAsync(1, "verify"), StringComparison.Ordinal);
        node.Setup = withCertificate;
        await node.StartAsync();
        Assert.DoesNotContain("still unencrypted", node.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public Task Stored_secrets_on_a_server_need_the_certificate_afterwards(string provider) =>
        Stored_secrets_need_the_certificate_afterwards(provider);

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Certificate_that_the_nodes_do_not_have_encrypts_nothing()
    {
        await using var node = await CreateWithUnencryptedKeyAsync();
        var right = node.Setup = WithCertificate(node, "right");
        var secrets = new SecretsOptions { CertificatePath = Path.Combine(_certificates.Path, "right.pfx") };
        new KeyRing(secrets, node.Folder, Open(node)).AddKey();
        node.Setup = WithCertificate(node, "wrong");

        Assert.Contains("cannot decrypt", await node.RunAsync(1, "encrypt-keys"), StringComparison.Ordinal);

        node.Setup = right;
        Assert.Contains("Encrypted 1 key", await node.RunAsync(0, "encrypt-keys"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Key_file_keeps_its_owner_and_the_key_encrypts_nothing_new()
    {
        await using var node = await CreateWithUnencryptedKeyAsync();
        var file = Assert.Single(Directory.GetFiles(Path.Combine(node.Folder, "keys")));
        await ToolRun.OfAsync("chmod", "640", file);
        if (Environment.IsPrivilegedProcess)
        {
            await ToolRun.OfAsync("chown", "1654:1655", file);
        }

        var before = await ToolRun.OfAsync("stat", "--format=%u %g %a", file);
        node.Setup = WithCertificate(node, "secrets");

        await node.RunAsync(0, "encrypt-keys");

        var key = KeyReader.TryParse(await File.ReadAllTextAsync(file))!;
        Assert.False(StoredKeys.IsUnencrypted(key));
        Assert.False(new StoredKeys([key], []).HasActiveKey(DateTimeOffset.UtcNow));
        Assert.Equal(before, await ToolRun.OfAsync("stat", "--format=%u %g %a", file));
    }

    [Fact]
    public async Task Crashed_node_does_not_count_as_running()
    {
        await using var node = await CreateWithUnencryptedKeyAsync();
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await node.ExecuteAsync($"INSERT INTO webhook_members (address, seen_at) VALUES ('crashed', {now})");
        node.Setup = WithCertificate(node, "secrets");

        Assert.Contains("Encrypted 1 key", await node.RunAsync(0, "encrypt-keys"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Copy_to_a_server_encrypts_the_keys()
    {
        await using var source = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await source.StartAsync();
        await source.CreateSubscriptionAsync("a", Endpoint, authorization: "Bearer 1");
        await source.StopAsync();
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);
        target.Setup = WithCertificate(target, "secrets");

        await target.RunAsync(0, "copy", "--from", Path.Combine(source.Folder, "webhook.db"));

        Assert.Equal(1, await target.CountAsync("webhook_keys"));
        Assert.Equal(0, await target.CountAsync("webhook_keys WHERE xml LIKE '%masterKey%'"));
        await target.RunAsync(0, "verify");
    }

    private static Database Open(StoredNode node) =>
        Database.Open(node.Setup.Database!.Provider, node.Setup.Database.ConnectionString);

    private static async Task<StoredNode> CreateWithUnencryptedKeyAsync()
    {
        var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.RunAsync(0, "migrate");
        new KeyRing(new SecretsOptions(), node.Folder, Open(node)).AddKey();
        return node;
    }

    private NodeSetup WithCertificate(StoredNode node, string name)
    {
        using var authority = ShortKeys.Open(_certificates.Path);
        return node.Setup with { Settings = [$"--Webhook:Secrets:CertificatePath={authority.Issue(name)}"] };
    }
}
