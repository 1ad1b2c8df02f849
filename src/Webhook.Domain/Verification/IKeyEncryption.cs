namespace Webhook.Domain.Verification;

/// <summary>Encrypts the keys that were created without a secrets certificate.</summary>
public interface IKeyEncryption
{
    /// <summary>Replaces each key atomically. Throws if a node is running, or if the certificate is missing or wrong.</summary>
    Task<KeyEncryptionResult> RunAsync(CancellationToken cancellation);
}

/// <summary>The outcome of <c>database encrypt-keys</c>.</summary>
/// <param name="Encrypted">How many keys this run encrypted.</param>
/// <param name="Unreadable">The keys that were skipped, because they are corrupt or need another certificate.</param>
public sealed record KeyEncryptionResult(int Encrypted, IReadOnlyList<string> Unreadable);
