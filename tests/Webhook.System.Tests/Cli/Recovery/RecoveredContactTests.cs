using System.Text.Json;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Operations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Tests.Cli.Recovery;

public sealed class RecoveredContactTests
{
    /// <summary>Each subscription is named after what happened to it since the backup.</summary>
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Recovery_repeats_opt_outs_and_removals_from_the_audit_log_alone_and_keeps_a_later_verification()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        using var backup = new TempFolder();
        await node.StartAsync();
        foreach (var id in new[] { "declined", "returned", "overridden", "removed" })
        {
            await PutAsync(node, id, new { callback_url = "http://127.0.0.1:1/hook", contact_email = "ann@example.com" });
        }

        await node.StopAsync();
        CopyDatabase(node.Folder, backup.Path);
        await node.StartAsync();
        await SendAsync(node, HttpMethod.Delete, "returned");
        await PutAsync(node, "returned", new { callback_url = "http://127.0.0.1:1/hook" });
        foreach (var id in new[] { "declined", "declined", "returned", "overridden" })
        {
            var view = await node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(id), default);
            Assert.True(await node.Services.GetRequiredService<CustomerOperations>().OptOutAsync(view.Value!));
        }

        await VerifyAsync(node, "overridden");
        await SendAsync(node, HttpMethod.Delete, "removed");
        await SendAsync(node, HttpMethod.Post, "removed/remove");
        var audit = await SaveAuditLogAsync(node, backup);
        await node.StopAsync();
        CopyDatabase(backup.Path, node.Folder);

        Assert.Matches("2 opt-outs and 1 removal", await node.RunAsync(0, "recover", "--audit", audit));

        await node.StartAsync();
        Assert.Equal(["declined", "declined", "unverified"], await GetStatusesAsync(node, "declined", "returned", "overridden"));
        var removed = await SendAsync(node, HttpMethod.Get, "removed");
        Assert.Equal("Cancelled", removed.GetProperty("phase").GetString());
        Assert.DoesNotContain("ann@", $"{removed}", StringComparison.Ordinal);

        await VerifyAsync(node, "declined");
        await node.StopAsync();
        await node.RunAsync(0, "recover", "--audit", audit);
        await node.StartAsync();
        Assert.Equal(["verified"], await GetStatusesAsync(node, "declined"));
    }

    private static void CopyDatabase(string from, string to)
    {
        using var source = new SqliteConnection($"Data Source={Path.Combine(from, "webhook.db")};Pooling=false");
        using var target = new SqliteConnection($"Data Source={Path.Combine(to, "webhook.db")};Pooling=false");
        source.Open();
        source.BackupDatabase(target);
    }

    private static async Task<string> SaveAuditLogAsync(StoredNode node, TempFolder folder)
    {
        var log = "";
        await Eventually.TrueAsync(
            async () => (log = await node.Api.GetStringAsync(new Uri("/v1/audit", UriKind.Relative)))
                .Contains(AuditNames.RemoveCustomer, StringComparison.Ordinal),
            "the last entry is written");
        Assert.DoesNotContain("ann@", log, StringComparison.Ordinal);
        var path = Path.Combine(folder.Path, "audit.json");
        await File.WriteAllTextAsync(path, log);
        return path;
    }

    private static async Task<IEnumerable<string?>> GetStatusesAsync(StoredNode node, params string[] ids) =>
        (await Task.WhenAll(ids.Select(id => SendAsync(node, HttpMethod.Get, $"{id}/contact"))))
            .Select(contact => contact.GetProperty("status").GetString());

    private static Task<JsonElement> VerifyAsync(StoredNode node, string id) =>
        SendAsync(node, HttpMethod.Post, $"{id}/contact/verify", new { email = "ann@example.com", force = true });

    private static Task<JsonElement> PutAsync(StoredNode node, string id, object settings) =>
        SendAsync(node, HttpMethod.Put, id, settings);

    private static async Task<JsonElement> SendAsync(StoredNode node, HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, $"/v1/subscriptions/{path}");
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await node.Api.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text.Length == 0 ? default : JsonSerializer.Deserialize<JsonElement>(text);
    }
}
