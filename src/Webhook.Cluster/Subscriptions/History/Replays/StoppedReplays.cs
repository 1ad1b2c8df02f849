using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Selects in SQL the replays that <see cref="ReplayTracker"/> lists as stopped or interrupted.</summary>
internal sealed class StoppedReplays(Database database, ReplayTracker tracker, PeerTracker peers, TimeProvider clock)
    : IStoppedReplays
{
    /// <summary>A replay can start on this node while the query is being built.</summary>
    private static readonly TimeSpan StartMargin = TimeSpan.FromSeconds(2);

    public Task EnsureAsync(CancellationToken cancellationToken) =>
        database.EnsureAsync(ReplayTable.Definition, cancellationToken);

    public IQueryable<string> GetIds(DataConnection connection) =>
        from replay in Select(connection)
        join row in connection.GetTable<SubscriptionListRecord>() on replay.Subscription equals row.Id
        where replay.Generation == row.Generation
        select replay.Subscription;

    public async Task<Dictionary<(string Id, int Generation), DateTimeOffset>> ReadAsync(
        List<string> ids, CancellationToken cancellationToken)
    {
        await EnsureAsync(cancellationToken);
        var replays = await database.ReadAsync(
            connection => Select(connection).Where(replay => ids.Contains(replay.Subscription))
                .Select(replay => new { replay.Subscription, replay.Generation, replay.UpdatedAt })
                .ToListAsync(cancellationToken),
            cancellationToken);
        return replays.GroupBy(replay => (replay.Subscription, replay.Generation), replay => replay.UpdatedAt)
            .ToDictionary(times => times.Key, times => new DateTimeOffset(times.Min(), TimeSpan.Zero));
    }

    private IQueryable<StoredReplay> Select(DataConnection connection)
    {
        var now = clock.GetUtcNow();
        var startedBefore = (now - StartMargin).UtcTicks;
        var silentBefore = (now - ReplayTracker.MaxSilence).UtcTicks;
        var own = tracker.ListRunningIds();
        var members = peers.History.Current.Select(peer => (long)peer.Uid).ToList();
        return connection.GetTable<StoredReplay>().Where(replay =>
            replay.State == ReplayStatus.Stopped
            || replay.State == ReplayStatus.Interrupted
            || (replay.State == ReplayStatus.Running && replay.UpdatedAt < startedBefore && !own.Contains(replay.Id)
                && (replay.UpdatedAt < silentBefore || !members.Contains(replay.NodeUid))));
    }
}
