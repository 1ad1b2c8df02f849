using LinqToDB;
using LinqToDB.Async;
using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Restores a subscription's state if the database lacks its latest records, as after a failover to a lagging standby.
/// </summary>
public sealed class LostRecords(Database database, KeyRing keys, TimeProvider clock) : ILostRecords, IDisposable
{
    private readonly HighestSequenceNumbers _highest = new(database);

    /// <summary>After a failover, all subscriptions restore at once. This leaves connections for heartbeats and writes.</summary>
    private readonly SemaphoreSlim _slots = new(4);

    public async Task<long> RestoreAsync(string subscriptionId, SubscriptionSnapshot known)
    {
        var id = SubscriptionActor.PersistenceIdOf(subscriptionId);
        if (await _highest.GetAsync(id) >= known.State.Sequence)
        {
            return 0;
        }

        await _slots.WaitAsync();
        try
        {
            // The failover may also have lost the key that encrypted the secrets in this state. The call blocks its thread.
            await Task.Factory.StartNew(
                keys.RestoreLostKeys, CancellationToken.None,
                TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default);
            return await WriteIfMissingAsync(id, known);
        }
        finally
        {
            _slots.Release();
        }
    }

    public void Dispose() => _slots.Dispose();

    private async Task<long> WriteIfMissingAsync(string id, SubscriptionSnapshot known)
    {
        var last = known.State.Sequence;
        var missing = 0L;
        await database
            .WriteAsync(async connection =>
            {
                // Check again in the transaction: a proxy may have sent the first query to a replica.
                var highest = await HighestAsync(connection, id);
                if (highest < last)
                {
                    missing = last - highest;
                    await WriteAsync(connection, id, known, highest);
                }
            });
        return missing;
    }

    private static async Task<long> HighestAsync(DataConnection connection, string persistenceId) =>
        await connection.GetTable<JournalRecord>()
            .Where(r => r.PersistenceId == persistenceId)
            .MaxAsync(r => (long?)r.SequenceNumber)
             ?? 0;

    private async Task WriteAsync(DataConnection connection, string persistenceId, SubscriptionSnapshot known, long highest)
    {
        var now = clock.GetUtcNow();
        await connection
            .InsertOrReplaceAsync(new SnapshotRecord
            {
                PersistenceId = persistenceId,
                SequenceNumber = known.State.Sequence,
                Created = now.UtcTicks,
                Snapshot = JournalRecords.Table.Write(known),
                Manifest = JournalRecords.Table.ManifestOf(known),
                Identifier = JournalSerializer.Number,
            });
        foreach (var (number, record) in known.RecordsAfter(highest, now))
        {
            await connection
                .InsertAsync(new JournalRecord
                {
                    PersistenceId = persistenceId,
                    SequenceNumber = number,
                    Created = now.UtcTicks,
                    Message = JournalRecords.Table.Write(record),
                    Manifest = JournalRecords.Table.ManifestOf(record),
                    Identifier = JournalSerializer.Number,
                    Writer = nameof(LostRecords),
                });
        }
    }

    /// <summary>The snapshot store's table in Akka.Persistence.Sql's <c>default</c> mapping.</summary>
    [Table("snapshot")]
    private sealed class SnapshotRecord
    {
        [Column("persistence_id"), PrimaryKey(0), NotNull]
        public string PersistenceId { get; set; } = "";

        [Column("sequence_number"), PrimaryKey(1)]
        public long SequenceNumber { get; set; }

        [Column("created")]
        public long Created { get; set; }

        [Column("snapshot"), NotNull]
        public byte[] Snapshot { get; set; } = [];

        [Column("manifest"), NotNull]
        public string Manifest { get; set; } = "";

        [Column("serializer_id")]
        public int Identifier { get; set; }
    }
}
