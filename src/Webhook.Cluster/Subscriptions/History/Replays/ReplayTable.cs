using LinqToDB;
using LinqToDB.Async;
using Webhook.Cluster.Repair;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// Stores the status of time range replays. Every method throws a database fault if the database is unavailable. After a
/// failover, only a run's last write must be repeated, because a running replay keeps writing its row.
/// </summary>
public sealed class ReplayTable(Database database, TimeProvider clock, ConfirmedChanges changes) : IRepeater<StoredReplay>
{
    internal const string Name = "webhook_replays";

    /// <summary>A tombstone's state. Without the row, another node's repeated write would bring the replay back.</summary>
    private const string Deleted = "deleted";

    private static readonly TimeSpan TombstoneLifetime = TimeSpan.FromDays(1);

    internal static readonly TableDefinition Definition = new(Name, engine =>
        $"""
        subscription {engine.IdType} NOT NULL,
        id {engine.IdType} NOT NULL,
        generation int NOT NULL,
        run int NOT NULL,
        node {engine.LongTextType} NOT NULL,
        node_uid bigint NOT NULL,
        state {engine.ShortTextType} NOT NULL,
        reason {engine.LongTextType},
        in_background int NOT NULL,
        range_since bigint NOT NULL,
        range_until bigint NOT NULL,
        only_filtered int NOT NULL,
        rest_since bigint NOT NULL,
        position_record bigint NOT NULL,
        position_offset bigint NOT NULL,
        position_at bigint NOT NULL,
        queued int NOT NULL,
        already_queued int NOT NULL,
        expired int NOT NULL,
        filtered int NOT NULL,
        uncounted_until bigint,
        started_at bigint NOT NULL,
        updated_at bigint NOT NULL,
        unselected int,
        PRIMARY KEY (subscription, id)
        """,
        // old data: 0.22
        (connection, _, cancellation) => TableDefinition.AddColumnAsync(connection, Name, "unselected", "int", cancellation));

    /// <summary>Returns the replays of all generations, newest first.</summary>
    public async Task<List<StoredReplay>> ListAsync(string subscription, CancellationToken cancellation)
    {
        await database.EnsureAsync(Definition, cancellation);
        return await database.ReadAsync(
            connection => connection.GetTable<StoredReplay>()
                .Where(row => row.Subscription == subscription && row.State != Deleted)
                .OrderByDescending(row => row.StartedAt).ToListAsync(cancellation),
            cancellation);
    }

    /// <summary>Stores a replay, even if a failover has lost its row. Returns false if another run has taken it over.</summary>
    public async Task<bool> TrySaveAsync(StoredReplay replay) => replay.State == ReplayStatus.Running
        ? await TryWriteAsync(replay)
        : await changes.WriteAsync(this, async () => await TryWriteAsync(replay) ? replay : null) is not null;

    /// <summary>Deletes a replay, unless it has been continued since it was read.</summary>
    public async Task DeleteAsync(StoredReplay replay)
    {
        var now = clock.GetUtcNow();
        await TrySaveAsync(replay with { State = Deleted, Run = replay.Run + 1, NodeUid = 0, UpdatedAt = now.UtcTicks });
        var (subscription, expiredBefore) = (replay.Subscription, (now - TombstoneLifetime).UtcTicks);
        await database.WriteAsync(connection => connection.GetTable<StoredReplay>()
            .DeleteAsync(row => row.Subscription == subscription && row.State == Deleted && row.UpdatedAt < expiredBefore));
    }

    async Task IRepeater<StoredReplay>.RepeatAsync(IReadOnlyList<StoredReplay> replays, CancellationToken cancellationToken)
    {
        foreach (var replay in replays)
        {
            await TryWriteAsync(replay);
        }
    }

    private async Task<bool> TryWriteAsync(StoredReplay replay)
    {
        var (subscription, id, run, uid) = (replay.Subscription, replay.Id, replay.Run, replay.NodeUid);
        var isOwn = false;
        await database.EnsureAsync(Definition);
        await database.WriteAsync(async connection =>
        {
            var stored = connection.GetTable<StoredReplay>().Where(row => row.Subscription == subscription && row.Id == id);
            // The update locks the row, so only one of two nodes that continue a replay gets it.
            await stored.Where(row => row.Run < run || (row.Run == run && row.NodeUid == uid))
                .Set(row => row.Run, run).Set(row => row.NodeUid, uid).UpdateAsync();
            isOwn = !await stored.AnyAsync(row => row.Run != run || row.NodeUid != uid);
            if (isOwn)
            {
                await connection.InsertOrReplaceAsync(replay);
            }
        });
        return isOwn;
    }
}
