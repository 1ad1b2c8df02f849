using System.Xml.Linq;
using Webhook.Cluster.Security.Encryption;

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
}
