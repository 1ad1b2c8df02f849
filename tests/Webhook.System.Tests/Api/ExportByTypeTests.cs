using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Persistence;

namespace Webhook.Tests.Api;

public sealed class ExportByTypeTests
{
    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task An_export_by_type_wakes_no_subscription_that_a_current_row_rules_out(string provider)
    {
        using var folder = new TempFolder();
        var database = await EmptyDatabase.CreateAsync(provider, folder);
        await using var node = await ApiNode.StartAsync(
            folder, $"--Webhook:Persistence:Provider={provider}",
            $"--Webhook:Persistence:ConnectionString={database.ConnectionString}");
        string[] ids = ["courses", "current", "lessons", "stale", "stale-lessons"];
        foreach (var id in ids)
        {
            var types = id.EndsWith("lessons", StringComparison.Ordinal) ? null : "course.completed";
            await node.OkAsync(
                HttpMethod.Put, $"/v1/subscriptions/{id}",
                JsonSerializer.Serialize(new { callback_url = "https://example.com", event_types = types }));
        }

        var listed = node.Services.GetRequiredService<ListedTypes>();
        await Eventually.TrueAsync(async () => (await listed.ReadAsync(ids, default)).Count == ids.Length, "all are listed");
        // Only its actor knows that "current" selects courses, so it is exported only if it is woken.
        await RunAsync("UPDATE webhook_subscriptions SET event_types = NULL WHERE id IN ('current', 'stale')");
        await RunAsync("UPDATE webhook_subscriptions SET sequence_number = 0, details_sequence = 0 WHERE id LIKE 'stale%'");

        var page = await node.GetAsync("/v1/export?types=course.completed,badge.earned");

        var exported = page.GetProperty("subscriptions").EnumerateArray().Select(row => row.GetProperty("id").GetString());
        Assert.Equal(["courses", "stale"], exported);

        Task RunAsync(string sql) =>
            node.Services.GetRequiredService<Database>().WriteAsync(connection => connection.ExecuteAsync(sql));
    }
}
