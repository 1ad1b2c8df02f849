using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection;
using Webhook.Delivery;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Encrypts and decrypts header values and signing secrets with ASP.NET Core Data Protection. Secrets are encrypted as they enter
/// the node and decrypted only when needed, so the journal, snapshots, messages between nodes and logs never contain plaintext.
/// If a key is lost, only the subscriptions that need it fail. Thread-safe.
/// </summary>
/// <param name="load">Loads the current key ring; never cached.</param>
/// <param name="clock">Limits how often the key ring is reloaded.</param>
public sealed class SecretVault(Func<IDataProtectionProvider> load, TimeProvider clock) : ISecretDecryptor
{
    /// <summary>The Data Protection purpose. Must never change, because decryption depends on it.</summary>
    private const string Purpose = "Webhook.Subscriptions.Secret";

    /// <summary>Follows <see cref="Purpose"/> for the secrets in exports. Must never change either.</summary>
    private const string ExportPurpose = "Webhook.Subscriptions.Export";

    /// <summary>
    /// The minimum time between key ring reloads. Without it, every delivery with an undecryptable secret would cause a reload.
    /// </summary>
    private static readonly TimeSpan MinReloadInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private IDataProtector? _protector;
    private long _readAt;

    /// <summary>Encrypts <paramref name="secret"/>. An already encrypted secret is returned unchanged.</summary>
    /// <exception cref="CryptographicException">The key ring cannot be read.</exception>
    public Secret Encrypt(Secret secret) =>
        secret.IsEncrypted ? secret : new Secret(Protector().Protect(secret.Value)) { IsEncrypted = true };

    /// <summary>Decrypts <paramref name="secret"/>. A plaintext secret is returned unchanged.</summary>
    /// <exception cref="CryptographicException">
    /// The encryption key is unavailable, or the ciphertext was tampered with.
    /// </exception>
    public Secret Decrypt(Secret secret) => secret.IsEncrypted ? Unprotect(secret.Value, static stored => stored) : secret;

    /// <summary>
    /// Encrypts a secret for an export. The ciphertext is valid only for this subscription and field, so editing an export cannot
    /// give one customer's secret to another, or send a signing secret as a header.
    /// </summary>
    /// <exception cref="CryptographicException">The secret cannot be decrypted, or the key ring cannot be read.</exception>
    public string Export(Secret secret, string subscription, string field)
    {
        var plaintext = Decrypt(secret).Value;
        return ForExport(Protector(), subscription, field).Protect(plaintext);
    }

    /// <summary>Decrypts the result of <see cref="Export"/>.</summary>
    /// <exception cref="CryptographicException">
    /// The encryption key is unavailable, or the text is damaged or belongs to another subscription or field.
    /// </exception>
    public Secret Import(string exported, string subscription, string field) =>
        Unprotect(exported, stored => ForExport(stored, subscription, field));

    /// <summary>
    /// Re-encrypts <paramref name="secret"/> with the newest key, which changes its ciphertext. Returns the secret unchanged if
    /// it cannot be decrypted or the key ring cannot be read.
    /// </summary>
    public Secret Reencrypt(Secret secret)
    {
        try
        {
            return Encrypt(Decrypt(secret));
        }
        catch (CryptographicException)
        {
            return secret;
        }
    }

    /// <summary>
    /// Compares the plaintext of two secrets. An undecryptable secret equals nothing, so setting its value again repairs it.
    /// </summary>
    /// <remarks>
    /// Storing a hash next to the ciphertext would avoid the decryption, but would report an undecryptable secret as unchanged
    /// and let anyone with the database test guesses. A keyed hash would add a key that can never be rotated.
    /// </remarks>
    public bool HaveSameValue(Secret one, Secret other)
    {
        try
        {
            return Decrypt(one).Value == Decrypt(other).Value;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static IDataProtector ForExport(IDataProtector stored, string subscription, string field) =>
        stored.CreateProtector(ExportPurpose, subscription, field);

    private Secret Unprotect(string ciphertext, Func<IDataProtector, IDataProtector> select)
    {
        var protector = Protector();
        try
        {
            return new Secret(select(protector).Unprotect(ciphertext));
        }
        catch (CryptographicException) when (Reload(protector) is not null)
        {
            // Since the key ring was loaded, another node may have created the key, or an operator may have restored it.
            return new Secret(select(Protector()).Unprotect(ciphertext));
        }
    }

    private IDataProtector Protector()
    {
        lock (_gate)
        {
            return _protector ?? Read();
        }
    }

    /// <summary>
    /// Returns a protector with a newer key ring than <paramref name="failed"/>, or null if it is too soon to reload.
    /// </summary>
    private IDataProtector? Reload(IDataProtector failed)
    {
        lock (_gate)
        {
            return _protector != failed ? _protector
                : clock.GetElapsedTime(_readAt) < MinReloadInterval ? null
                : Read();
        }
    }

    private IDataProtector Read()
    {
        _protector = load().CreateProtector(Purpose);
        _readAt = clock.GetTimestamp();
        return _protector;
    }
}
