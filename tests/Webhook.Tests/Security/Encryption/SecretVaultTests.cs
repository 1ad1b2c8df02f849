using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.DataProtection;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain.Commands;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Tests.Security.Encryption;

public sealed class SecretVaultTests
{
    private static readonly Secret Clear = new("Bearer Zoë ✓");

    [Fact]
    public void Encryption_round_trips_and_is_randomized()
    {
        var vault = Vaults.InMemory();
        var (one, two) = (vault.Encrypt(Clear), vault.Encrypt(Clear));
        Assert.True(one.IsEncrypted);
        Assert.NotEqual(one, two);
        Assert.Equal(Clear, vault.Decrypt(one));
        Assert.True(vault.HaveSameValue(one, two));
        Assert.False(vault.HaveSameValue(one, vault.Encrypt(new Secret("Bearer other"))));
    }

    [Fact]
    public void A_secret_is_encrypted_and_not_merely_encoded()
    {
        var value = PlantedSecrets.Authorization(1);
        Assert.NotNull(PlantedSecrets.FindIn(Convert.ToBase64String(Encoding.UTF8.GetBytes(value))));
        Assert.Null(PlantedSecrets.FindIn(Vaults.InMemory().Encrypt(new Secret(value)).Value));
    }

    [Fact]
    public void Secret_that_a_release_stored_can_be_decrypted()
    {
        var ring = new EphemeralDataProtectionProvider();
        var stored = new Secret(ring.CreateProtector("Webhook.Subscriptions.Secret").Protect(Clear.Value)) { IsEncrypted = true };
        Assert.Equal(Clear, new SecretVault(() => ring, TimeProvider.System).Decrypt(stored));
    }

    [Fact]
    public void Secrets_that_a_release_exported_can_be_imported()
    {
        var ring = new EphemeralDataProtectionProvider();
        var export = ring.CreateProtector("Webhook.Subscriptions.Secret", "Webhook.Subscriptions.Export", "customer-1");
        string[] fields = ["authorization", "secret", "previous_secret", "oauth.client_secret", "client_key", "headers.X-Key"];
        var secrets = fields.ToDictionary(field => field, string? (field) => export.CreateProtector(field).Protect(Clear.Value));

        var imported = new SecretVault(() => ring, TimeProvider.System)
            .ImportAll("customer-1", SettingsChange.None with { EncryptedSecrets = secrets });

        Assert.False(imported.IsRejected);
        Assert.Empty(imported.Value.Undecryptable);
        Assert.Equal(Clear, imported.Value.Change.Authorization.Value);
    }

    [Fact]
    public void Foreign_or_tampered_secret_cannot_be_decrypted_and_equals_nothing()
    {
        var vault = Vaults.InMemory();
        var strange = Vaults.InMemory().Encrypt(Clear);
        Assert.Throws<CryptographicException>(() => vault.Decrypt(strange));
        var mine = vault.Encrypt(Clear);
        var changed = mine with { Value = mine.Value[..^2] + (mine.Value[^2] == 'A' ? "BA" : "AA") };
        Assert.Throws<CryptographicException>(() => vault.Decrypt(changed));
        Assert.Throws<CryptographicException>(() => vault.Decrypt(mine with { Value = "no base64 at all!" }));
        Assert.False(vault.HaveSameValue(strange, strange));
        Assert.Equal(strange, vault.Reencrypt(strange));
    }

    [Fact]
    public void Restored_key_is_found_without_a_restart_and_reloads_are_rate_limited()
    {
        var (lost, present) = (new EphemeralDataProtectionProvider(), new EphemeralDataProtectionProvider());
        var clock = new SteppedClock();
        var readings = 0;
        IDataProtectionProvider ring = present;
        var vault = new SecretVault(
            () =>
            {
                readings++;
                return ring;
            },
            clock);
        var secret = new SecretVault(() => lost, clock).Encrypt(Clear);
        for (var i = 0; i < 100; i++)
        {
            Assert.Throws<CryptographicException>(() => vault.Decrypt(secret));
        }

        Assert.Equal(1, readings);
        ring = lost;
        clock.Seconds += 11;
        Assert.Equal(Clear, vault.Decrypt(secret));
        Assert.Equal(2, readings);
    }

    [Fact]
    public void Secrets_are_validated_before_encryption_and_a_blank_removes_the_secret()
    {
        var vault = Vaults.InMemory();
        var (_, fault) = vault.Encrypt(SettingsChange.None with { Authorization = new Secret("a\r\nb") });
        Assert.Equal("authorization", fault!.Field);
        Assert.Equal("secret", vault.Encrypt(SettingsChange.None with { SigningSecret = new Secret("whsec_short") }).Error!.Field);
        var (change, none) = vault.Encrypt(SettingsChange.None with { Authorization = new Secret(" ") });
        Assert.Null(none);
        Assert.Equal((true, null), (change.Authorization.IsGiven, change.Authorization.Value));
        Assert.False(change.SigningSecret.IsGiven);
    }

    [Fact]
    public void Unreadable_key_ring_rejects_the_change_temporarily()
    {
        var vault = new SecretVault(() => new BrokenRing(), TimeProvider.System);
        var (_, fault) = vault.Encrypt(SettingsChange.None with { Authorization = Clear });
        Assert.Equal(CommandError.Unavailable, fault!.Reason);
    }

    private sealed class SteppedClock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }

    private sealed class BrokenRing : IDataProtectionProvider, IDataProtector
    {
        public IDataProtector CreateProtector(string purpose) => this;

        public byte[] Protect(byte[] plaintext) => throw new CryptographicException("The disk is gone.");

        public byte[] Unprotect(byte[] protectedData) => throw new CryptographicException("The disk is gone.");
    }
}
