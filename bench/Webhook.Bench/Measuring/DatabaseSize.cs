using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Persistence;

namespace Webhook.Bench.Measuring;

internal static class DatabaseSize
{
    private const string LatestSnapshot =
        "SELECT sequence_number, length(snapshot) FROM snapshot WHERE persistence_id = @id ORDER BY sequence_number DESC LIMIT 1";

    /// <summary>Bytes on disk, indexes included.</summary>
    public static Task<long> BytesAsync(Database database, CancellationToken cancellation)
    {
        var query = database.Provider switch
        {
            DatabaseProvider.PostgreSql => "SELECT pg_database_size(current_database())",
            DatabaseProvider.MySql =>
                "SELECT SUM(data_length + index_length) FROM information_schema.tables WHERE table_schema = DATABASE()",
            _ => "SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()",
        };
        return database.ReadAsync(connection => connection.ExecuteAsync<long>(query, cancellation), cancellation);
    }

    /// <summary>The record number and uncompressed size of a subscription's latest snapshot; 0 if it has none.</summary>
    public static async Task<(long Sequence, long Bytes)> SnapshotAsync(
        Database database, string subscription, CancellationToken cancellation)
    {
        var id = new DataParameter("id", SubscriptionActor.PersistenceIdOf(subscription));
        var rows = await database.ReadAsync(
            connection => connection.QueryToListAsync(
                row => (Sequence: row.GetInt64(0), Bytes: row.GetInt64(1)), LatestSnapshot, cancellation, id),
            cancellation);
        return rows.FirstOrDefault();
    }
}
