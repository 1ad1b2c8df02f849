using LinqToDB.Data;
using LinqToDB.Mapping;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Bench.Running;

/// <summary>Builds journal and snapshot rows in the node's formats, and inserts them in bulk.</summary>
internal static class SeedRows
{
    public const int RecordsPerTransaction = 2_000;
    public const int SubscriptionsPerTransaction = 100;

    public static JournalRecord FromRecord(string subscription, long number, SubscriptionEvent record) => new()
    {
        PersistenceId = SubscriptionActor.PersistenceIdOf(subscription),
        SequenceNumber = number,
        Created = record.At.UtcTicks,
        Message = JournalRecords.Table.Write(record),
        Manifest = JournalRecords.Table.ManifestOf(record),
        Identifier = JournalSerializer.Number,
        Writer = Guid.Empty.ToString(),
    };

    public static SnapshotRow FromSnapshot(string subscription, SubscriptionSnapshot snapshot) => new(
        SubscriptionActor.PersistenceIdOf(subscription), snapshot.State.LastRecord, DateTimeOffset.UtcNow.UtcTicks,
        JournalRecords.Table.Write(snapshot), JournalRecords.Table.ManifestOf(snapshot), JournalSerializer.Number);

    /// <summary>Builds each chunk while the database is storing the previous one.</summary>
    public static async Task CopyAsync<T>(Database database, IEnumerable<T[]> chunks, CancellationToken cancellation)
        where T : class
    {
        var type = database.Provider == DatabaseProvider.PostgreSql ? BulkCopyType.ProviderSpecific : BulkCopyType.MultipleRows;
        var options = new BulkCopyOptions(BulkCopyType: type);
        var writing = Task.CompletedTask;
        foreach (var rows in chunks)
        {
            await writing;
            writing = Task.Run(
                () => database.WriteAsync(connection => connection.BulkCopyAsync(options, rows, cancellation), cancellation),
                cancellation);
        }

        await writing;
    }
}

[Table("snapshot")]
internal sealed record SnapshotRow(
    [property: Column("persistence_id")] string PersistenceId,
    [property: Column("sequence_number")] long SequenceNumber,
    [property: Column("created")] long Created,
    [property: Column("snapshot")] byte[] Snapshot,
    [property: Column("manifest")] string Manifest,
    [property: Column("serializer_id")] int SerializerId);
