using Webhook.Cli;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain.Verification;

namespace Webhook.Cluster.Hosting;

/// <summary>Implements <c>database encrypt-keys</c>.</summary>
internal sealed class KeyEncryptionCommand(WebhookOptions options, KeyRing keys, MemberTable members, TimeProvider clock)
    : IKeyEncryption
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public async Task<KeyEncryptionResult> RunAsync(CancellationToken cancellation)
    {
        if (!options.Secrets.IsProtected)
        {
            throw new InvalidSettingsException(
                "Webhook:Secrets:CertificatePath is missing. Add the certificate to the settings of every node, and run this "
                    + "command with those settings.");
        }

        await RequireNoRunningNodeAsync(cancellation);
        var stored = await ReadKeysAsync(cancellation);
        if (stored.LockOut is { } problem)
        {
            throw new InvalidSettingsException(problem);
        }

        // The nodes probably have another certificate, and could no longer read the keys that this one encrypts.
        if (stored.Unreadable.Count > 0 && stored.Usable.Where(key => key.Name == "key").All(StoredKeys.IsUnencrypted))
        {
            throw new InvalidSettingsException(
                $"These settings cannot decrypt the keys {string.Join(", ", stored.Unreadable)}, so nothing was changed. Use the "
                    + "nodes' secrets certificate. If those keys are lost for good, start and stop a node with this certificate "
                    + "first.");
        }

        return new KeyEncryptionResult(stored.Usable.Any(StoredKeys.IsUnencrypted) ? keys.EncryptKeys() : 0, stored.Unreadable);
    }

    /// <summary>A crashed node leaves its row too, so only a heartbeat that advances counts.</summary>
    private async Task RequireNoRunningNodeAsync(CancellationToken cancellation)
    {
        var heartbeats = new LiveHeartbeats(clock);
        long? firstReadAt = null;
        while (await members.ReadAsync(SeedNodePolicy.MemberWindow, cancellation) is var rows && rows.Any(row => row.Recent))
        {
            if (heartbeats.Observe(rows) is { Count: > 0 } live)
            {
                throw new InvalidDataException(
                    $"These nodes are using the database: {string.Join(", ", live.Select(row => row.Address))}. Stop all nodes, "
                        + "and run this command again.");
            }

            firstReadAt ??= clock.GetTimestamp();
            if (clock.GetElapsedTime(firstReadAt.Value) > LiveHeartbeats.Validity)
            {
                return;
            }

            await Task.Delay(PollInterval, clock, cancellation);
        }
    }

    /// <summary>Reading through <see cref="KeyRing"/> could add a key that only this certificate decrypts.</summary>
    private async Task<StoredKeys> ReadKeysAsync(CancellationToken cancellation)
    {
        await using var database = Node.OpenReadOnly(options.Persistence);
        await database.OpenAsync(cancellation);
        using var ring = new ReadOnlyKeyRing(options.Secrets, ConnectionStrings.FolderPath(options.Persistence), database);
        return await ring.ReadAsync(cancellation);
    }
}
