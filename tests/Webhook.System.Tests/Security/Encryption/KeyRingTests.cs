using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LinqToDB.Data;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Security.Encryption;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Tests.Security.Encryption;

[Trait("Category", "Gate")]
public sealed class KeyRingTests : IDisposable
{
    private static readonly Secret Clear = new("Bearer of-this-test");
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Keys_of_a_single_node_persist_next_to_its_database_with_owner_only_permissions()
    {
        var secret = Vault(Options()).Encrypt(Clear);
        Assert.Equal(Clear, Vault(Options()).Decrypt(secret));
        var keys = Path.Combine(_folder.Path, KeyRing.FolderName);
        Assert.Single(Directory.GetFiles(keys));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(keys));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(KeyFiles()[0]));
        }
    }

    [Fact]
    public void Certificate_protects_the_keys_and_a_previous_certificate_still_decrypts_them()
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "certificates"), "trial");
        var (first, second) = (authority.Issue("first"), authority.Issue("second"));
        var clear = Vault(Options()).Encrypt(Clear);
        var key = File.ReadAllText(Assert.Single(KeyFiles()));
        Assert.Contains("<masterKey", key, StringComparison.Ordinal);
        Assert.Contains("Set Webhook:Secrets:CertificatePath", Assert.Single(WarningsOfAStart(Options())), StringComparison.Ordinal);
        Assert.Contains("still unencrypted in", Assert.Single(WarningsOfAStart(Options(first))), StringComparison.Ordinal);

        Directory.Delete(Path.Combine(_folder.Path, KeyRing.FolderName), recursive: true);
        var secret = Vault(Options(first)).Encrypt(Clear);
        key = File.ReadAllText(Assert.Single(KeyFiles()));
        Assert.DoesNotContain("<masterKey", key, StringComparison.Ordinal);
        Assert.Contains("encryptedSecret", key, StringComparison.Ordinal);
        Assert.Empty(WarningsOfAStart(Options(first)));

        Assert.Equal(Clear, Vault(Options(second, first)).Decrypt(secret));
        Assert.ThrowsAny<Exception>(() => Vault(Options(second)).Decrypt(secret));
        Assert.ThrowsAny<Exception>(() => Vault(Options(first)).Decrypt(clear));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_can_read_no_key_creates_none_even_if_all_have_expired(bool inDatabase)
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "certificates"), "trial");
        var right = Options(authority.Issue("right"));
        var now = DateTimeOffset.UtcNow;
        using (var services = Ring(right, inDatabase).Services(NullLoggerFactory.Instance))
        {
            services.GetRequiredService<IKeyManager>().CreateNewKey(now.AddDays(-100), now.AddDays(-10));
        }

        if (inDatabase)
        {
            using var connection = _folder.OpenDatabase().Connect();
            connection.Execute($"DELETE FROM {DatabaseKeyRepository.Name} WHERE rowid = 1");
        }

        foreach (var wrong in new[] { Options(authority.Issue("wrong")), Options() })
        {
            var failure = Assert.ThrowsAny<CryptographicException>(() => Vault(wrong, inDatabase).Encrypt(Clear));
            Assert.Contains("Webhook:Secrets:CertificatePath", failure.Message, StringComparison.Ordinal);
            Assert.Equal(1, inDatabase ? CountKeys() : KeyFiles().Length);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_with_a_certificate_decrypts_with_an_unencrypted_key_but_never_encrypts_with_it(bool inDatabase)
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "certificates"), "trial");
        var certified = Options(authority.Issue("first"));
        var old = Vault(Options(), inDatabase).Encrypt(Clear);
        var secret = Vault(certified, inDatabase).Encrypt(Clear);
        Assert.Equal(Clear, Vault(certified, inDatabase).Decrypt(old));
        Assert.ThrowsAny<CryptographicException>(() => Vault(Options(), inDatabase).Decrypt(secret));

        // A node without the certificate adds an unencrypted key, which is the newest.
        Ring(Options(), inDatabase).AddKey();
        Assert.Equal(KeyIdOf(secret), KeyIdOf(Vault(certified, inDatabase).Encrypt(Clear)));
        Assert.Equal(3, inDatabase ? CountKeys() : KeyFiles().Length);
    }

    [Fact]
    public void Unreadable_and_corrupt_keys_do_not_affect_the_others()
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "certificates"), "trial");
        var right = Options(authority.Issue("right"));
        var secret = Vault(right).Encrypt(Clear);
        Ring(Options(authority.Issue("wrong"))).AddKey();
        File.WriteAllText(Path.Combine(_folder.Path, KeyRing.FolderName, "key-cut-off.xml"), "<key id=");

        Assert.Equal(Clear, Vault(right).Decrypt(secret));
        Assert.Equal(KeyIdOf(secret), KeyIdOf(Vault(right).Encrypt(Clear)));
        Assert.Equal(2, Ring(right).Read().Unreadable.Count);
        Assert.Equal(3, KeyFiles().Length);
    }

    [Fact]
    public void Expired_certificate_still_encrypts_and_decrypts_the_keys()
    {
        var path = Path.Combine(_folder.Path, "ended.pfx");
        using (var rsa = RSA.Create(2048))
        {
            var request = new CertificateRequest("CN=ended", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
            using var ended = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(-1));
            File.WriteAllBytes(path, ended.Export(X509ContentType.Pkcs12, "trial"));
        }

        Assert.Equal(Clear, Vault(Options(path)).Decrypt(Vault(Options(path)).Encrypt(Clear)));
        Assert.Contains("encryptedSecret", File.ReadAllText(Assert.Single(KeyFiles())), StringComparison.Ordinal);
    }

    [Fact]
    public void After_rotation_the_new_key_encrypts_the_old_key_decrypts_and_reencryption_uses_the_new_key()
    {
        var options = Options();
        var old = Vault(options).Encrypt(Clear);
        using (var services = Ring(options).Services(NullLoggerFactory.Instance))
        {
            // The most recently activated key is used for encryption.
            var now = DateTimeOffset.UtcNow;
            services.GetRequiredService<IKeyManager>().CreateNewKey(now, now.AddDays(90));
        }

        Assert.Equal(2, KeyFiles().Length);
        var vault = Vault(options);
        var moved = vault.Reencrypt(old);
        Assert.Equal(Clear, vault.Decrypt(old));
        Assert.Equal(Clear, vault.Decrypt(moved));
        Assert.NotEqual(KeyIdOf(old), KeyIdOf(moved));
    }

    [Fact]
    public async Task Nodes_that_start_together_on_an_empty_database_share_one_key()
    {
        var vaults = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() =>
        {
            var vault = new SecretVault(() => InDatabase().Load(NullLoggerFactory.Instance), TimeProvider.System);
            return (Vault: vault, Secret: vault.Encrypt(Clear));
        })));
        Assert.All(vaults, mine => Assert.All(vaults, other => Assert.Equal(Clear, mine.Vault.Decrypt(other.Secret))));
        Assert.Equal(1, CountKeys());
    }

    [Fact]
    public void Cluster_that_starts_after_its_last_key_expired_shares_one_new_key()
    {
        var vault = new SecretVault(() => InDatabase().Load(NullLoggerFactory.Instance), TimeProvider.System);
        var secret = vault.Encrypt(Clear);
        using (var connection = _folder.OpenDatabase().Connect())
        {
            var year = DateTimeOffset.UtcNow.Year;
            connection.Execute(
                $"UPDATE {DatabaseKeyRepository.Name} SET xml = replace(replace(xml, 'Date>{year}', 'Date>{year - 4}'), 'Date>{year + 1}', 'Date>{year - 3}')");
        }

        vault = new SecretVault(() => InDatabase().Load(NullLoggerFactory.Instance), TimeProvider.System);
        Assert.Equal(Clear, vault.Decrypt(secret));
        Assert.NotEqual(KeyIdOf(secret), KeyIdOf(vault.Encrypt(Clear)));
        Assert.Equal(2, CountKeys());
    }

    [Theory]
    [InlineData("Secrets:CertificatePath", "/does/not/exist.pfx")]
    [InlineData("Secrets:Previous:0:CertificatePath", "/does/not/exist.pfx")]
    [InlineData("Remoting:Tls:AuthorityPath", "/does/not/exist.pem")]
    public void Unreadable_certificate_is_reported_without_its_password(string key, string value)
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "certificates"), "hunter2");
        var node = authority.Issue("node");
        var faults = Faults(
            ("Secrets:CertificatePath", node), ("Secrets:Password", "hunter2"), ("Remoting:Tls:CertificatePath", node), ("Remoting:Tls:Password", "hunter2"),
            ("Remoting:Tls:AuthorityPath", authority.CertificatePath), (key, value));
        Assert.StartsWith($"Webhook:{key} cannot be read", Assert.Single(faults), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", faults[0], StringComparison.Ordinal);
    }

    private static IReadOnlyList<string> Faults(params (string Key, string Value)[] settings) => OptionsFaults.Of(settings);

    private static string KeyIdOf(Secret secret) => secret.Value[..24];

    private string[] KeyFiles() => Directory.GetFiles(Path.Combine(_folder.Path, KeyRing.FolderName));

    private SecretVault Vault(SecretsOptions options, bool inDatabase = false) =>
        new(() => Ring(options, inDatabase).Load(NullLoggerFactory.Instance), TimeProvider.System);

    private string[] WarningsOfAStart(SecretsOptions options)
    {
        var log = new LogLines();
        using var logs = LoggerFactory.Create(logging => logging.AddProvider(log).AddFilter((category, _) => category == typeof(KeyRingInitializer).FullName));
        Assert.True(new KeyRingInitializer(Ring(options), Vault(options), logs).StartAsync(CancellationToken.None).IsCompletedSuccessfully);
        return [.. log];
    }

    private KeyRing Ring(SecretsOptions options, bool inDatabase = false) => new(options, inDatabase ? null : _folder.Path, _folder.OpenDatabase());

    private static SecretsOptions Options(string? certificate = null, params string[] previous) => new()
    {
        CertificatePath = certificate,
        Password = "trial",
        Previous = [.. previous.Select(p => new CertificateOptions { CertificatePath = p, Password = "trial" })],
    };

    private KeyRing InDatabase() => new(Options(), null, _folder.OpenDatabase());

    private int CountKeys()
    {
        using var connection = _folder.OpenDatabase().Connect();
        return connection.Execute<int>($"SELECT COUNT(*) FROM {DatabaseKeyRepository.Name}");
    }
}
