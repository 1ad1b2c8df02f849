using System.Collections.Concurrent;
using Webhook.Domain;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Carries state from an actor whose write failed to its next incarnation on this node. An entry stays until a write succeeds.
/// </summary>
/// <param name="maxBackoff">The longest that POSTs are delayed.</param>
public sealed class WriteFailures(TimeSpan maxBackoff)
{
    /// <summary>Keeps the exponential backoff from overflowing.</summary>
    private const int MaxDoublings = 20;

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(2);

    /// <summary>Entries expire, because the subscription may have moved to another node.</summary>
    private static readonly TimeSpan EntryLifetime = TimeSpan.FromHours(1);

    private static readonly TimeSpan CleanupInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, WriteFailure> _bySubscription = new(StringComparer.Ordinal);
    private long _cleanedAt;

    /// <summary>Registers a failed write.</summary>
    /// <param name="id">The subscription.</param>
    /// <param name="state">Its last durable state.</param>
    /// <param name="hasUnrecordedAttempts">Whether the outcome of a POST was lost. The next incarnation then backs off
    /// exponentially; otherwise a read-only database would make every endpoint get its events every few seconds.</param>
    /// <param name="now">The current time.</param>
    public void Add(string id, SubscriptionSnapshot state, bool hasUnrecordedAttempts, DateTimeOffset now)
    {
        RemoveExpired(now);
        _bySubscription.AddOrUpdate(id, _ => Next(null), (_, previous) => Next(previous));

        WriteFailure Next(WriteFailure? previous)
        {
            if (!hasUnrecordedAttempts)
            {
                return new WriteFailure(state, now, previous?.Attempts ?? 0, previous?.Backoff);
            }

            var isConsecutive = previous?.Backoff is { } last && now - last.Until <= maxBackoff;
            var attempts = isConsecutive ? Math.Min(previous!.Attempts + 1, MaxDoublings) : 1;
            var delay = InitialBackoff * Math.Pow(2, attempts - 1);
            return new WriteFailure(state, now, attempts, new Backoff(now, now + (delay < maxBackoff ? delay : maxBackoff)));
        }
    }

    /// <summary>Returns the subscription's write failure, or null if its last write succeeded.</summary>
    /// <param name="id">The subscription.</param>
    /// <param name="recovered">
    /// The journal's highest sequence number. If the journal has caught up with the saved state, that state is discarded.
    /// </param>
    public WriteFailure? Find(string id, long recovered)
    {
        if (!_bySubscription.TryGetValue(id, out var failure)
            || failure.LastKnown is null
            || failure.LastKnown.State.Sequence > recovered)
        {
            return failure;
        }

        var withoutState = failure with { LastKnown = null };
        _bySubscription.TryUpdate(id, withoutState, failure);
        return withoutState;
    }

    public void Remove(string id) => _bySubscription.TryRemove(id, out _);

    private void RemoveExpired(DateTimeOffset now)
    {
        if (Math.Abs(now.UtcTicks - Volatile.Read(ref _cleanedAt)) < CleanupInterval.Ticks)
        {
            return;
        }

        Volatile.Write(ref _cleanedAt, now.UtcTicks);
        foreach (var (id, failure) in _bySubscription)
        {
            if (now - failure.At > EntryLifetime)
            {
                _bySubscription.TryRemove(id, out _);
            }
        }
    }
}

/// <summary>A failed journal write.</summary>
/// <param name="LastKnown">The last durable state, which the database may partly lack after a failover. Null once the database
/// is known to have all of it.</param>
/// <param name="At">When the write failed.</param>
/// <param name="Attempts">How many consecutive failures lost the outcome of a POST.</param>
/// <param name="Backoff">Delays all POSTs; null if no outcome was lost.</param>
public sealed record WriteFailure(SubscriptionSnapshot? LastKnown, DateTimeOffset At, int Attempts, Backoff? Backoff);
