using System.Security.Cryptography;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Security.Encryption;

/// <summary>Creates the first encryption key at startup, and warns if keys are stored unencrypted.</summary>
internal sealed class KeyRingInitializer(KeyRing keys, SecretVault vault, ILoggerFactory logs) : IHostedService
{
    private static readonly TimeSpan CopyPollInterval = TimeSpan.FromSeconds(1);

    public async Task StartAsync(CancellationToken cancellationToken)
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
                        + "Stop all nodes, and run \"webhook database encrypt-keys\"",
                    location);
            }
        }
        catch (CryptographicException e) when (e.InnerException is UnfinishedCopyException copy)
        {
            // Nothing else may start yet: even a node outside the cluster serves requests that use the tables.
            log.LogWarning("{Reason} This node will start when the copy is complete", copy.Message);
            while (!CanReadKeys())
            {
                await Task.Delay(CopyPollInterval, cancellationToken);
            }
        }
        catch (Exception e) when (e is CryptographicException or IOException || Database.IsFault(e))
        {
            log.LogError(e, "Failed to read the encryption keys. The node will not be ready until they are readable");
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private bool CanReadKeys()
    {
        try
        {
            keys.Read();
            return true;
        }
        catch (Exception e) when (e is IOException || Database.IsFault(e))
        {
            return false;
        }
    }
}
