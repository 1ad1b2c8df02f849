using LinqToDB.Data;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Subscriptions.Verification;
using Webhook.Domain;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Implements <c>database repair</c>, <c>remove</c> and <c>add-key</c>. Nodes may be running meanwhile.</summary>
internal sealed class DatabaseRepair(
    WebhookOptions options, Database database, KeyRing keys, LinkRevocations links, AuditTable audit, TimeProvider clock)
    : IDatabaseRepair
{
    /// <summary>The tables besides the journal's that have rows of a subscription, with the column of its id.</summary>
    private static readonly (TableDefinition Table, string Column)[] SubscriptionRows =
    [
        (SubscriptionListTable.Definition, "id"),
        (RejectionCounts.Definition, "subscription"),
        (RejectionTable.Definition, "subscription"),
        (ContactTable.Definition, "id"),
        (CustomerOutageTable.Definition, "id"),
    ];

    /// <summary>
    /// Covers each damaged store's records with a snapshot that lists everything that the store could have remembered. Idle
    /// subscriptions passivate again by themselves. The record numbers stay, so a store that is running can continue.
    /// </summary>
    public async Task<IReadOnlyList<string>> RebuildShardingAsync(CancellationToken cancellation)
    {
        await using var reader = Node.OpenReadOnly(options.Persistence);
        var stored = await StoredSubscriptions.OpenAsync(reader, cancellation);
        var damaged = (await ShardingCheck.RunAsync(reader, stored, cancellation)).FindAll(store => store.Problem is not null);
        var members = damaged.ToDictionary(store => store.StoreId, _ => new List<string>());
        members.GetValueOrDefault(ShardingRecords.CoordinatorId)?.AddRange(ShardingRecords.Shards);
        if (damaged.Exists(store => store.StoreId != ShardingRecords.CoordinatorId))
        {
            var extractor = new SubscriptionMessageExtractor();
            await foreach (var id in stored.ReadIdsAsync(cancellation))
            {
                members.GetValueOrDefault(ShardingRecords.StoreIdOf(extractor.ShardId(id)))?.Add(id);
            }
        }

        foreach (var store in damaged)
        {
            await ReplaceSnapshotAsync(store, ShardingRecords.WriteNames(members[store.StoreId]), cancellation);
        }

        return damaged.ConvertAll(store => ShardingRecords.Describe(store.StoreId));
    }

    public async Task<bool> RemoveAsync(string id, Action confirm, CancellationToken cancellation)
    {
        if (!await Node.CreateVerifier(options).HasDamagedRecordsAsync(id, cancellation))
        {
            return false;
        }

        confirm();
        foreach (var (table, _) in SubscriptionRows)
        {
            await database.EnsureAsync(table, cancellation);
        }

        // The next subscription with this id may be another customer's, and would otherwise accept the old portal links.
        await links.RevokeAsync(id, cancellation);
        await database.WriteAsync(
            async connection =>
            {
                var persistenceId = SubscriptionActor.PersistenceIdOf(id);
                await DeleteAsync(connection, "journal", "persistence_id", persistenceId, cancellation);
                await DeleteAsync(connection, "snapshot", "persistence_id", persistenceId, cancellation);
                foreach (var (table, column) in SubscriptionRows)
                {
                    await DeleteAsync(connection, table.Name, column, id, cancellation);
                }
            },
            cancellation);
        var entry = new AuditEntry("command line", AuditNames.Remove, id, null, AuditEntry.Done)
        {
            Id = AuditEntry.NewId(clock.GetUtcNow(), 0),
        };
        await audit.WriteAsync([entry], cancellation);
        return true;
    }

    public bool AddKey(Action confirm)
    {
        if (!keys.Read().IsLockedOut)
        {
            return false;
        }

        confirm();
        keys.AddKey();
        return true;
    }

    private static Task<int> DeleteAsync(
        DataConnection connection, string table, string column, string id, CancellationToken cancellation) =>
        connection.ExecuteAsync($"DELETE FROM {table} WHERE {column} = @id", cancellation, new DataParameter("id", id));

    private Task ReplaceSnapshotAsync(ShardingCheck store, byte[] snapshot, CancellationToken cancellation)
    {
        const string columns = "persistence_id, sequence_number, created, snapshot, manifest, serializer_id";
        var (id, now) = (store.StoreId, clock.GetUtcNow().UtcTicks);
        var (row, values) = SqlRows.Build(
            [[id, store.LastRecord, now, snapshot, ShardingRecords.SnapshotManifestOf(id), ShardingRecords.SerializerId]]);
        return database.WriteAsync(
            async connection =>
            {
                await DeleteAsync(connection, "snapshot", "persistence_id", id, cancellation);
                await connection.ExecuteAsync($"INSERT INTO snapshot ({columns}) VALUES {row}", cancellation, values);
            },
            cancellation);
    }
}
