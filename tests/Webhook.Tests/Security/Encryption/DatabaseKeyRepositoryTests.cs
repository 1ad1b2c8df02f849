using System.Xml.Linq;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Security.Encryption;

public sealed class DatabaseKeyRepositoryTests
{
    [Fact]
    public async Task Key_that_the_database_has_lost_is_restored_for_all_nodes()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        var creator = new DatabaseKeyRepository(database, _ => null);
        var reader = new DatabaseKeyRepository(database, _ => null);
        creator.Add("key-1", new XElement("key"));
        var keys = reader.ReadAll();
        Assert.Single(keys);

        foreach (var node in new[] { creator, reader })
        {
            await database.ExecuteAsync("DELETE FROM webhook_keys", []);
            node.ReadAll();
            Assert.Equal(keys, new DatabaseKeyRepository(database, _ => null).ReadAll());
        }
    }

    [Fact]
    public async Task Key_that_a_failover_has_lost_is_back_as_soon_as_a_subscriptions_state_is_restored()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await DatabaseSchema.CreateAsync(database, []);
        var keys = new KeyRing(new SecretsOptions(), dataFolder: null, database);
        var otherNode = new DatabaseKeyRepository(database, _ => null);
        keys.Read();
        await database.ExecuteAsync("DELETE FROM webhook_keys", []);
        Assert.Empty(otherNode.ReadAll());
        var created = new SubscriptionCreated(1, new("https://example.com/hook", null, 1, null, null, null), default);
        var lost = new SubscriptionSnapshot(SubscriptionRules.Apply(SubscriptionState.Initial, created), []);
        using var records = new LostRecords(database, keys, TimeProvider.System, NullLogger<LostRecords>.Instance);

        var decision = await records.RepairAsync("customer-1", lost, Lineage.None);

        Assert.Equal(RepairAction.Restore, decision.Action);
        Assert.Single(otherNode.ReadAll());
    }
}
