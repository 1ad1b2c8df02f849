using System.Collections.Concurrent;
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
/// Compares a state in memory with the database, which may lack its latest records after a failover to a lagging standby, and
/// restores the state if <see cref="RepairRules"/> allows it.
/// </summary>
public sealed partial class LostRecords(Database database, KeyRing keys, TimeProvider clock, ILogger<LostRecords> log)
    : ILostRecords, IDisposable
{
    /// <summary>A failed restore is retried indefinitely, and only its latest attempts can have committed.</summary>
    private const int MaxAttempts = 8;

    private readonly LastRecords _lastRecords = new(database);

    /// <summary>After a failover, all subscriptions restore at once. This leaves connections for heartbeats and writes.</summary>
    private readonly SemaphoreSlim _slots = new(4);

    /// <summary>
    /// The times of this node's restores by persistence id, until an actor has recovered one. All nodes restore under the same
    /// writer name, which <c>database verify</c> relies on, so only the time identifies their records.
    /// </summary>
    private readonly ConcurrentDictionary<string, long[]> _restoredAt = new(StringComparer.Ordinal);

    public async Task<RepairDecision> RepairAsync(
        string subscriptionId, SubscriptionSnapshot known, Lineage lineage, long? otherOwnerAt = null)
    {
        var (id, sequence) = (SubscriptionActor.PersistenceIdOf(subscriptionId), known.State.LastRecord);
        // Every passivation comes here, so the usual case needs only one shared query.
        if (await _lastRecords.GetAsync(id) is { } last && last.SequenceNumber == sequence)
        {
            return Decide(new StoredJournal(new StoredRecord(sequence, last.Writer, last.Created), sequence, LastSnapshot: 0));
        }

        await _slots.WaitAsync();
        try
        {
            var decision = Decide(await database.ReadAsync(connection => ReadAsync(connection, id, sequence)));
            if (!MustWrite(decision))
            {
                return decision;
            }

            // The failover may also have lost the key that encrypted the secrets in this state. The call blocks its thread.
            await Task.Factory.StartNew(
                keys.RestoreLostKeys, CancellationToken.None,
                TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default);
            await database.WriteAsync(async connection =>
            {
                // Decide again in the transaction: a proxy may have sent the earlier queries to a replica.
                decision = Decide(await ReadAsync(connection, id, sequence));
                if (MustWrite(decision))
                {
                    await WriteAsync(connection, id, ResendRules.Prepare(known, decision.LastRecord), decision.LastRecord);
                }
            });
            if (MustWrite(decision))
            {
                LogRestored(subscriptionId, sequence - decision.LastRecord);
            }

            return decision;
        }
        finally
        {
            _slots.Release();
        }

        bool MustWrite(RepairDecision decision) => decision.Action == RepairAction.Restore && decision.LastRecord < sequence;

        RepairDecision Decide(StoredJournal stored)
        {
            var isOwnRestore = stored.Closest is { Writer: nameof(LostRecords), Created: var created }
                && _restoredAt.GetValueOrDefault(id, []).Contains(created);
            var decision = RepairRules.Decide(sequence, lineage, stored with { IsOwnRestore = isOwnRestore }, otherOwnerAt);
            if (decision.Action == RepairAction.None && otherOwnerAt is null)
            {
                _restoredAt.TryRemove(id, out _);
            }

            return decision;
        }
    }

    public void Dispose() => _slots.Dispose();

    private static async Task<StoredJournal> ReadAsync(DataConnection connection, string persistenceId, long sequence)
    {
        var records = connection.GetTable<JournalRecord>().Where(r => r.PersistenceId == persistenceId);
        var snapshots = connection.GetTable<SnapshotRecord>().Where(s => s.PersistenceId == persistenceId);
        var closest = await records.Where(r => r.SequenceNumber <= sequence)
            .OrderByDescending(r => r.SequenceNumber)
            .Select(r => new { r.SequenceNumber, r.Writer, r.Created })
            .FirstOrDefaultAsync();
        return new StoredJournal(
            closest is null ? null : new StoredRecord(closest.SequenceNumber, closest.Writer, closest.Created),
            await records.MaxAsync(r => (long?)r.SequenceNumber) ?? 0,
            await snapshots.MaxAsync(s => (long?)s.SequenceNumber) ?? 0);
    }

    private async Task WriteAsync(DataConnection connection, string persistenceId, SubscriptionSnapshot known, long highest)
    {
        var now = clock.GetUtcNow();
        _restoredAt.AddOrUpdate(persistenceId, [now.UtcTicks], (_, earlier) => [.. earlier.TakeLast(MaxAttempts), now.UtcTicks]);
        await connection
            .InsertOrReplaceAsync(new SnapshotRecord
            {
                PersistenceId = persistenceId,
                SequenceNumber = known.State.LastRecord,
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

    [LoggerMessage(
        LogLevel.Warning,
        "Subscription {Subscription}: restored the last {Count} records from memory. The database had lost them, probably in a "
            + "failover to a lagging standby"
    )]
    private partial void LogRestored(string subscription, long count);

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
