using System.Security.Cryptography;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>
/// Encrypts the header values and signing secrets of changed settings before they go to the subscription's actor.
/// </summary>
public static class SettingsEncryption
{
    /// <summary>Checks what <paramref name="change"/> holds in clear and seals it; blank becomes null.</summary>
    /// <returns>The change to hand on, or the fault.</returns>
    public static (SettingsChange Change, CommandRejected? Fault) Seal(this SecretVault vault, SettingsChange change)
    {
        try
        {
            return SettingsRules.CheckSecrets(change) is { } fault
                ? (change, fault)
                : (change.SelectSecrets((given, _) => string.IsNullOrWhiteSpace(given.Value) ? null : vault.Seal(given)), null);
        }
        catch (CryptographicException)
        {
            return (
                change,
                new CommandRejected(CommandFault.Unavailable, null, "Secrets cannot be encrypted just now; try again.")
                {
                    ErrorKind = ErrorKind.UnreadableKeyRing,
                });
        }
    }

    /// <summary>
    /// Puts the sealed form that is there already in the place of a new one that says the same: each sealing of a text gives
    /// another form, and the core compares forms.
    /// </summary>
    public static SettingsChange Unify(this SecretVault vault, SettingsChange change, SubscriptionSettings? current) =>
        change.SelectSecrets(
            (given, replaced) => replaced is not null && vault.AreSame(given, replaced) ? replaced : given, current);
}
