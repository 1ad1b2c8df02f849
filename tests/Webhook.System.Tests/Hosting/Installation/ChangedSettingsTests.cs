using Webhook.Cli;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;

namespace Webhook.Tests.Hosting;

[Trait("Category", "Gate")]
public sealed class ChangedSettingsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--Webhook:Remoting:Tls:CertificatePath=", true)]
    [InlineData("--Webhook:Secrets:Previous:0:CertificatePath=", true)]
    [InlineData("--Kestrel:Certificates:Default:KeyPath=", false)]
    [InlineData("--Webhook:Persistence:ConnectionString=Host=db;Root Certificate=", false)]
    public void Named_file_is_listed_and_needs_a_restart_unless_the_node_reloads_it(string setting, bool needsRestart)
    {
        var file = Write("certificate", "old");
        var unnamed = Write("authority.pfx", "private");
        using var configuration = SettingsFiles.Load([setting + file]);
        var before = SettingsInventory.Fingerprint(configuration);

        Write("certificate", "new");

        Assert.Equal(needsRestart, SettingsInventory.Fingerprint(configuration) != before);
        Assert.Contains(file, SettingsInventory.Paths(configuration));
        Assert.DoesNotContain(unnamed, SettingsInventory.Paths(configuration));
    }

    [Fact]
    public void Setting_in_its_own_file_is_listed_and_needs_a_restart()
    {
        string[] args = [$"--Webhook:SettingsPath={_folder.Path}"];
        using var before = SettingsFiles.Load(args);
        var file = Write("Webhook__Delivery__Retries", "5");
        using var after = SettingsFiles.Load(args);

        Assert.NotEqual(SettingsInventory.Fingerprint(before), SettingsInventory.Fingerprint(after));
        Assert.Contains(file, SettingsInventory.Paths(after));
    }

    [Theory]
    [InlineData("Intervall", "--Webhook:Delivery:Intervall=1m")]
    [InlineData("Remoting:Tls", "--Webhook:Remoting:Tls:CertificatePath=missing.pfx")]
    [InlineData("AllowPlaintext", "--Webhook:Remoting:HostName=10.1.0.11")]
    [InlineData("Kestrel", "--Webhook:Http:Url=https://127.0.0.1:8443", "--Kestrel:Certificates:Default:Path=missing.pfx")]
    public async Task Invalid_setting_fails_the_check(string word, params string[] settings)
    {
        var error = await Assert.ThrowsAsync<InvalidSettingsException>(() => CheckAsync(settings));
        Assert.Contains(word, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_needs_the_secrets_certificate_even_if_an_older_key_is_readable_without_it()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        var certificate = authority.Issue("secrets");
        var database = _folder.OpenDatabase();
        new KeyRing(new SecretsOptions(), _folder.Path, database).AddKey();
        new KeyRing(new SecretsOptions { CertificatePath = certificate }, _folder.Path, database).AddKey();

        Assert.Empty(await CheckAsync($"--Webhook:Secrets:CertificatePath={certificate}"));
        var error = await Assert.ThrowsAsync<InvalidSettingsException>(() => CheckAsync());
        Assert.Contains("decrypt", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_warns_of_an_unused_database_and_creates_nothing()
    {
        Assert.StartsWith("Warning", await CheckAsync(), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }

    private async Task<string> CheckAsync(params string[] settings)
    {
        using var output = new StringWriter();
        await RestartCheck.RunAsync([$"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}", .. settings], output);
        return output.ToString();
    }
}
