using LinqToDB.Data;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Lets the status include stopped and interrupted time range replays, which are in another table.</summary>
public interface IStoppedReplays
{
    /// <summary>Creates that table if necessary.</summary>
    Task EnsureAsync(CancellationToken cancellationToken);

    /// <summary>A subquery for the subscriptions that have such a replay.</summary>
    IQueryable<string> GetIds(DataConnection connection);

    /// <summary>Returns when the earliest of these replays stopped, for each of the subscriptions that has one.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    Task<Dictionary<(string Id, int Generation), DateTimeOffset>> ReadAsync(
        List<string> ids, CancellationToken cancellationToken);
}
