using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

// compat: 0.22
public sealed class MixedVersionRejectionTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task A_corrected_event_resolves_its_rejection_while_an_older_node_owns_the_subscription()
    {
        var database = await postgres.NewDatabaseAsync();
        var first = new NodeSetup { Database = database, Program = await ReleasedNode.GetProgramAsync() };
        using var old = new NodeProcess(first with { SeedNodes = [first.ContactPoint] });
        await old.StartAsync();
        await old.PutSubscriptionAsync("a", new { callback_url = "http://127.0.0.1:1/hook" });
        await using var current = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await current.StartAsync();
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await SendAsync(completedAt: "soon"));
        await Eventually.TrueAsync(async () => await CountUnresolvedAsync() == 1, "the rejection is listed");

        Assert.Equal(HttpStatusCode.Accepted, await SendAsync(completedAt: "2026-03-01T09:30:00Z"));

        await Eventually.TrueAsync(async () => await CountUnresolvedAsync() == 0, "the rejection is resolved");
        var view = await current.Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/a");
        Assert.Contains(view.GetProperty("node").GetString()!, first.ContactPoint, StringComparison.Ordinal);

        async Task<HttpStatusCode> SendAsync(string completedAt)
        {
            var user = new { id = "1", name = "" };
            var lesson = new { user, lesson = new { id = "1", title = "T" }, completed_at = completedAt };
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/a/events")
            {
                Headers = { { "Idempotency-Key", "event-1" } },
                Content = JsonContent.Create(lesson),
            };
            using var response = await current.Api.SendAsync(request);
            return response.StatusCode;
        }

        async Task<int> CountUnresolvedAsync() =>
            (await current.Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/a/rejections?unresolved=true"))
                .GetProperty("rejections").GetArrayLength();
    }
}
