using System.Data.Common;
using System.Runtime.CompilerServices;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Verification;

/// <summary>The queries of a verification. They use only columns that every released version has.</summary>
internal sealed class StoredSubscriptions(ReadOnlyDatabase database, bool hasList)
{
    private const int PageSize = 1_000;
    private const string List = SubscriptionListTable.Name;

    private static readonly string Prefix = SubscriptionActor.PersistenceIdOf("");

    /// <summary>Checks that the database is a node's. The subscription list is optional, because nodes can rebuild it.</summary>
    /// <exception cref="InvalidDataException">A table is missing.</exception>
    public static async Task<StoredSubscriptions> OpenAsync(ReadOnlyDatabase database, CancellationToken cancellation)
    {
        await database.OpenAsync(cancellation);
        foreach (var table in new[] { "journal", "snapshot" })
        {
            if (!await database.HasTableAsync(table, cancellation))
            {
                throw new InvalidDataException(
                    $"The table {table} does not exist. Check the connection string, and that the restore finished.");
            }
        }

        return new StoredSubscriptions(database, await database.HasTableAsync(List, cancellation));
    }

    /// <summary>Counts the subscription list's rows, which is much cheaper than counting the journal's subscriptions.</summary>
    public async Task<long> EstimateCountAsync(CancellationToken cancellation) =>
        hasList ? await ReadNumberAsync($"SELECT COUNT(*) FROM {List}", [], cancellation) : 0;

    /// <summary>Streams the id of every subscription, including those that have only a snapshot or a list row left.</summary>
    public IAsyncEnumerable<string> ReadIdsAsync(CancellationToken cancellation)
    {
        // Pages of one id skip each subscription's records in the index. Sharding's own ids can sort anywhere in some collations.
        var recorded = PageAsync(
            "SELECT persistence_id FROM journal WHERE persistence_id > @p0 ORDER BY persistence_id", 1, cancellation);
        var snapshots = PageAsync(
            "SELECT DISTINCT s.persistence_id FROM snapshot s WHERE s.persistence_id > @p0 "
                + $"AND {NotIn("journal", "s.persistence_id")} ORDER BY s.persistence_id",
            PageSize, cancellation);
        var ids = recorded.Concat(snapshots).Where(id => id.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(id => id[Prefix.Length..]);
        var listedId = $"CONCAT('{Prefix}', l.id)";
        var listed = $"SELECT l.id FROM {List} l WHERE l.id > @p0 AND {NotIn("journal", listedId)} "
            + $"AND {NotIn("snapshot", listedId)} ORDER BY l.id";
        return hasList ? ids.Concat(PageAsync(listed, PageSize, cancellation)) : ids;

        static string NotIn(string table, string id) => $"NOT EXISTS (SELECT 1 FROM {table} t WHERE t.persistence_id = {id})";
    }

    /// <summary>Reads the snapshot from which a node would recover. Returns null if there is none.</summary>
    public async Task<StoredRow?> ReadSnapshotAsync(string persistenceId, CancellationToken cancellation) =>
        await database
            .QueryAsync(
                "SELECT sequence_number, manifest, serializer_id, snapshot FROM snapshot WHERE persistence_id = @p0 "
                    + "ORDER BY sequence_number DESC LIMIT 1",
                [persistenceId], ReadRow, cancellation)
            .FirstOrDefaultAsync(cancellation);

    /// <summary>Streams the records after <paramref name="after"/>, oldest first, with one record in memory at a time.</summary>
    public async IAsyncEnumerable<StoredRow> ReadRecordsAsync(
        string persistenceId, long after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var sql = "SELECT sequence_number, manifest, identifier, message, deleted, writer_uuid, created FROM journal "
            + $"WHERE persistence_id = @p0 AND sequence_number > @p1 ORDER BY sequence_number LIMIT {PageSize}";
        for (var count = PageSize; count == PageSize;)
        {
            count = 0;
            await foreach (var row in database.QueryAsync(sql, [persistenceId, after], ReadRecord, cancellation))
            {
                (after, count) = (row.Record, count + 1);
                yield return row;
            }
        }
    }

    /// <summary>The last record according to the subscription list; 0 if the subscription is not listed.</summary>
    public async Task<long> ReadListedRecordAsync(string id, CancellationToken cancellation) =>
        hasList ? await ReadNumberAsync($"SELECT sequence_number FROM {List} WHERE id = @p0", [id], cancellation) : 0;

    private static StoredRow ReadRow(DbDataReader row) => new(
        row.GetInt64(0), row.IsDBNull(1) ? "" : row.GetString(1), row.IsDBNull(2) ? 0 : row.GetInt32(2),
        row.IsDBNull(3) ? [] : row.GetFieldValue<byte[]>(3));

    private static StoredRow ReadRecord(DbDataReader row) => ReadRow(row) with
    {
        IsDeleted = row.GetBoolean(4),
        Writer = row.IsDBNull(5) ? null : row.GetString(5),
        CreatedAt = new DateTimeOffset(Math.Clamp(row.GetInt64(6), 0, DateTimeOffset.MaxValue.Ticks), TimeSpan.Zero),
    };

    private ValueTask<long> ReadNumberAsync(string sql, object[] values, CancellationToken cancellation) =>
        database.QueryAsync(sql, values, row => row.GetInt64(0), cancellation).FirstOrDefaultAsync(cancellation);

    /// <summary>Buffers each page, so that the caller can use the connection between ids.</summary>
    private async IAsyncEnumerable<string> PageAsync(
        string sql, int size, [EnumeratorCancellation] CancellationToken cancellation)
    {
        List<string> page = [""];
        do
        {
            page = await database.QueryAsync($"{sql} LIMIT {size}", [page[^1]], row => row.GetString(0), cancellation)
                .ToListAsync(cancellation);
            foreach (var id in page)
            {
                yield return id;
            }
        }
        while (page.Count == size);
    }
}

/// <summary>A row of the journal or the snapshot store.</summary>
internal sealed record StoredRow(long Record, string Manifest, int SerializerId, byte[] Content)
{
    public bool IsDeleted { get; init; }

    public string? Writer { get; init; }

    public DateTimeOffset CreatedAt { get; init; }
}
