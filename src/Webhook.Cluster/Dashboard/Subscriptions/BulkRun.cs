using System.Collections.Concurrent;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>Applies a change to every subscription that matches a filter, with bounded concurrency.</summary>
internal sealed class BulkRun(SubscriptionListSearch search, Func<string, CancellationToken, Task<CommandRejected?>> change)
{
    /// <summary>
    /// Higher concurrency would only queue at the database, because most subscriptions must be recovered first.
    /// </summary>
    private const int MaxConcurrency = 32;

    private const int PageSize = 500;
    private const int MaxErrors = 5;

    private readonly ConcurrentDictionary<string, int> _errors = new(StringComparer.Ordinal);
    private int _done;
    private int _rejected;

    /// <summary>The number of subscriptions that were changed.</summary>
    public int Done => Volatile.Read(ref _done);

    /// <summary>The number of subscriptions that rejected the change.</summary>
    public int Rejected => Volatile.Read(ref _rejected);

    /// <summary>The most frequent rejection messages, with their counts.</summary>
    public IEnumerable<(string Error, int Times)> Errors =>
        // Sorting would count and then copy, and throw if a worker added an entry in between. This ToArray is atomic.
        _errors.ToArray().OrderByDescending(f => f.Value).Select(f => (f.Key, f.Value)).Take(MaxErrors);

    /// <summary>Runs until all matches are processed or the token is cancelled. Completed changes are not rolled back.</summary>
    public async Task RunAsync(SubscriptionListFilter filter, CancellationToken cancellation)
    {
        string? after = null;
        while (await search.PageAsync(filter, after, before: null, PageSize, cancellation) is { Count: > 0 } page)
        {
            await Parallel.ForEachAsync(
                page,
                new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellation },
                async (row, token) => Count(await change(row.Id, token)));
            after = page[^1].Id;
        }
    }

    private void Count(CommandRejected? rejected)
    {
        if (rejected is not null)
        {
            Interlocked.Increment(ref _rejected);
            _errors.AddOrUpdate(rejected.Detail, 1, (_, times) => times + 1);
        }
        else
        {
            Interlocked.Increment(ref _done);
        }
    }
}
