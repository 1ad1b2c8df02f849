using System.Xml.Linq;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Security.Encryption;
using Webhook.Persistence;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Tests.Security.Encryption;

[HasSystemTests]
public sealed class ReadOnlyKeyRingTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string KeyFile => Assert.Single(Directory.GetFiles(Path.Combine(_folder.Path, KeyRing.FolderName)));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(-2)]
    [InlineData(85)]
    [InlineData(91)]
    [InlineData(3650)]
    public async Task A_key_of_any_age_decrypts_its_secrets_and_damage_is_still_reported(int days)
    {
        var secret = Encrypt(new SecretsOptions(), days);
        var stored = await File.ReadAllTextAsync(KeyFile);

        Assert.Null(await CheckAsync(new SecretsOptions(), secret));
        var damaged = secret with { Value = $"{secret.Value[..40]}AAAAAAAA{secret.Value[48..]}" };
        Assert.Contains("value is corrupt", await CheckAsync(new SecretsOptions(), damaged), StringComparison.Ordinal);
        Assert.Equal(stored, await File.ReadAllTextAsync(KeyFile));

        var wrong = XElement.Parse(stored);
        wrong.Descendants("masterKey").Single().SetElementValue("value", Convert.ToBase64String(new byte[64]));
        wrong.Save(KeyFile);
        Assert.NotNull(await CheckAsync(new SecretsOptions(), secret));

        File.Delete(KeyFile);
        Assert.Contains("is missing", await CheckAsync(new SecretsOptions(), secret), StringComparison.Ordinal);
    }

    [Fact]
    [SystemTest]
    public async Task An_expired_key_still_needs_its_own_certificate()
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "certificates"));
        var right = new SecretsOptions { CertificatePath = authority.Issue("right") };
        var wrong = new SecretsOptions { CertificatePath = authority.Issue("wrong") };
        var secret = Encrypt(right, ageInDays: 400);

        Assert.Null(await CheckAsync(right, secret));
        Assert.Contains("certificate", await CheckAsync(wrong, secret), StringComparison.Ordinal);
    }

    /// <summary>Encrypts a secret with a new key, then backdates that key.</summary>
    private Secret Encrypt(SecretsOptions options, int ageInDays)
    {
        var ring = new KeyRing(options, _folder.Path, _folder.OpenDatabase());
        var secret = new SecretVault(() => ring.Load(NullLoggerFactory.Instance), TimeProvider.System).Encrypt(new("Bearer 1"));
        var key = XElement.Load(KeyFile);
        foreach (var date in key.Elements().Where(e => e.Name.LocalName.EndsWith("Date", StringComparison.Ordinal)))
        {
            date.SetValue(((DateTimeOffset)date).AddDays(-ageInDays));
        }

        key.Save(KeyFile);
        return secret;
    }

    private async Task<string?> CheckAsync(SecretsOptions options, Secret secret)
    {
        await using var database = new ReadOnlyDatabase(DatabaseProvider.Sqlite, $"Data Source={_folder.File}");
        using var keys = new ReadOnlyKeyRing(options, _folder.Path, database);
        return await keys.CheckAsync(secret, CancellationToken.None);
    }
}
