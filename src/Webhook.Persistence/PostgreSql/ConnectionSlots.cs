namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// A semaphore with one slot per pooled connection. Slots for which the server has no connection are closed temporarily.
/// </summary>
/// <remarks>
/// PostgreSQL counts logins in progress, so it can refuse more concurrent logins than its limit requires. Slots therefore reopen
/// soon, and one at a time.
/// </remarks>
public sealed class ConnectionSlots(int count) : SemaphoreSlim(count)
{
    private static readonly TimeSpan ReopenInterval = TimeSpan.FromSeconds(1);

    private int _open = count;
    private int _closed;

    /// <summary>Closes the caller's slot temporarily, unless it is the last open slot.</summary>
    public bool TryClose()
    {
        if (Interlocked.Decrement(ref _open) == 0)
        {
            Interlocked.Increment(ref _open);
            return false;
        }

        if (Interlocked.Increment(ref _closed) == 1)
        {
            _ = ReopenAsync();
        }

        return true;
    }

    private async Task ReopenAsync()
    {
        do
        {
            await Task.Delay(ReopenInterval);
            Interlocked.Increment(ref _open);
            Release();
        }
        while (Interlocked.Decrement(ref _closed) > 0);
    }
}
