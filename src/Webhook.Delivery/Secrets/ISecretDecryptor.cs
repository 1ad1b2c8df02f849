using System.Security.Cryptography;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Decrypts a subscription's secrets just before they are sent.</summary>
public interface ISecretDecryptor
{
    /// <summary>The plaintext of <paramref name="secret"/>. An unencrypted secret is returned unchanged.</summary>
    /// <exception cref="CryptographicException">Its key is unavailable, or the secret was tampered with.</exception>
    Secret Decrypt(Secret secret);
}

internal static class SecretDecryptorExtensions
{
    /// <summary>
    /// Decrypts the secrets that a POST needs at <paramref name="now"/>. During a rotation, a previous signing secret that cannot
    /// be decrypted is omitted. The OAuth client secret and the private key stay encrypted, since they are not sent.
    /// </summary>
    /// <exception cref="CryptographicException">Any other secret cannot be decrypted.</exception>
    public static SubscriptionSettings Decrypt(this ISecretDecryptor decryptor, SubscriptionSettings settings, DateTimeOffset now)
    {
        if (settings is not { OAuth: null, Tls: null })
        {
            return decryptor.Decrypt(settings with { OAuth = null, Tls = null }, now) with
            {
                OAuth = settings.OAuth,
                Tls = settings.Tls,
            };
        }

        if (settings is { Authorization: null, SigningSecret: null, Headers: null })
        {
            return settings;
        }

        Secret? previous = null;
        try
        {
            previous = settings.OverlapAt(now) is null ? null : decryptor.Decrypt(settings.PreviousSecret!);
        }
        catch (CryptographicException)
        {
            // Sign with the current secret only.
        }

        return (settings with { PreviousSecret = previous }).SelectSecrets(decryptor.Decrypt);
    }
}
