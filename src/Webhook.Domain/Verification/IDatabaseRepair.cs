namespace Webhook.Domain.Verification;

/// <summary>Repairs what <see cref="IDatabaseVerifier"/> finds. Each method changes only what it finds damaged itself.</summary>
public interface IDatabaseRepair
{
    /// <summary>Rebuilds corrupt sharding records, and names their owners.</summary>
    Task<IReadOnlyList<string>> RebuildShardingAsync(CancellationToken cancellation);

    /// <summary>Deletes a subscription with all its events. Returns false unless its records are damaged.</summary>
    /// <param name="id">The subscription.</param>
    /// <param name="confirm">Called before anything is deleted; throws to abort.</param>
    /// <param name="cancellation">Cancels the removal.</param>
    Task<bool> RemoveAsync(string id, Action confirm, CancellationToken cancellation);

    /// <summary>Adds an encryption key. Returns false unless the keys are missing or all unreadable.</summary>
    /// <param name="confirm">Called before the key is added; throws to abort.</param>
    bool AddKey(Action confirm);
}
