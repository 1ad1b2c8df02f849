using System.Security.Cryptography;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Creates the first encryption key at startup, and warns if keys are stored unencrypted.</summary>
internal sealed class KeyRingStart(KeyRing keys, SecretVault vault, ILoggerFactory logs) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var log = logs.CreateLogger<KeyRingStart>();
        var location = keys.Folder ?? $"the table {DatabaseKeyRepository.Name}, beside what they seal";
        if (!keys.IsProtected)
        {
            log.LogWarning(
                "The keys that seal header values and signing secrets lie in clear in {Place}: whoever can read both reads the "
                    + "secrets. Set Webhook:Secrets:CertificatePath",
                location);
        }

        try
        {
            vault.Seal(new Secret("first use"));
            if (keys.IsProtected && keys.HasUnencryptedKeys(logs))
            {
                log.LogWarning(
                    "Keys from before Webhook:Secrets:CertificatePath was set still lie in clear in {Place}: whoever can read "
                        + "both reads the secrets that they seal. Let nobody else read them",
                    location);
            }
        }
        catch (Exception e) when (e is CryptographicException or IOException || Database.IsFault(e))
        {
            log.LogError(
                e, "The key ring cannot be read: secrets cannot be set, and subscriptions that have some fail until it can");
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
