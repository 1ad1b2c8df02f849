using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;
using static Webhook.Cluster.Subscriptions.Rejections.RejectionCounts;

namespace Webhook.Cluster.Subscriptions.Rejections;

/// <summary>
/// Adds a <see cref="RejectionSummary"/> to subscriptions' status. Actors cannot, since gateways and senders reject events
/// without asking them. Rejections up to a cancellation are left out, because those events were no longer wanted.
/// </summary>
public sealed class UnresolvedRejections(Database database) : IRejectedSubscriptions
{
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<SubscriptionView> AddToAsync(SubscriptionView view, CancellationToken cancellationToken) => view with
    {
        Rejected = (await SummarizeAsync([view.Id], cancellationToken)).GetValueOrDefault((view.Id, view.Generation)),
    };

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<List<SubscriptionListRow>> AddToAsync(
        IReadOnlyList<SubscriptionListRow> rows, CancellationToken cancellationToken)
    {
        List<string> ids = [.. rows.Where(row => row.Phase != nameof(Phase.Cancelled)).Select(row => row.Id)];
        var summaries = ids.Count == 0 ? [] : await SummarizeAsync(ids, cancellationToken);
        return [.. rows.Select(row => row with { Rejected = summaries.GetValueOrDefault((row.Id, row.Generation)) })];
    }

    public Task EnsureAsync(CancellationToken cancellationToken) => database.EnsureAsync(Definition, cancellationToken);

    /// <summary>Sums the unresolved rejections of all subscriptions, as after a bad release; null if there are none.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<RejectionSummary?> SumAsync(CancellationToken cancellationToken)
    {
        await EnsureAsync(cancellationToken);
        var rows = await database.ReadAsync(connection => Open(connection).ToListAsync(cancellationToken), cancellationToken);
        return Summarize(rows);
    }

    public IQueryable<string> GetIds(DataConnection connection) => Open(connection).Select(counts => counts.Subscription);

    private static RejectionSummary? Summarize(IEnumerable<CountRecord> rows)
    {
        var tallies = rows.ToLookup(r => r.Tracked == 1, r => r.ToTally());
        return RejectionSummary.From(Sum(tallies[true]), Sum(tallies[false]));

        static RejectionTally? Sum(IEnumerable<RejectionTally?> parts) => parts.DefaultIfEmpty().Aggregate(RejectionTally.Add);
    }

    private static IQueryable<CountRecord> Open(DataConnection connection) =>
        from counts in connection.GetTable<CountRecord>()
        join row in connection.GetTable<SubscriptionListRecord>() on counts.Subscription equals row.Id
        where counts.LatestAt > 0 && counts.Generation == row.Generation && row.Phase != nameof(Phase.Cancelled)
        select counts;

    private async Task<Dictionary<(string Id, int Generation), RejectionSummary?>> SummarizeAsync(
        List<string> ids, CancellationToken cancellationToken)
    {
        await EnsureAsync(cancellationToken);
        var rows = await database.ReadAsync(
            connection => connection.GetTable<CountRecord>().Where(r => ids.Contains(r.Subscription))
                .ToListAsync(cancellationToken),
            cancellationToken);
        return rows.GroupBy(r => (r.Subscription, r.Generation)).ToDictionary(g => g.Key, Summarize);
    }
}
