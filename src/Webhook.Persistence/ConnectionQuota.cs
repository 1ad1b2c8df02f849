namespace Webhook.Persistence;

/// <summary>Limits the connections that one kind of work can hold, so that journal writes always find a connection.</summary>
internal sealed class ConnectionQuota(int connections) : SemaphoreSlim(connections)
{
    /// <summary>Waits for a free slot. Dispose the result to release the slot.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async Task<IDisposable> TakeAsync(CancellationToken cancellationToken = default)
    {
        await WaitAsync(cancellationToken);
        return new Lease(this);
    }

    private sealed class Lease(ConnectionQuota quota) : IDisposable
    {
        public void Dispose() => quota.Release();
    }
}
