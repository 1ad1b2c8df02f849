using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>Applies a change to every subscription that matches a filter, with bounded concurrency.</summary>
/// <param name="search">Finds the subscriptions.</param>
/// <param name="change">Changes one subscription. Returns null if it did, and otherwise the reason.</param>
internal sealed class BulkRun(SubscriptionListSearch search, Func<string, Task<CommandRejected?>> change)
{
    /// <summary>
    /// Higher concurrency would only queue at the database, because most subscriptions must be recovered first.
    /// </summary>
    private const int MaxConcurrency = 32;

    private const int PageSize = 500;
    private const int MaxErrors = 5;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SortedSet<string>> _idsByError = new(StringComparer.Ordinal);
    private int _done;
    private int _rejected;
    private int _unconfirmed;

    /// <summary>The number of subscriptions that were changed.</summary>
    public int Done => Volatile.Read(ref _done);

    /// <summary>The number of subscriptions that needed no change, rejected it, or did not confirm it.</summary>
    public int Rejected => Volatile.Read(ref _rejected);

    /// <summary>How many of the <see cref="Rejected"/> subscriptions may have been changed anyway.</summary>
    public int Unconfirmed => Volatile.Read(ref _unconfirmed);

    /// <summary>Returns the most frequent reasons, each with its number of subscriptions and their first ids.</summary>
    public List<(string Error, int Times, string[] Ids)> ListErrors(int maxIds)
    {
        lock (_gate)
        {
            return
            [
                .. _idsByError.OrderByDescending(error => error.Value.Count).Take(MaxErrors)
                    .Select(error => (error.Key, error.Value.Count, error.Value.Take(maxIds).ToArray())),
            ];
        }
    }

    /// <summary>
    /// Runs until all matches are processed or the token is cancelled. Either way, it waits for the changes in flight, because
    /// they take effect even if nobody waits. Completed changes are not rolled back.
    /// </summary>
    public async Task RunAsync(SubscriptionListFilter filter, CancellationToken cancellation)
    {
        string? after = null;
        while (await search.PageAsync(filter, after, before: null, PageSize, cancellation) is { Count: > 0 } page)
        {
            await Parallel.ForEachAsync(
                page,
                new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellation },
                async (row, _) => Count(DisplayText.NameWithId(row.Name, row.Id), await change(row.Id)));
            after = page[^1].Id;
        }
    }

    private void Count(string subscription, CommandRejected? rejected)
    {
        lock (_gate)
        {
            if (rejected is null)
            {
                _done++;
                return;
            }

            _rejected++;
            var error = rejected.Detail;
            if (rejected.Reason == CommandError.Unavailable)
            {
                _unconfirmed++;
                error += " The change may still have been applied.";
            }

            _idsByError.TryAdd(error, new SortedSet<string>(StringComparer.Ordinal));
            _idsByError[error].Add(subscription);
        }
    }
}
