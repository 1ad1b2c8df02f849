using System.Collections.Concurrent;
using LinqToDB;
using Webhook.Cluster.Actors;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Subscriptions;

/// <summary>
/// Tells whether a subscription was ever created, so that events for unknown ones wake no actor and write nothing. The answer
/// comes from the journal, which keeps at least one record of each subscription for ever.
/// </summary>
/// <remarks>
/// "Yes" stays true and is remembered. "No" is never remembered: once the creation of a subscription is answered, no event for it
/// is rejected.
/// </remarks>
public sealed class SubscriptionDirectory : IDisposable
{
    /// <summary>The most ids in one query.</summary>
    private const int QuerySize = 1_000;

    /// <summary>From this size on, the next query waits for more ids: it costs as much as dozens of them.</summary>
    private const int BusyQuerySize = 50;

    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(4);

    private readonly Func<string[], CancellationToken, Task<HashSet<string>>> _findRecorded;
    private readonly AdaptiveBatcher<Question> _questions;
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
            var found = await ExistingIds.OfAsync(database, persistenceIds, cancellation);
            return found.Count == persistenceIds.Length || hasJoined?.Invoke() != false
                ? found
                : throw new TimeoutException("This node has not joined a cluster yet; retry on another node.");
        })
    {
    }

    /// <param name="findRecorded">Returns those of some persistence ids that have a record.</param>
    /// <param name="maxWaiting">How many ids may wait for a query.</param>
    /// <param name="maxRemembered">How many subscriptions are remembered to exist.</param>
    internal SubscriptionDirectory(
        Func<string[], CancellationToken, Task<HashSet<string>>> findRecorded, int maxWaiting = 10_000,
        int maxRemembered = 100_000)
    {
        _findRecorded = findRecorded;
        _maxRemembered = maxRemembered;
        _stopping = _stop.Token;
        _questions = new AdaptiveBatcher<Question>(
            AnswerAsync, QuerySize, BusyQuerySize, BusyDelay, TimeProvider.System, capacity: maxWaiting);
    }

    /// <summary>Whether <paramref name="id"/> is remembered to exist. If not, <see cref="FindAsync"/> tells.</summary>
    public bool IsKnown(string id) => _known.ContainsKey(id);

    /// <summary>Remembers that <paramref name="id"/> exists: its creation is durable.</summary>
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

    /// <summary>Whether <paramref name="id"/> was ever created, cancelled or not.</summary>
    /// <inheritdoc cref="FindAsync"/>
    public async ValueTask<bool> ExistsAsync(string id, CancellationToken cancellation) =>
        IsKnown(id) || (await FindAsync([id], cancellation)).Contains(id);

    /// <summary>
    /// Those of <paramref name="ids"/> that were ever created, cancelled or not. The database is asked after this call, never
    /// before it.
    /// </summary>
    /// <exception cref="TimeoutException">Too many ids wait for the database, or the node has not joined a cluster.</exception>
    /// <exception cref="System.Data.Common.DbException">The database did not answer.</exception>
    public Task<HashSet<string>> FindAsync(IReadOnlyCollection<string> ids, CancellationToken cancellation = default)
    {
        var lookup = new Lookup(ids.Count, cancellation);
        return _questions.TryAdd([.. ids.Select(id => new Question(id, SubscriptionActor.PersistenceIdOf(id), lookup))])
            ? lookup.Task.WaitAsync(cancellation)
            : throw new TimeoutException("Too many subscriptions wait to be looked up; try again.");
    }

    /// <summary>Ends all that wait with <see cref="OperationCanceledException"/>.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Answers <paramref name="questions"/> with one query.</summary>
    private async Task AnswerAsync(IReadOnlyList<Question> questions)
    {
        // SQLite's driver blocks its caller.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        questions = [.. questions.Where(q => !q.Lookup.IsCancelled)];
        if (questions.Count == 0)
        {
            return;
        }

        try
        {
            _stopping.ThrowIfCancellationRequested();
            var recorded = await _findRecorded(
                    [.. questions.Select(q => q.PersistenceId).Distinct(StringComparer.Ordinal)], _stopping);
            foreach (var question in questions)
            {
                var exists = recorded.Contains(question.PersistenceId);
                if (exists)
                {
                    Remember(question.Id);
                }

                question.Lookup.Answer(question.Id, exists);
            }
        }
        catch (Exception e)
        {
            foreach (var question in questions)
            {
                question.Lookup.TrySetException(e);
            }
        }
    }

    private readonly record struct Question(string Id, string PersistenceId, Lookup Lookup);

    /// <summary>The answer to one call, whose ids may be spread over several queries.</summary>
    private sealed class Lookup(int ids, CancellationToken cancellation)
        : TaskCompletionSource<HashSet<string>>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        private readonly HashSet<string> _existing = new(StringComparer.Ordinal);
        private int _unanswered = ids;

        public bool IsCancelled => cancellation.IsCancellationRequested;

        public void Answer(string id, bool exists)
        {
            if (exists)
            {
                _existing.Add(id);
            }

            if (--_unanswered == 0)
            {
                TrySetResult(_existing);
            }
        }
    }
}
