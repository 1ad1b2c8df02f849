using System.Collections.Concurrent;
using LinqToDB;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Checks whether a subscription was ever created, so that events for unknown ids start no actor. Sharding remembers each actor
/// that it starts, which costs two writes, so a sender with wrong ids could otherwise fill the database.
/// </summary>
/// <remarks>
/// Lookups are batched and use the journal, which always keeps a subscription's newest record; the subscription list could be
/// several seconds stale. Only positive results are cached, so no event is rejected as <c>NoSubscription</c> once the creation
/// has been acknowledged.
/// </remarks>
public sealed class SubscriptionDirectory : IDisposable
{
    /// <summary>The maximum number of ids per query.</summary>
    private const int QuerySize = 1_000;

    /// <summary>
    /// After a query with at least this many ids, the next query waits briefly to collect a larger batch. The overhead of one
    /// query equals the cost of dozens of ids.
    /// </summary>
    private const int BusyQuerySize = 50;

    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(4);

    private readonly Func<string[], CancellationToken, Task<HashSet<string>>> _findRecorded;
    private readonly AdaptiveBatcher<PendingId> _batcher;
    private readonly int _maxRemembered;
    private readonly ConcurrentDictionary<string, byte> _known = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<string> _knownByAge = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationToken _stopping;

    /// <summary>Looks subscriptions up in the journal of <paramref name="database"/>.</summary>
    /// <param name="database">The journal's database.</param>
    /// <param name="hasJoined">Whether the node has joined a cluster. Until then its database may be the wrong one, so a missing
    /// subscription is a transient error: senders do not retry <c>NoSubscription</c>.</param>
    public SubscriptionDirectory(Database database, Func<bool>? hasJoined = null)
        : this(async (persistenceIds, cancellation) =>
        {
            var found = await ExistingIds.FindAsync(database, persistenceIds, cancellation);
            return found.Count == persistenceIds.Length || hasJoined?.Invoke() != false
                ? found
                : throw new TimeoutException("This node has not joined a cluster yet. Retry on another node.");
        })
    {
    }

    /// <summary>Creates a directory with a custom journal query.</summary>
    /// <param name="findRecorded">Returns the given persistence ids that have journal records.</param>
    /// <param name="maxWaiting">The maximum number of pending ids.</param>
    /// <param name="maxRemembered">The maximum number of cached ids.</param>
    internal SubscriptionDirectory(
        Func<string[], CancellationToken, Task<HashSet<string>>> findRecorded, int maxWaiting = 10_000,
        int maxRemembered = 100_000)
    {
        _findRecorded = findRecorded;
        _maxRemembered = maxRemembered;
        _stopping = _stop.Token;
        _batcher = new AdaptiveBatcher<PendingId>(
            QueryAsync, QuerySize, BusyQuerySize, BusyDelay, TimeProvider.System, capacity: maxWaiting);
    }

    /// <summary>Whether <paramref name="id"/> is cached as existing. If not, use <see cref="FindAsync"/>.</summary>
    public bool IsKnown(string id) => _known.ContainsKey(id);

    /// <summary>Caches that <paramref name="id"/> exists. Call only after its creation is durable.</summary>
    public void Remember(string id)
    {
        if (!_known.TryAdd(id, 0))
        {
            return;
        }

        _knownByAge.Enqueue(id);
        while (_knownByAge.Count > _maxRemembered && _knownByAge.TryDequeue(out var oldest))
        {
            _known.TryRemove(oldest, out _);
        }
    }

    /// <summary>Whether <paramref name="id"/> was ever created, even if it is now cancelled.</summary>
    public async ValueTask<bool> ExistsAsync(string id, CancellationToken cancellation) =>
        IsKnown(id) || (await FindAsync([id], cancellation)).Contains(id);

    /// <summary>
    /// Returns the <paramref name="ids"/> that were ever created, including cancelled subscriptions. Results always come from a
    /// query that started after this call.
    /// </summary>
    /// <exception cref="TimeoutException">Too many lookups are pending, or the node has not joined a cluster.</exception>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public Task<HashSet<string>> FindAsync(IReadOnlyCollection<string> ids, CancellationToken cancellation = default)
    {
        var lookup = new Lookup(ids.Count, cancellation);
        return _batcher.TryAdd([.. ids.Select(id => new PendingId(id, SubscriptionActor.PersistenceIdOf(id), lookup))])
            ? lookup.Task.WaitAsync(cancellation)
            : throw new TimeoutException("Too many subscription lookups are pending. Retry shortly.");
    }

    /// <summary>Fails all pending lookups with <see cref="OperationCanceledException"/>.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private async Task QueryAsync(IReadOnlyList<PendingId> batch)
    {
        // SQLite's driver blocks its caller.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        batch = [.. batch.Where(q => !q.Lookup.IsCancelled)];
        if (batch.Count == 0)
        {
            return;
        }

        try
        {
            _stopping.ThrowIfCancellationRequested();
            var recorded = await _findRecorded(
                    [.. batch.Select(q => q.PersistenceId).Distinct(StringComparer.Ordinal)], _stopping);
            foreach (var pending in batch)
            {
                var exists = recorded.Contains(pending.PersistenceId);
                if (exists)
                {
                    Remember(pending.Id);
                }

                pending.Lookup.Resolve(pending.Id, exists);
            }
        }
        catch (Exception e)
        {
            foreach (var pending in batch)
            {
                pending.Lookup.TrySetException(e);
            }
        }
    }

    private readonly record struct PendingId(string Id, string PersistenceId, Lookup Lookup);

    /// <summary>
    /// Collects the result of one <see cref="FindAsync"/> call, whose ids may be spread over several database queries.
    /// </summary>
    private sealed class Lookup(int ids, CancellationToken cancellation)
        : TaskCompletionSource<HashSet<string>>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        private readonly HashSet<string> _existing = new(StringComparer.Ordinal);
        private int _unresolved = ids;

        public bool IsCancelled => cancellation.IsCancellationRequested;

        public void Resolve(string id, bool exists)
        {
            if (exists)
            {
                _existing.Add(id);
            }

            if (--_unresolved == 0)
            {
                TrySetResult(_existing);
            }
        }
    }
}
