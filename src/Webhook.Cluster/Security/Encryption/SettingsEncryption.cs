using System.Security.Cryptography;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Encrypts the secrets in a settings change before it is sent to the subscription's actor. The domain rules see only ciphertext.
/// </summary>
public static class SettingsEncryption
{
    /// <summary>Validates and encrypts the secrets in <paramref name="change"/>. Blank secrets become null.</summary>
    /// <returns>The encrypted change, or the validation error.</returns>
    public static (SettingsChange Change, CommandRejected? Error) Encrypt(this SecretVault vault, SettingsChange change)
    {
        try
        {
            return SettingsRules.CheckSecrets(change) is { } error
                ? (change, error)
                : (change.SelectSecrets((value, _) => IsBlank(value) ? null : vault.Encrypt(value)), null);
        }
        catch (CryptographicException)
        {
            return (
                change,
                new CommandRejected(CommandError.Unavailable, null, "Secret encryption is unavailable. Retry shortly.")
                {
                    ErrorKind = ErrorKind.UnreadableKeyRing,
                });
        }

        static bool IsBlank(Secret secret) => string.IsNullOrWhiteSpace(secret.Value);
    }

    /// <summary>
    /// Keeps the existing ciphertext of each secret whose value is unchanged. Encryption is randomized and the domain rules
    /// compare ciphertexts, so repeating a <c>PUT</c> would otherwise count as a change.
    /// </summary>
    public static SettingsChange ReuseCiphertexts(this SecretVault vault, SettingsChange change, SubscriptionSettings? current) =>
        change.SelectSecrets(
            (given, replaced) => replaced is not null && vault.HaveSameValue(given, replaced) ? replaced : given, current);
}
