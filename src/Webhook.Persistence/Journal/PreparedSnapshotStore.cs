using System.Data.Common;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql.Snapshot;
using LinqToDB.Data;

namespace Webhook.Persistence.Journal;

/// <summary>
/// An Akka.Persistence.Sql snapshot store that uses fixed statements to save a snapshot, to load the latest one and to delete
/// older ones. The base class opens a transaction and builds a query for every call.
/// </summary>
public abstract class PreparedSnapshotStore : SqlSnapshotStore
{
    /// <summary>
    /// Limits concurrent saves by available memory: a snapshot can reach 16 MiB and needs several times that while it is being
    /// written. Static because a process runs one node.
    /// </summary>
    private static readonly ConnectionQuota Saves = new(
        (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (256 * 1024 * 1024), 1, 64));

    /// <summary>
    /// The maximum number of concurrent saves and deletions. Actors under equal load take snapshots at the same time and could
    /// use up all connections. A journal write that gets no connection stops every actor in its batch.
    /// </summary>
    internal const int ConcurrencyLimit = 4;

    private const string SelectLatest = """
        SELECT sequence_number, created, snapshot, manifest, serializer_id FROM snapshot
        WHERE persistence_id = @id ORDER BY sequence_number DESC LIMIT 1
        """;

    private static readonly ConnectionQuota Writes = new(ConcurrencyLimit);

    /// <param name="config">The <c>akka.persistence.snapshot-store.sql</c> section.</param>
    protected PreparedSnapshotStore(Config config)
        : base(config)
    {
        Serialization = Context.System.Serialization;
        Database = DatabaseSetup.GetDatabase(Context.System);
    }

    private Akka.Serialization.Serialization Serialization { get; }

    private protected Database Database { get; }

    protected sealed override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        if (criteria.MaxSequenceNr != long.MaxValue || criteria.MaxTimeStamp != DateTime.MaxValue)
        {
            return await base.LoadAsync(persistenceId, criteria, cancellationToken);
        }

        if (await ReadLatestAsync(persistenceId, cancellationToken) is not { } found)
        {
            return null;
        }

        return new SelectedSnapshot(
            new SnapshotMetadata(persistenceId, found.SequenceNumber, new DateTime(found.Created, DateTimeKind.Utc)),
            Serialization.Deserialize(found.State, found.Identifier, found.Manifest));
    }

    protected sealed override async Task SaveAsync(
        SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        using var memory = await Saves.TakeAsync(cancellationToken);
        var serialized = SerializedSnapshot.Serialize(metadata, snapshot, Serialization);
        using var connection = await Writes.TakeAsync(cancellationToken);
        await Database.WriteGate.PassAsync(cancellationToken);
        await StoreAsync(metadata.PersistenceId, serialized, cancellationToken);
    }

    /// <summary>
    /// Ignores the deletion that Akka requests after a failed save; only those calls have a timestamp. The base class would
    /// delete an older snapshot with the same sequence number, whose records are already gone, and the actor could not recover.
    /// </summary>
    protected sealed override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) =>
        metadata.Timestamp > DateTime.MinValue ? Task.CompletedTask : base.DeleteAsync(metadata, cancellationToken);

    protected sealed override async Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        using var connection = await Writes.TakeAsync(cancellationToken);
        await Database.WriteGate.PassAsync(cancellationToken);
        await (criteria.MaxTimeStamp == DateTime.MaxValue
            && criteria.MinSequenceNr == 0
            && (criteria.MinTimestamp ?? DateTime.MinValue) == DateTime.MinValue
                ? DeleteUpToAsync(persistenceId, criteria.MaxSequenceNr, cancellationToken)
                : base.DeleteAsync(persistenceId, criteria, cancellationToken));
    }

    private protected virtual async Task<SerializedSnapshot?> ReadLatestAsync(
        string persistenceId, CancellationToken cancellationToken)
    {
        // SQLite's driver would block the store's actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var id = new DataParameter("id", persistenceId);
        var rows = await Database.ReadAsync(
            connection => connection.QueryToListAsync(SerializedSnapshot.Read, SelectLatest, cancellationToken, id),
            cancellationToken);
        return rows.SingleOrDefault();
    }

    /// <summary>Saves a snapshot, replacing any with the same sequence number.</summary>
    private protected abstract Task StoreAsync(
        string persistenceId, SerializedSnapshot snapshot, CancellationToken cancellationToken);

    /// <summary>
    /// Deletes an actor's snapshots up to <paramref name="sequenceNumber"/>, but only if a newer snapshot exists. A promoted
    /// standby may lack the newer snapshot.
    /// </summary>
    private protected abstract Task DeleteUpToAsync(
        string persistenceId, long sequenceNumber, CancellationToken cancellationToken);
}

/// <summary>A row of the <c>snapshot</c> table.</summary>
/// <param name="SequenceNumber">The last record that the snapshot covers.</param>
/// <param name="Created">When the snapshot was saved, in UTC ticks.</param>
/// <param name="State">The serialized state.</param>
/// <param name="Manifest">The serializer manifest.</param>
/// <param name="Identifier">The serializer id.</param>
internal sealed record SerializedSnapshot(long SequenceNumber, long Created, byte[] State, string Manifest, int Identifier)
{
    public static SerializedSnapshot Read(DbDataReader row) => new(
        row.GetInt64(0), row.GetInt64(1), row.GetFieldValue<byte[]>(2), row.IsDBNull(3) ? "" : row.GetString(3), row.GetInt32(4));

    public static SerializedSnapshot Serialize(
        SnapshotMetadata metadata, object snapshot, Akka.Serialization.Serialization serialization)
    {
        var serializer = serialization.FindSerializerFor(snapshot);
        return new SerializedSnapshot(
            metadata.SequenceNr,
            metadata.Timestamp.Ticks,
            serializer.ToBinary(snapshot),
            Akka.Serialization.Serialization.ManifestFor(serializer, snapshot),
            serializer.Identifier);
    }
}
