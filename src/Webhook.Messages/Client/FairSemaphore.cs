namespace Webhook.Messages;

/// <summary>
/// Limits the number of events in flight. Free slots go to subscriptions in round-robin order, so a burst for one subscription
/// does not block the others.
/// </summary>
/// <param name="limit">The maximum number of events in flight.</param>
internal sealed class FairSemaphore(int limit)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Queue<TaskCompletionSource>> _waiting = new(StringComparer.Ordinal);

    /// <summary>The subscriptions that are waiting for a slot, in round-robin order.</summary>
    private readonly Queue<string> _rotation = new();
    private int _free = limit;

    /// <summary>Waits for a slot for one event of the subscription.</summary>
    public Task WaitAsync(string subscriptionId, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        TaskCompletionSource waiter;
        lock (_lock)
        {
            if (_free > 0)
            {
                _free--;
                return Task.CompletedTask;
            }

            waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (!_waiting.TryGetValue(subscriptionId, out var queue))
            {
                _waiting[subscriptionId] = queue = new Queue<TaskCompletionSource>();
                _rotation.Enqueue(subscriptionId);
            }

            queue.Enqueue(waiter);
        }

        return WaitForTurnAsync(waiter, cancellation);
    }

    /// <summary>Whether any other subscription is waiting for a slot.</summary>
    public bool HasOtherWaiters(string subscriptionId)
    {
        lock (_lock)
        {
            return _rotation.Any(waiting => waiting != subscriptionId);
        }
    }

    /// <summary>Releases a slot to the next waiter.</summary>
    public void Release()
    {
        lock (_lock)
        {
            while (_rotation.TryDequeue(out var subscriptionId))
            {
                var queue = _waiting[subscriptionId];
                var next = queue.Dequeue();
                if (queue.Count > 0)
                {
                    _rotation.Enqueue(subscriptionId);
                }
                else
                {
                    _waiting.Remove(subscriptionId);
                }

                // TrySetResult returns false if the waiter was cancelled.
                if (next.TrySetResult())
                {
                    return;
                }
            }

            _free++;
        }
    }

    private static async Task WaitForTurnAsync(TaskCompletionSource waiter, CancellationToken cancellation)
    {
        using var registration = cancellation.UnsafeRegister(
            static (source, token) => ((TaskCompletionSource)source!).TrySetCanceled(token), waiter);
        await waiter.Task.ConfigureAwait(false);
    }
}
