using System.Net;
using System.Text;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

public sealed class MixedVersionEventTypeTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const string Course = "course.completed";

    private static readonly string[] Types = [Course, "lesson.completed"];

    [Fact]
    [Trait("Category", "Gate")]
    public async Task During_an_upgrade_no_list_is_saved_and_no_typed_event_reaches_a_customer_without_one()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var database = await postgres.NewDatabaseAsync();
        var first = new NodeSetup { Database = database, Program = await ReleasedNode.GetProgramAsync() };
        using var old = new NodeProcess(first with { SeedNodes = [first.ContactPoint] });
        await old.StartAsync();
        await old.PutSubscriptionAsync("a", new { callback_url = endpoint.Url });
        await old.HandOverUntilAcceptedAsync("a", "before");
        await using var current = new LocalNode(new NodeSetup { Database = database, SeedNodes = [first.ContactPoint] });
        await current.StartAsync();

        using var refused = await current.Api.PutAsJsonAsync("/v1/subscriptions/a", new { event_types = Types });
        Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
        Assert.Contains("0.22.0", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        // The older owner drops the event, so it gets no final receipt until the shard has moved.
        var early = await SendTypedAsync(current, "early");
        Assert.True(early is HttpStatusCode.ServiceUnavailable or HttpStatusCode.NotFound, $"{early}");
        await current.HandOverUntilAcceptedAsync("a", "during");

        old.Terminate();
        await old.ExitedAsync();
        await Eventually.TrueAsync(() => current.HasMembersAsync(1), "the older node has left");
        await current.HandOverUntilAcceptedAsync("a", "after");
        Assert.Equal(HttpStatusCode.NotFound, await SendTypedAsync(current, "early"));
        await Eventually.TrueAsync(() => endpoint.Distinct == 3, "the lessons arrive");
        await current.PutSubscriptionAsync("a", new { event_types = Types });
        Assert.Equal(HttpStatusCode.Accepted, await SendTypedAsync(current, "late"));
        await Eventually.TrueAsync(() => endpoint.Distinct == 4, "the typed event arrives");

        Assert.Equal(
            [("before", null), ("during", null), ("after", null), ("late", Course)],
            endpoint.All.Select(post => (post.WebhookId, TypeOf(post.Body))).Distinct());
    }

    private static string? TypeOf(byte[] body) =>
        JsonElement.Parse(body).TryGetProperty("type", out var type) ? type.GetString() : null;

    private static async Task<HttpStatusCode> SendTypedAsync(LocalNode node, string eventId)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/a/events")
        {
            Headers = { { "Idempotency-Key", eventId } },
            Content = new StringContent(Encoding.UTF8.GetString(SampleEvent.Create(Course)), Encoding.UTF8, "application/json"),
        };
        using var response = await node.Api.SendAsync(request);
        return response.StatusCode;
    }
}
