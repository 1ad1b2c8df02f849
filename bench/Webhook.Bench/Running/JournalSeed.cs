using LinqToDB.Data;
using Npgsql;
using Webhook.Bench.Processes;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Running;

/// <summary>
/// Creates very many subscriptions quickly. The node creates the first, and its rows are copied under the other ids. Each copy
/// gets its own secrets.
/// </summary>
internal static class JournalSeed
{
    private const string Copy = """
        INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
        SELECT 'subscription-customer-' || n, sequence_number, created, message, manifest, identifier, writer_uuid, deleted
        FROM journal, generate_series($1::bigint, $2::bigint) n WHERE persistence_id = 'subscription-customer-0'
        AND sequence_number > 1
        AND sequence_number >= ALL (SELECT sequence_number FROM snapshot WHERE persistence_id = 'subscription-customer-0')
        """;

    private const string LatestSnapshot =
        "SELECT * FROM snapshot WHERE persistence_id = 'subscription-customer-0' ORDER BY sequence_number DESC LIMIT 1";

    private const string CopySummary = """
        INSERT INTO webhook_subscriptions SELECT (jsonb_populate_record(s, jsonb_build_object('id', 'customer-' || n))).*
        FROM webhook_subscriptions s, generate_series($1::bigint, $2::bigint) n WHERE s.id = 'customer-0'
        """;

    /// <summary>Registers subscriptions 0 to <paramref name="count"/> - 1.</summary>
    /// <exception cref="InvalidOperationException">The database is not PostgreSQL.</exception>
    public static async Task RegisterAsync(BenchCluster cluster, long count, string path, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(0, 1, path, 1, cancellation);
        await CopyAsync(cluster, 1, count - 1, path, cancellation);
    }

    /// <summary>Copies the present state of subscription 0 to a range of new subscriptions.</summary>
    /// <exception cref="InvalidOperationException">The database is not PostgreSQL.</exception>
    public static async Task CopyAsync(BenchCluster cluster, long first, long last, string path, CancellationToken cancellation)
    {
        if (cluster.Postgres is not { } server)
        {
            throw new InvalidOperationException("This scenario needs --database PostgreSql.");
        }

        await using var connection = new NpgsqlConnection(server.ConnectionString);
        await connection.OpenAsync(cancellation);
        await Eventually.TrueAsync(
            async () => await ScalarAsync(connection, "SELECT count(*) FROM webhook_subscriptions", cancellation) > 0,
            () => "the first subscription is listed", TimeSpan.FromSeconds(30), cancellation);
        await WriteSettingsAsync(cluster, first, last, path, cancellation);
        foreach (var statement in new[] { Copy, CopySummary })
        {
            await using var command = new NpgsqlCommand(statement, connection) { CommandTimeout = 600 };
            command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = first });
            command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = last });
            await command.ExecuteNonQueryAsync(cancellation);
        }

        await ScalarAsync(connection, "ANALYZE", cancellation);
    }

    /// <summary>Writes the row that holds each copy's settings: its snapshot, or else its first record.</summary>
    private static async Task WriteSettingsAsync(
        BenchCluster cluster, long first, long last, string path, CancellationToken cancellation)
    {
        var copies = Enumerable.Range((int)first, (int)(last - first + 1))
            .Select(number => (Id: EventIds.Subscription(number), Settings: cluster.EncryptedSettingsOf(number, path)));
        var stored = await cluster.Database.ReadAsync(
            connection => connection.QueryToListAsync<SnapshotRow>(LatestSnapshot, cancellation), cancellation);
        if (stored is not [var row])
        {
            var records = copies.Select(
                copy => SeedRows.FromRecord(copy.Id, 1, new SubscriptionCreated(1, copy.Settings, DateTimeOffset.UtcNow)));
            await SeedRows.CopyAsync(cluster.Database, records.Chunk(SeedRows.RecordsPerTransaction), cancellation);
            return;
        }

        var original = (SubscriptionSnapshot)JournalRecords.Table.Read(row.Snapshot, row.Manifest);
        var snapshots = copies.Select(
            copy => SeedRows.FromSnapshot(copy.Id, original with { State = original.State with { Settings = copy.Settings } }));
        await SeedRows.CopyAsync(cluster.Database, snapshots.Chunk(SeedRows.SubscriptionsPerTransaction), cancellation);
    }

    private static async Task<long?> ScalarAsync(NpgsqlConnection connection, string text, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand(text, connection) { CommandTimeout = 600 };
        return await command.ExecuteScalarAsync(cancellation) as long?;
    }
}
