using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Cluster;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>
/// Loads the overview's data on demand and shares it among all pages open on this node. Each source has at most one query in
/// flight. Node metrics still load if the database hangs.
/// </summary>
internal sealed class ClusterOverview(
    ClusterInspector cluster, ClusterReports reports, SubscriptionListCounter counter, SubscriptionListSearch search,
    UnresolvedRejections rejections, OutboxWatcher outboxes, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>How long a result is cached.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(800);

    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>The number of rows under "Longest outages" and "Furthest behind".</summary>
    private const int MaxRows = 8;

    /// <summary>Up to this many subscriptions with rejected events get an alert each.</summary>
    private const int MaxRejected = 3;

    private static readonly SubscriptionListFilter WithRejections = new(Rejected: true);

    private readonly Lock _gate = new();
    private Task<OverviewData>? _load;
    private Task<SubscriptionTotals>? _table;
    private long _loadedAt;

    /// <summary>Returns the cluster's state, cached for less than a second.</summary>
    public Task<OverviewData> LoadAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_load is null or { IsCompletedSuccessfully: false, IsCompleted: true }
                || (_load.IsCompleted && clock.GetElapsedTime(_loadedAt) >= RefreshInterval))
            {
                _loadedAt = clock.GetTimestamp();
                _load = Task.Run(LoadAsync, CancellationToken.None);
            }

            return _load.WaitAsync(cancellation);
        }
    }

    private async Task<OverviewData> LoadAsync()
    {
        if (_table is null or { IsCompleted: true })
        {
            _table = ReadTableAsync();
        }

        var readingOutboxes = outboxes.ReadAsync(CancellationToken.None);
        var view = await cluster.GetViewAsync(withRegions: false, CancellationToken.None);
        var nodeReports = await reports.AskAsync(view, CancellationToken.None);
        return new OverviewData(view, nodeReports, await OrNullAsync(_table)) { Outboxes = (await readingOutboxes).Outboxes };
    }

    private async Task<SubscriptionTotals> ReadTableAsync()
    {
        var counting = counter.CountAsync();
        var finding = search.PageAsync(WithRejections, after: null, before: null, MaxRejected);
        await Task.WhenAll(counting, finding);
        var (totals, rejected) = (await counting, await finding);
        var backlog = BacklogRule.At(totals.CountedAt, policy.Interval, policy.Retries);
        return totals with
        {
            Rejected = rejected.Count < MaxRejected ? rejected.Count : await search.CountAsync(WithRejections),
            AllRejected = rejected.Count < MaxRejected ? null : await rejections.SumAsync(CancellationToken.None),
            FirstRejected = await rejections.AddToAsync(rejected, CancellationToken.None),
            LongestOutages = totals.Failing == 0 ? [] : await search.FailingLongestAsync(MaxRows),
            FurthestBehind = totals.Behind == 0
                ? []
                : await rejections.AddToAsync(await search.FurthestBehindAsync(backlog, MaxRows), CancellationToken.None),
        };
    }

    private static async Task<SubscriptionTotals?> OrNullAsync(Task<SubscriptionTotals> read)
    {
        try
        {
            return await read.WaitAsync(DatabaseTimeout);
        }
        catch (Exception)
        {
            // The database health check logs the cause.
            return null;
        }
    }
}
