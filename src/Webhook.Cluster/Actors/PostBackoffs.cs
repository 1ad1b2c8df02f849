using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Delays the POSTs of a subscription's next incarnation, if its actor stopped before it could record the outcome of a POST.
/// Without an exponential backoff, a read-only database would make every endpoint get its events every few seconds.
/// </summary>
/// <param name="maxBackoff">The longest that POSTs are delayed.</param>
public sealed class PostBackoffs(TimeSpan maxBackoff)
{
    /// <summary>Keeps the exponential backoff from overflowing.</summary>
    private const int MaxDoublings = 20;

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (int Failures, Backoff Wait)> _backoffs = new(StringComparer.Ordinal);
    private DateTimeOffset _trimmedAt;

    public void Add(string id, DateTimeOffset now)
    {
        lock (_lock)
        {
            Trim(now);
            var failures = Find(id, now) is null ? 1 : Math.Min(_backoffs[id].Failures + 1, MaxDoublings);
            var delay = InitialBackoff * Math.Pow(2, failures - 1);
            _backoffs[id] = (failures, new Backoff(now, now + (delay < maxBackoff ? delay : maxBackoff)));
        }
    }

    public Backoff? Find(string id, DateTimeOffset now)
    {
        lock (_lock)
        {
            return _backoffs.TryGetValue(id, out var backoff) && !HasExpired(backoff.Wait, now) ? backoff.Wait : null;
        }
    }

    public void Remove(string id)
    {
        lock (_lock)
        {
            _backoffs.Remove(id);
        }
    }

    /// <summary>Removes the backoffs that no successful write has ended, as when a subscription moved to another node.</summary>
    private void Trim(DateTimeOffset now)
    {
        if (now - _trimmedAt < maxBackoff)
        {
            return;
        }

        _trimmedAt = now;
        foreach (var (id, _) in _backoffs.Where(entry => HasExpired(entry.Value.Wait, now)).ToList())
        {
            _backoffs.Remove(id);
        }
    }

    private bool HasExpired(Backoff wait, DateTimeOffset now) => now - wait.Until > maxBackoff;
}
