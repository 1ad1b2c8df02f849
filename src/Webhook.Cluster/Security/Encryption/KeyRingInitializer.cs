using System.Security.Cryptography;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Creates the first encryption key at startup, and warns if keys are stored unencrypted.</summary>
internal sealed class KeyRingInitializer(KeyRing keys, SecretVault vault, ILoggerFactory logs) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var log = logs.CreateLogger<KeyRingInitializer>();
        var location = keys.Folder ?? $"the table {DatabaseKeyRepository.Name}, in the same database as the secrets";
        if (!keys.IsProtected)
        {
            log.LogWarning(
                "Encryption keys are stored unencrypted in {Place}. Anyone who can read the keys and the database can decrypt "
                    + "header values and signing secrets. Set Webhook:Secrets:CertificatePath",
                location);
        }

        try
        {
            vault.Encrypt(new Secret("first use"));
            if (keys.IsProtected && keys.Read().Usable.Any(StoredKeys.IsUnencrypted))
            {
                log.LogWarning(
                    "Encryption keys created before Webhook:Secrets:CertificatePath was set are still unencrypted in {Place}. "
                        + "Anyone who can read them and the database can decrypt the secrets that they protect. Restrict access",
                    location);
            }
        }
        catch (Exception e) when (e is CryptographicException or IOException || Database.IsFault(e))
        {
            log.LogError(e, "Failed to read the encryption keys. The node will not be ready until they are readable");
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
