using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Cluster;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>
/// Loads the overview's data on demand and shares it among all pages open on this node. Each source has at most one query in
/// flight. Node metrics still load if the database hangs.
/// </summary>
internal sealed class ClusterOverview(
    ClusterInspector cluster, ClusterReports reports, SharedTotals counter, SubscriptionListSearch search,
    UnresolvedRejections rejections, StatusReader statuses, OutboxWatcher outboxes, TimeProvider clock)
{
    /// <summary>How long a result is cached.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(800);

    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>How long a count may take before that is an error, and how long earlier totals are shown meanwhile.</summary>
    private static readonly TimeSpan MaxCountTime = TimeSpan.FromSeconds(15);

    /// <summary>The number of rows under "Longest outages" and "Furthest behind".</summary>
    private const int MaxRows = 5;

    private static readonly SubscriptionListFilter WithRejections = new(Rejected: true);

    private readonly Lock _gate = new();
    private Task<OverviewData>? _load;
    private Task<SubscriptionTotals>? _table;
    private Task<SubscriptionTotals>? _previousTable;
    private long _loadedAt;
    private long _countStartedAt;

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
            var isRecent = clock.GetElapsedTime(_countStartedAt) < MaxCountTime;
            _previousTable = isRecent ? _table : null;
            _countStartedAt = clock.GetTimestamp();
            _table = ReadTableAsync();
        }

        var readingOutboxes = outboxes.ReadAsync(CancellationToken.None);
        var view = await cluster.GetViewAsync(withRegions: false, CancellationToken.None);
        var nodeReports = await reports.AskAsync(view, CancellationToken.None);
        var totals = await OrNullAsync(_table);
        var isCounting = totals is null && !_table.IsFaulted && clock.GetElapsedTime(_countStartedAt) < MaxCountTime;
        if (isCounting && _previousTable is not null)
        {
            totals = await OrNullAsync(_previousTable);
        }

        return new OverviewData(view, nodeReports, totals)
        {
            Outboxes = (await readingOutboxes).Outboxes,
            IsCounting = isCounting && _previousTable is null,
        };
    }

    private async Task<SubscriptionTotals> ReadTableAsync()
    {
        var totals = await counter.CountAsync(CancellationToken.None);
        var rejected = totals.CountWith(ProblemKind.Rejected);
        return totals with
        {
            AllRejected = rejected <= 1 ? null : await rejections.SumAsync(CancellationToken.None),
            FirstRejected = await ListAsync(rejected, () => search.PageAsync(WithRejections, null, null, limit: 1)),
            LongestOutages = await ListAsync(totals.Outages, () => search.FailingLongestAsync(MaxRows)),
            FurthestBehind = await ListAsync(totals.Behind, () => search.FurthestBehindAsync(MaxRows)),
        };
    }

    private async Task<List<SubscriptionListRow>> ListAsync(long count, Func<Task<IReadOnlyList<SubscriptionListRow>>> read) =>
        count == 0 ? [] : await statuses.AddToAsync(await read(), CancellationToken.None);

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
