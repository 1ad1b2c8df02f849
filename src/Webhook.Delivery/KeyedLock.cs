namespace Webhook.Delivery;

/// <summary>An asynchronous lock for each key, granted in order of arrival. An unused key takes no memory.</summary>
internal sealed class KeyedLock<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Entry> _entries = [];

    /// <summary>Waits for the lock. Dispose the result once, to release it.</summary>
    public async ValueTask<IDisposable> AcquireAsync(TKey key, CancellationToken cancellation)
    {
        var entry = Join(key);
        try
        {
            await entry.Semaphore.WaitAsync(cancellation).ConfigureAwait(false);
            return entry;
        }
        catch (OperationCanceledException)
        {
            Leave(key);
            throw;
        }
    }

    private Entry Join(TKey key)
    {
        lock (_entries)
        {
            if (!_entries.TryGetValue(key, out var entry))
            {
                entry = new Entry(this, key);
                _entries.Add(key, entry);
            }

            entry.Users++;
            return entry;
        }
    }

    private void Leave(TKey key)
    {
        lock (_entries)
        {
            if (--_entries[key].Users == 0)
            {
                _entries.Remove(key);
            }
        }
    }

    private sealed class Entry(KeyedLock<TKey> owner, TKey key) : IDisposable
    {
        public SemaphoreSlim Semaphore { get; } = new(1, 1);

        /// <summary>The holder and the waiters.</summary>
        public int Users { get; set; }

        public void Dispose()
        {
            Semaphore.Release();
            owner.Leave(key);
        }
    }
}
