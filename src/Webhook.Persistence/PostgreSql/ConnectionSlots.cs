namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// A semaphore with one slot per pooled connection. Slots for which the server has no connection are closed temporarily.
/// </summary>
/// <remarks>
/// PostgreSQL counts logins in progress, so it can refuse more concurrent logins than its limit requires. Slots therefore reopen
/// soon, and one at a time. The caller that gets a reopened slot is often refused, so it keeps its place with a ticket. At the
/// end of the queue, it could be refused again on every round until it timed out.
/// </remarks>
public sealed class ConnectionSlots(int count)
{
    private static readonly TimeSpan ReopenInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>Ordered by ticket. Cancelled waits stay until <see cref="Release"/> skips them.</summary>
    private readonly PriorityQueue<TaskCompletionSource, long> _waiting = new();

    private long _lastTicket;
    private int _free = count;
    private int _open = count;
    private int _closed;

    public long TakeTicket() => Interlocked.Increment(ref _lastTicket);

    /// <summary>Waits for a slot. The oldest ticket is served first.</summary>
    public async Task WaitAsync(long ticket, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        TaskCompletionSource turn;
        lock (_lock)
        {
            if (_free > 0)
            {
                _free--;
                return;
            }

            turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(turn, ticket);
        }

        await using (cancellationToken.Register(() => turn.TrySetCanceled(cancellationToken)))
        {
            await turn.Task;
        }
    }

    public void Release()
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out var turn, out _))
            {
                if (turn.TrySetResult())
                {
                    return;
                }
            }

            _free++;
        }
    }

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
