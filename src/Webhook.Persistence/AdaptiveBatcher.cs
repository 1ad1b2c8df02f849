namespace Webhook.Persistence;

/// <summary>
/// Processes items in batches. A lone item is processed immediately, and items that arrive in the meantime form the next batch.
/// After a large batch, the next batch waits briefly to fill up, because a batch's fixed overhead costs as much as many items.
/// </summary>
/// <param name="process">Processes a batch. Must not throw.</param>
/// <param name="batchSize">The maximum number of items in a batch.</param>
/// <param name="busyThreshold">A batch of at least this size delays the next batch.</param>
/// <param name="delay">How long the next batch is delayed.</param>
/// <param name="clock">Measures the delay.</param>
/// <param name="concurrency">The maximum number of concurrent batches.</param>
/// <param name="capacity">The maximum number of pending items.</param>
public sealed class AdaptiveBatcher<T>(
    Func<IReadOnlyList<T>, Task> process, int batchSize, int busyThreshold, TimeSpan delay, TimeProvider clock,
    int concurrency = 1, int capacity = int.MaxValue)
{
    private readonly Lock _lock = new();
    private readonly Queue<T> _pending = new();
    private int _workers;

    /// <summary>Adds all <paramref name="items"/>, or none if they would exceed the capacity.</summary>
    public bool TryAdd(params ReadOnlySpan<T> items)
    {
        lock (_lock)
        {
            if (items.Length > capacity - _pending.Count)
            {
                return false;
            }

            foreach (var item in items)
            {
                _pending.Enqueue(item);
            }

            if (_workers == concurrency)
            {
                return true;
            }

            _workers++;
        }

        _ = RunAsync();
        return true;
    }

    private async Task RunAsync()
    {
        while (Take() is { Count: > 0 } batch)
        {
            await process(batch);
            if (batch.Count >= busyThreshold)
            {
                await Task.Delay(delay, clock);
            }
        }
    }

    private List<T> Take()
    {
        lock (_lock)
        {
            var batch = new List<T>(Math.Min(batchSize, _pending.Count));
            while (batch.Count < batchSize && _pending.TryDequeue(out var item))
            {
                batch.Add(item);
            }

            _workers -= batch.Count == 0 ? 1 : 0;
            return batch;
        }
    }
}
