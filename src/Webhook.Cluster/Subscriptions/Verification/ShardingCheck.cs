using Webhook.Cluster.Actors.Serialization;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Verification;

/// <summary>The result of reading one of sharding's stores as its recovery would.</summary>
/// <param name="StoreId">The store's persistence id.</param>
/// <param name="Problem">What stops the recovery; null if nothing does.</param>
/// <param name="LastRecord">The highest record number, in the journal or the snapshot.</param>
/// <param name="NewestRecordAt">When the newest record was written.</param>
internal sealed record ShardingCheck(string StoreId, string? Problem, long LastRecord, DateTimeOffset NewestRecordAt)
{
    public static async Task<List<ShardingCheck>> RunAsync(
        ReadOnlyDatabase database, StoredSubscriptions stored, CancellationToken cancellation)
    {
        var checks = new List<ShardingCheck>();
        foreach (var id in ShardingRecords.StoreIds)
        {
            await database.ReadConsistentlyAsync(async () => checks.Add(await ReadAsync(stored, id, cancellation)), cancellation);
        }

        return checks;
    }

    private static async Task<ShardingCheck> ReadAsync(StoredSubscriptions stored, string id, CancellationToken cancellation)
    {
        var snapshot = await stored.ReadSnapshotAsync(id, cancellation);
        var problem = snapshot is null
            || ShardingRecords.IsSnapshot(id, snapshot.SerializerId, snapshot.Manifest, snapshot.Content)
                ? null
                : $"The snapshot of {ShardingRecords.Describe(id)} is corrupt.";
        var (last, newest) = (snapshot?.Record ?? 0, DateTimeOffset.MinValue);
        await foreach (var row in stored.ReadRecordsAsync(id, last, cancellation))
        {
            (last, newest) = (row.Record, row.CreatedAt > newest ? row.CreatedAt : newest);
            if (!row.IsDeleted && !ShardingRecords.IsRecord(id, row.SerializerId, row.Manifest, row.Content))
            {
                problem ??= $"Record {row.Record} of {ShardingRecords.Describe(id)} is corrupt.";
            }
        }

        return new ShardingCheck(id, problem, last, newest);
    }
}
