using Npgsql;
using Webhook.Harness.Waiting;

namespace Webhook.Bench.Running;

/// <summary>
/// Registers very many subscriptions at once: one is created through the node, and PostgreSQL copies its rows under the other
/// ids. What a node finds afterwards is what as many calls would have left.
/// </summary>
internal static class JournalSeed
{
    private const string Copy = """
        INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
        SELECT 'subscription-customer-' || n, sequence_number, created, message, manifest, identifier, writer_uuid, deleted
        FROM journal, generate_series($1::bigint, $2::bigint) n WHERE persistence_id = 'subscription-customer-0'
        AND sequence_number >= ALL (SELECT sequence_number FROM snapshot WHERE persistence_id = 'subscription-customer-0')
        """;

    private const string CopySnapshot = """
        INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id)
        SELECT 'subscription-customer-' || n, sequence_number, created, snapshot, manifest, serializer_id
        FROM snapshot, generate_series($1::bigint, $2::bigint) n WHERE persistence_id = 'subscription-customer-0'
        """;

    private const string CopySummary = """
        INSERT INTO webhook_subscriptions SELECT (jsonb_populate_record(s, jsonb_build_object('id', 'customer-' || n))).*
        FROM webhook_subscriptions s, generate_series($1::bigint, $2::bigint) n WHERE s.id = 'customer-0'
        """;

    /// <summary>Registers subscriptions 0 to <paramref name="count"/> - 1.</summary>
    /// <exception cref="InvalidOperationException">The database is not PostgreSQL.</exception>
    public static async Task RegisterAsync(BenchCluster cluster, long count, string path, CancellationToken cancellation)
    {
        await cluster.SubscribeAsync(0, 1, path, 1, cancellation);
        await CopyAsync(cluster, 1, count - 1, cancellation);
    }

    /// <summary>Copies the present state of subscription 0 to a range of new subscriptions.</summary>
    /// <exception cref="InvalidOperationException">The database is not PostgreSQL.</exception>
    public static async Task CopyAsync(BenchCluster cluster, long first, long last, CancellationToken cancellation)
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
        foreach (var statement in new[] { Copy, CopySnapshot, CopySummary })
        {
            await using var command = new NpgsqlCommand(statement, connection) { CommandTimeout = 600 };
            command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = first });
            command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = last });
            await command.ExecuteNonQueryAsync(cancellation);
        }

        await ScalarAsync(connection, "ANALYZE", cancellation);
    }

    private static async Task<long?> ScalarAsync(NpgsqlConnection connection, string text, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand(text, connection) { CommandTimeout = 600 };
        return await command.ExecuteScalarAsync(cancellation) as long?;
    }
}
