using Akka.Configuration;
using Webhook.Persistence.Journal;

namespace Webhook.Persistence.Sqlite;

/// <summary>The snapshot store for SQLite. Writes share the journal's connection.</summary>
public sealed class SqliteSnapshotStore : PreparedSnapshotStore
{
    private readonly SqliteWriteQueue _writes;

    /// <param name="config">The <c>akka.persistence.snapshot-store.sql</c> section.</param>
    public SqliteSnapshotStore(Config config)
        : base(config) => _writes = Database.SqliteWrites;

    private protected override Task StoreAsync(
        string persistenceId,
        SerializedSnapshot snapshot,
        CancellationToken cancellationToken
    ) => _writes.RunAsync(writer => writer.Store(persistenceId, snapshot), cancellationToken);

    private protected override Task DeleteUpToAsync(
        string persistenceId,
        long sequenceNumber,
        CancellationToken cancellationToken
    ) => _writes.RunAsync(writer => writer.DeleteUpTo(persistenceId, sequenceNumber), cancellationToken);
}
