using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Rejections;

namespace Webhook.Tests.Subscriptions.Rejections;

public sealed class RejectionSearchTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Path = "/v1/subscriptions/rejection-search";

    [Fact]
    public async Task Words_may_be_spread_over_a_rejections_learner_lesson_and_event_id()
    {
        var node = shared.Node;
        await node.OkAsync(HttpMethod.Put, Path, """{"callback_url":"https://example.com/hook","pause":true}""");
        await SendAsync("queued", "u-77", "Ines Okafor", "Fire Safety", "2026-01-01T00:00:00Z");
        await SendAsync("regrade-8", "u-77", "Ines Okafor", "GDPR Basics", "?");
        await SendAsync("regrade-9", "u-77", "Ines Okafor", "Forklifts", "?");
        await SendAsync("other", "u-78", "Bob Lee", "GDPR Basics", "?");
        Assert.True(await node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));

        (string Search, string Found)[] searches =
        [
            ("Ines Okafor", "regrade-9 regrade-8"), ("Ines Okafor GDPR", "regrade-8"), ("basics, okafor", "regrade-8"), ("u-77 GDPR", "regrade-8"),
            ("Okafor regrade-9", "regrade-9"), ("Okafor Welding", ""), ("Nobody GDPR", ""),
        ];
        foreach (var (search, expected) in searches)
        {
            var page = await node.GetAsync($"{Path}/events?state=all&search={Uri.EscapeDataString(search)}");
            var found = page.TryGetProperty("rejected", out var rejected) ? rejected.EnumerateArray().Select(r => $"{r.GetProperty("event_id")}") : [];
            Assert.Equal((search, expected), (search, string.Join(' ', found)));
        }

        Task SendAsync(string eventId, string id, string name, string title, string completedAt) => node.CallAsync(
            HttpMethod.Post, $"{Path}/events",
            JsonSerializer.Serialize(new
            {
                user = new { id, name, email = $"{id}@example.com" },
                lesson = new { id = "1", title },
                completed_at = completedAt
            }),
            eventId);
    }
}
