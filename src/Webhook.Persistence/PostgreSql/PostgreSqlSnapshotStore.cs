using Akka.Configuration;
using Npgsql;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.PostgreSql;

/// <summary>The snapshot store for PostgreSQL. Loading the latest snapshot also prefetches the records after it.</summary>
public sealed class PostgreSqlSnapshotStore : PreparedSnapshotStore
{
    private const string Store = """
        INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id)
        VALUES ($1, $2, $3, $4, $5, $6)
        ON CONFLICT (persistence_id, sequence_number) DO UPDATE
        SET created = EXCLUDED.created, snapshot = EXCLUDED.snapshot, manifest = EXCLUDED.manifest,
          serializer_id = EXCLUDED.serializer_id
        """;

    private const string DeleteUpTo = """
        DELETE FROM snapshot WHERE persistence_id = $1 AND sequence_number <= $2
        AND EXISTS (SELECT FROM snapshot WHERE persistence_id = $1 AND sequence_number > $2)
        """;

    private readonly RecoveryPrefetcher _recoveries;

    /// <param name="config">The <c>akka.persistence.snapshot-store.sql</c> section.</param>
    public PostgreSqlSnapshotStore(Config config)
        : base(config) => _recoveries = RecoveryPrefetcher.Get(Context.System);

    private protected override Task<SerializedSnapshot?> ReadLatestAsync(
        string persistenceId, CancellationToken cancellationToken) =>
        _recoveries.PrefetchAsync(persistenceId, cancellationToken);

    private protected override Task StoreAsync(
        string persistenceId, SerializedSnapshot snapshot, CancellationToken cancellationToken) =>
        Database.PostgreSql.ExecuteAsync(
            () =>
            [
                new NpgsqlBatchCommand(Store)
                {
                    Parameters =
                    {
                        Value(persistenceId),
                        Value(snapshot.SequenceNumber),
                        Value(snapshot.Created),
                        Value(snapshot.State),
                        Value(snapshot.Manifest),
                        Value(snapshot.Identifier),
                    },
                },
            ],
            cancellationToken);

    private protected override Task DeleteUpToAsync(
        string persistenceId, long sequenceNumber, CancellationToken cancellationToken) =>
        Database.PostgreSql.ExecuteAsync(
            () => [new NpgsqlBatchCommand(DeleteUpTo) { Parameters = { Value(persistenceId), Value(sequenceNumber) } }],
            cancellationToken);

    private static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };
}
