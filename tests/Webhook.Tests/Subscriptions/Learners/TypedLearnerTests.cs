using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.Learners;

public sealed class TypedLearnerTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Course = "course.completed";

    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData("id", "typed-7")]
    [InlineData("email", "typed-7@example.com")]
    public async Task A_learners_typed_events_are_found_and_erased_in_every_state_and_events_without_a_user_stay(
        string key, string value)
    {
        var id = $"typed-learner-{key}";
        var path = $"/v1/subscriptions/{id}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.OkAsync(HttpMethod.Put, path, $$"""
            {"callback_url": "{{endpoint.Url}}", "event_types": ["{{Course}}"],
             "expressions": {"{{Course}}": {"filter": "data.state != 'filtered'", "transformation": null} } }
            """);
        await DeliverAsync("summarized");
        var client = _node.Services.GetRequiredService<SubscriptionClient>();
        Assert.False((await client.AskAsync(new DeleteExpired(id, DateTimeOffset.UtcNow.AddDays(1)), default)).IsRejected);
        await DeliverAsync("delivered");
        await DeliverAsync("filtered");
        await _node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await SendAsync("queued");
        await SendAsync("rejected", timestamp: "yesterday");
        Assert.True(await _node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        (string, string, string?)[] expected =
        [
            ("delivered", "delivered", Course), ("filtered", "filtered", Course), ("queued", "undelivered", Course),
            ("rejected", "rejected", Course), ("summarized", "delivered", null),
        ];

        Assert.Equal(expected, await ListAsync("/v1/learners/search"));
        Assert.Equal(expected, await ListAsync("/v1/erasures"));

        Assert.Empty(await ListAsync("/v1/learners/search"));
        foreach (var state in new[] { "delivered", "filtered", "queued" })
        {
            Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Get, $"{path}/events/{state}")).Status);
            await _node.GetAsync($"{path}/events/no-user-{state}");
        }

        var rejection = Assert.Single((await _node.GetAsync($"{path}/rejections")).GetProperty("rejections").EnumerateArray());
        Assert.Equal("no-user-rejected", rejection.GetProperty("event_id").GetString());
        var statement = await _node.Http.GetStringAsync(new Uri($"{path}/statement", UriKind.Relative));
        Assert.Contains("no-user-summarized", statement, StringComparison.Ordinal);

        async Task DeliverAsync(string state)
        {
            await SendAsync(state);
            await _node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
        }

        // The event without a user has the same id and address in its data.
        async Task SendAsync(string state, string timestamp = "2026-03-01T09:30:00Z")
        {
            var user = new { id = "typed-7", name = "Ann", email = "typed-7@example.com" };
            var own = new { type = Course, timestamp, user, data = new { state } };
            var other = new { type = Course, timestamp, data = new { state, author = user } };
            await _node.CallAsync(HttpMethod.Post, $"{path}/events", JsonSerializer.Serialize(own), state);
            await _node.CallAsync(HttpMethod.Post, $"{path}/events", JsonSerializer.Serialize(other), $"no-user-{state}");
        }

        async Task<(string, string, string?)[]> ListAsync(string route)
        {
            var query = new Dictionary<string, string?> { [key] = value, ["subscription"] = id };
            var events = new List<JsonElement>();
            do
            {
                var page = await _node.OkAsync(HttpMethod.Post, route, JsonSerializer.Serialize(query));
                events.AddRange(page.GetProperty("events").EnumerateArray());
                query["after"] = page.GetProperty("next").GetString();
            }
            while (query["after"] is not null);

            return [.. events.Select(Describe).Distinct().Order()];
        }
    }

    private static (string, string, string?) Describe(JsonElement e) => (
        $"{e.GetProperty("event_id")}", $"{e.GetProperty("state")}", e.TryGetProperty("type", out var type) ? $"{type}" : null);
}
