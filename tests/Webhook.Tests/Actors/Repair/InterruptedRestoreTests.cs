using Microsoft.Extensions.Logging.Testing;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

/// <summary>A failed write stops an actor during its restore, so the next incarnation compares the same state.</summary>
public sealed class InterruptedRestoreTests
{
    [Fact]
    public async Task A_node_does_not_take_its_own_restore_for_another_writer()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await DatabaseSchema.CreateAsync(database, []);
        var keys = new KeyRing(new SecretsOptions(), folder.Path, database);
        var log = new FakeLogger<LostRecords>();
        using var node = new LostRecords(database, keys, TimeProvider.System, log);
        using var otherNode = new LostRecords(database, keys, TimeProvider.System, log);
        var state = TestSubscription.Active().Machine.Snapshot;
        var lineage = Lineage.None.WithRecord(1, "stopped-incarnation");

        Assert.Equal(new RepairDecision(RepairAction.Restore, 0), await node.RepairAsync("a", state, lineage));

        Assert.Equal(new RepairDecision(RepairAction.Restore, 1), await node.RepairAsync("a", state, lineage));
        Assert.Equal(RepairAction.Resend, (await otherNode.RepairAsync("a", state, lineage)).Action);
        var recovered = Lineage.None.ExistingAt(DateTime.UtcNow.Ticks);
        Assert.Equal(RepairAction.None, (await node.RepairAsync("a", state, recovered)).Action);
        Assert.Contains("restored", Assert.Single(log.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
    }
}
