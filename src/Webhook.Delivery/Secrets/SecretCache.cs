using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Keeps one subscription's decrypted secrets between its POSTs. The actor owns the cache, and the poster fills it. Thread-safe.
/// </summary>
public sealed class SecretCache
{
    private readonly Lock _gate = new();
    private volatile Entry? _entry;
    private bool _isClosed;

    /// <summary>Drops the secrets for good. A POST that is still in flight cannot store them again.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Clear();
        }
    }

    internal DecryptedSettings? Find(SubscriptionSettings stored, DateTimeOffset now) =>
        _entry is { } entry && entry.Settings.IsCurrent(stored, now) ? entry.Settings : null;

    /// <summary>Keeps <paramref name="settings"/> if their present size fits into <paramref name="budget"/>.</summary>
    internal void Store(DecryptedSettings settings, SecretCacheBudget budget)
    {
        lock (_gate)
        {
            var bytes = settings.Bytes;
            if (_isClosed || (_entry?.Settings == settings && _entry.Bytes == bytes))
            {
                return;
            }

            Clear();
            if (budget.TryReserve(bytes))
            {
                _entry = new Entry(settings, bytes, budget);
            }
        }
    }

    private void Clear()
    {
        _entry?.Budget.Release(_entry.Bytes);
        _entry = null;
    }

    private sealed record Entry(DecryptedSettings Settings, int Bytes, SecretCacheBudget Budget);
}

/// <summary>Bounds all of a node's secret caches together. A subscription that finds no room decrypts for each POST.</summary>
internal sealed class SecretCacheBudget(long limit)
{
    private long _bytes;

    public static long DefaultLimit => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32;

    public long Bytes => Interlocked.Read(ref _bytes);

    public bool TryReserve(int bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= limit)
        {
            return true;
        }

        Release(bytes);
        return false;
    }

    public void Release(int bytes) => Interlocked.Add(ref _bytes, -bytes);
}
