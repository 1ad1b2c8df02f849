using LinqToDB.Data;
using Webhook.Cluster.Hosting;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

public sealed class CopiedTablesTests
{
    [Fact]
    public async Task Every_table_is_either_copied_or_deliberately_left_out()
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        await DatabaseSchema.CreateAsync(database, [.. SchemaCreationService.AllTables]);

        var tables = await database.ReadAsync(connection => connection.QueryToListAsync<string>(
            "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%'"));

        string[] leftOut = ["tags", "webhook_keys", "webhook_members", "webhook_probe", "webhook_epoch", "webhook_totals"];
        Assert.Equal(tables.Order(), DatabaseCopy.Copied.Select(table => table.Name).Concat(leftOut).Order());
    }
}
