using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Sweeps;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Listing;

// compat: 0.5
/// <summary>
/// Backfills the rows of subscriptions with queued events, for which older versions did not store the oldest event's age or
/// the last error. It wakes each such subscription once, because a subscription with events rewrites its row on recovery.
/// </summary>
internal sealed class SubscriptionListBackfill(
    SubscriptionListTable table,
    SubscriptionClient client,
    ISweepGate gate,
    TimeProvider clock,
    ILogger<SubscriptionListBackfill> log
) : BackgroundService
{
    private const int PageSize = 100;
    private const int MaxConcurrency = 4;

    /// <summary>Delays the backfill, so that it does not compete with startup.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var after = "";
        while (await PageAsync(after, cancellationToken) is { Count: > 0 } ids)
        {
            await Parallel.ForEachAsync(
                ids,
                new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken },
                async (id, cancellation) => await client.AskAsync(new GetSubscription(id), cancellation));
            after = ids[^1];
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        do
        {
            await Task.Delay(Delay, clock, stoppingToken);
        }
        while (!gate.IsOpen);

        try
        {
            await RunAsync(stoppingToken);
        }
        catch (Exception e) when (!stoppingToken.IsCancellationRequested)
        {
            log.LogWarning(
                "Failed to backfill the subscription list; each subscription is updated when it next wakes: {Fault}",
                DatabaseFault.Describe(e));
        }
    }

    private Task<List<string>> PageAsync(string after, CancellationToken cancellationToken) => table.ReadAsync(
        connection => connection.GetTable<SubscriptionListRecord>()
            .Where(r => r.Undelivered > 0 && r.OldestQueuedAt == null && r.Id.CompareTo(after) > 0)
            .OrderBy(r => r.Id)
            .Select(r => r.Id)
            .Take(PageSize)
            .ToListAsync(cancellationToken),
        cancellationToken);
}
