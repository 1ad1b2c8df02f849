using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Tells actors that are waiting for memory whether they have work. Concurrent lookups share one query.</summary>
internal sealed class ListedWorkLookup : IListedWorkLookup
{
    private const int BatchSize = 400;
    private const int BusyBatchSize = 5;

    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(10);

    private readonly SubscriptionListTable _table;
    private readonly AdaptiveBatcher<Lookup> _lookups;

    public ListedWorkLookup(SubscriptionListTable table)
    {
        _table = table;
        _lookups = new AdaptiveBatcher<Lookup>(RunAsync, BatchSize, BusyBatchSize, BusyDelay, TimeProvider.System);
    }

    public Task<ListedWork> FindAsync(string subscriptionId)
    {
        var lookup = new Lookup(subscriptionId);
        _lookups.TryAdd(lookup);
        return lookup.Task;
    }

    private static ListedWork ToWork(SubscriptionListRecord row)
    {
        // The list shows Delivering as Idle.
        var isDelivering = row.Phase == nameof(Phase.Idle) && row.Undelivered > (row.Deferred ?? 0);
        return new ListedWork(isDelivering ? DateTimeOffset.MinValue : row.DueAt, row.HeldBytes ?? 0);
    }

    private async Task RunAsync(IReadOnlyList<Lookup> lookups)
    {
        // SQLite's driver would block the calling actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            var ids = lookups.Select(lookup => lookup.SubscriptionId).ToList();
            var rows = await _table.ReadAsync(
                connection => connection.GetTable<SubscriptionListRecord>().Where(row => ids.Contains(row.Id)).ToListAsync(),
                CancellationToken.None);
            var found = rows.ToDictionary(row => row.Id, ToWork, StringComparer.Ordinal);
            foreach (var lookup in lookups)
            {
                lookup.SetResult(found.GetValueOrDefault(lookup.SubscriptionId, ListedWork.Unknown));
            }
        }
        catch (Exception e)
        {
            foreach (var lookup in lookups)
            {
                lookup.TrySetException(e);
            }
        }
    }

    private sealed class Lookup(string subscriptionId)
        : TaskCompletionSource<ListedWork>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string SubscriptionId => subscriptionId;
    }
}
