using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Released;

// compat: 0.22
public sealed class MixedVersionErasureTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const string Email = "ida@example.com";
    private const string Review = "review.due";

    [Fact]
    public async Task During_an_upgrade_related_events_are_listed_and_mentions_are_erased_only_afterwards()
    {
        var database = await postgres.NewDatabaseAsync();
        var first = new NodeSetup { Database = database, Program = await ReleasedNode.GetProgramAsync() };
        using var old = new NodeProcess(first with { SeedNodes = [first.ContactPoint] });
        await old.StartAsync();
        await old.PutSubscriptionAsync("a", new { callback_url = "http://127.0.0.1:1/hook", event_types = Review });
        await SendAsync("own", new User("17", "Ida", Email), data: null);
        await SendAsync("same-id", new User("17", "Ida", ""), data: null);
        await SendAsync("mention", user: null, new { Reviewer = Email });
        await using var current = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await current.StartAsync();

        var (status, problem) = await EraseAsync(withMentions: true);
        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("0.22.0", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        var (_, erasure) = await EraseAsync(withMentions: false);
        Assert.Equal(["own"], IdsIn(erasure, "events"));
        Assert.Equal(["mention", "same-id"], IdsIn(erasure, "related"));

        old.Terminate();
        await old.ExitedAsync();
        await Eventually.TrueAsync(() => current.HasMembersAsync(1), "the older node has left");
        Assert.Equal(["mention"], IdsIn((await EraseAsync(withMentions: true)).Body, "events"));

        async Task SendAsync(string eventId, User? user, object? data)
        {
            var payload = TypedEvent.Create("a", eventId, Review, DateTimeOffset.UtcNow, user, data).Payload;
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/a/events")
            {
                Headers = { { "Idempotency-Key", eventId } },
                Content = JsonContent.Create(JsonElement.Parse(payload.Span)),
            };
            using var response = await old.Api.SendAsync(request);
            response.EnsureSuccessStatusCode();
        }

        async Task<(HttpStatusCode Status, JsonElement Body)> EraseAsync(bool withMentions)
        {
            var body = new { email = Email, with_mentions = withMentions };
            using var response = await current.Api.PostAsJsonAsync("/v1/erasures", body);
            return (response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>());
        }
    }

    private static IEnumerable<string?> IdsIn(JsonElement erasure, string field) =>
        erasure.GetProperty(field).EnumerateArray().Select(e => e.GetProperty("event_id").GetString()).Order();
}
