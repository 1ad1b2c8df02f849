using System.Security.Cryptography;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Creates and checks the fingerprints in an export's rows.</summary>
/// <remarks>Secrets are hashed as plaintext, because each snapshot encrypts them again.</remarks>
internal sealed class ExportFingerprints(SecretVault vault, HashKeys keys)
{
    /// <summary>Returns null if no key can be stored. The export must still work, because a restore may need it.</summary>
    public async Task<HashKey?> GetKeyAsync(CancellationToken cancellation)
    {
        try
        {
            return await keys.GetOrCreateAsync(cancellation);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return null;
        }
    }

    /// <summary>Without a key, the fingerprint of a subscription with secrets never matches.</summary>
    public ExportFingerprint Create(ExportedSubscription row, SubscriptionSettings settings, HashKey? key)
    {
        var secrets = ReadSecrets(settings);
        var hash = key is null || secrets.Count == 0
            ? ExportFingerprint.NoHash
            : ExportFingerprint.HashSecrets(key.Bytes, row.Id, secrets);
        return new ExportFingerprint(ExportFingerprint.HashFields(row.ToFields()), hash);
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> MatchesAsync(
        ExportFingerprint fingerprint, ExportedSubscription row, SubscriptionSettings settings, CancellationToken cancellation)
    {
        if (fingerprint.Fields != ExportFingerprint.HashFields(row.ToFields()))
        {
            return false;
        }

        // The fields say which secrets are set.
        var secrets = ReadSecrets(settings);
        return secrets.Count == 0
            || (await keys.ReadAsync(cancellation))
                .Exists(key => fingerprint.Secrets == ExportFingerprint.HashSecrets(key.Bytes, row.Id, secrets));
    }

    /// <summary>The previous signing secret is left out, because it expires without anyone changing it.</summary>
    private List<string> ReadSecrets(SubscriptionSettings settings)
    {
        var values = new List<string>();
        (settings with { PreviousSecret = null }).SelectSecrets(secret =>
        {
            values.Add(DecryptOrEmpty(secret));
            return secret;
        });
        return values;
    }

    private string DecryptOrEmpty(Secret secret)
    {
        try
        {
            return vault.Decrypt(secret).Value;
        }
        catch (CryptographicException)
        {
            return "";
        }
    }
}
