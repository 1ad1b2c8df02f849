using System.Text;
using System.Text.Json;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Cli.Recovery;

public sealed class RecoveryErasureTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Learners_are_erased_only_where_they_were_found_and_their_rejections_everywhere()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        foreach (var id in new[] { "a", "b", "c", "removed" })
        {
            await node.CreateSubscriptionAsync(id, "http://127.0.0.1:1/hook");
        }

        await SendAsync(node, "a", "ann");
        await SendAsync(node, "b", "ann");
        await SendAsync(node, "b", "ben");
        await SendAsync(node, "c", "kept");
        await SendAsync(node, "c", "ann", title: null);
        await SendAsync(node, "c", "kept", title: null);
        await SendAsync(node, "removed", "cem", title: null);
        await Eventually.TrueAsync(async () => await node.CountAsync("webhook_rejections") == 3, "the rejections are stored");
        await node.StopAsync();
        await node.ExecuteAsync("UPDATE webhook_rejections SET subscription = 'unknown' WHERE subscription = 'removed'");
        var list = Path.Combine(node.Folder, "learners.txt");
        await File.WriteAllLinesAsync(list, ["ANN@example.com", "ben", "cem@example.com", "nobody@example.com"]);

        var report = await node.RunAsync(0, "recover", "--erase", list);

        Assert.Contains("Erased 3 of 4 learners, with 5 events", report, StringComparison.Ordinal);
        Assert.Equal(1, await node.CountAsync("journal WHERE instr(message, CAST('@example.com' AS BLOB)) > 0"));
        Assert.Equal(0, await node.CountAsync("snapshot WHERE instr(snapshot, CAST('ann@' AS BLOB)) > 0"));
        Assert.Equal(1, await node.CountAsync("webhook_rejections"));
        Assert.Equal(3, await node.CountAsync("webhook_audit WHERE detail LIKE '%searched only%'"));
        Assert.Equal(3, await node.CountAsync("webhook_audit WHERE detail LIKE 'events:%'"));
        Assert.Equal(1, await node.CountAsync("webhook_audit WHERE detail LIKE '%rejected events: 2'"));
    }

    [Fact]
    public async Task A_learner_who_has_only_rejections_is_erased()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", "http://127.0.0.1:1/hook");
        await SendAsync(node, "a", "ann", title: null);
        await Eventually.TrueAsync(async () => await node.CountAsync("webhook_rejections") == 1, "the rejection is stored");
        await node.StopAsync();
        var list = Path.Combine(node.Folder, "learners.txt");
        await File.WriteAllTextAsync(list, "ann@example.com");

        await node.RunAsync(0, "recover", "--erase", list);

        Assert.Equal(0, await node.CountAsync("webhook_rejections"));
    }

    [Fact]
    public async Task Related_events_are_listed_and_stay_unless_a_line_asks_for_them()
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        foreach (var id in new[] { "a", "b" })
        {
            var settings = new { callback_url = "http://127.0.0.1:1/hook", event_types = "review.due" };
            (await node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode();
        }

        foreach (var name in new[] { "ann", "ben" })
        {
            await SendReviewAsync("a", $"own-{name}", new { id = name, name, email = $"{name}@example.com" }, data: null);
            await SendReviewAsync("a", $"same-id-{name}", new { id = name, name }, data: null);
            await SendReviewAsync("b", $"mention-{name}", user: null, new { reviewer = $"{name}@example.com" });
        }

        await node.StopAsync();
        var list = Path.Combine(node.Folder, "learners.txt");
        await File.WriteAllLinesAsync(list, ["ann@example.com", "ben@example.com --with-mentions", "ben"]);

        var report = await node.RunAsync(0, "recover", "--erase", list);

        Assert.Matches("(?s)b  mention-ann.*--with-mentions.*a  same-id-ann.*--id=ann --subscription=a", report);
        Assert.DoesNotMatch("-ben|ann@", report);
        Assert.Contains("Erased 3 of 3 learners, with 4 events", report, StringComparison.Ordinal);
        Assert.Equal(1, await node.CountAsync("journal WHERE instr(message, CAST('ann@' AS BLOB)) > 0"));
        Assert.Equal(0, await node.CountAsync("journal WHERE instr(message, CAST('ben@' AS BLOB)) > 0"));
        Assert.Equal(1, await node.CountAsync("webhook_audit WHERE detail LIKE 'events: 1%with mentions, searched only b'"));

        async Task SendReviewAsync(string subscription, string eventId, object? user, object? data)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{subscription}/events");
            request.Headers.Add("Idempotency-Key", eventId);
            request.Content = JsonContent.Create(new { type = "review.due", timestamp = "2026-01-01T00:00:00Z", user, data });
            using var response = await node.Api.SendAsync(request);
            response.EnsureSuccessStatusCode();
        }
    }

    private static async Task SendAsync(StoredNode node, string subscription, string learner, string? title = "Fire Safety")
    {
        var payload = new
        {
            user = new { id = learner, name = "A Learner", email = $"{learner}@example.com" },
            lesson = new { id = "1", title },
            completed_at = "2026-01-01T00:00:00Z",
        };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{subscription}/events");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        request.Content = new StringContent(JsonSerializer.Serialize(payload), Encoding.UTF8, "application/json");
        using var response = await node.Api.SendAsync(request);
        Assert.Equal(title is not null, response.IsSuccessStatusCode);
    }
}
