using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

public sealed class JournalHealthCheckTests
{
    [Fact]
    public async Task A_missing_table_is_no_longer_reported_once_it_has_been_created()
    {
        using var nodeFolder = new TempFolder();
        using var folder = new TempFolder();
        await using var node = await TestNode.StartAsync(nodeFolder.Path);
        var database = folder.OpenDatabase();
        var check = new JournalHealthCheck(database);
        Assert.Contains("missing", (await check.CheckAsync(node.System, default)).Description, StringComparison.Ordinal);

        await DatabaseSchema.CreateAsync(database, []);

        Assert.Equal(HealthStatus.Healthy, (await check.CheckAsync(node.System, default)).Status);
    }
}
