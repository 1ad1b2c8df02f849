using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Api;

public sealed class EventTypeTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";

    private static readonly string Typed =
        Encoding.UTF8.GetString(SampleEvent.Create(Course)).Replace(" é", "", StringComparison.Ordinal);
    private static readonly string Untyped = Encoding.UTF8.GetString(SampleLesson.Shortest.Span);

    private ApiNode Node => shared.Node;

    [Fact]
    public async Task A_subscription_receives_the_types_that_it_lists_and_lessons_then_name_their_type()
    {
        const string id = "types-delivered";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await Node.CreateAsync(id, endpoint.Url);
        await SendAsync(id, "before", Untyped);
        var (status, problem) = await SendAsync(id, "unselected", Typed);
        Assert.Equal((HttpStatusCode.NotFound, "type"), (status, $"{problem.GetProperty("field")}"));
        Assert.EndsWith("subscription-not-found", $"{problem.GetProperty("type")}", StringComparison.Ordinal);
        await Node.AwaitAsync(id, view => view.GetProperty("delivered").GetInt32() == 1, "the first lesson is delivered");

        var saved = await SelectAsync(id, Lesson, Course);
        await SendAsync(id, "typed", Typed);
        await SendAsync(id, "after", Untyped);
        await Node.AwaitAsync(id, view => view.GetProperty("delivered").GetInt32() == 3, "all are delivered");
        await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/test");

        Assert.Contains($"lacks {Course}", $"{saved.GetProperty("warning")}", StringComparison.Ordinal);
        var bodies = endpoint.All.Select(request => Encoding.UTF8.GetString(request.Body)).ToList();
        Assert.Equal([Untyped, Typed, $"{{\"type\":\"{Lesson}\",{Untyped[1..]}"], bodies.Take(3));
        Assert.StartsWith($"{{\"type\":\"{Lesson}\",\"user\":", bodies[3], StringComparison.Ordinal);
        Assert.Equal([Course], await ListTypesAsync(id, Course));
        Assert.Equal([null, null], await ListTypesAsync(id, Lesson));
    }

    [Fact]
    public async Task A_bad_event_is_stored_only_for_the_subscriptions_that_have_selected_its_type()
    {
        (string Id, string[]? Types, string[] Stored)[] customers =
        [
            ("types-no-list", null, ["lesson"]),
            ("types-only-lessons", [Lesson], ["lesson"]),
            ("types-courses", [Lesson, Course], ["course", "lesson", "name", "taken"]),
            ("types-others", ["user.updated"], ["name"]),
        ];
        foreach (var (id, types, _) in customers)
        {
            await Node.OkAsync(
                HttpMethod.Put, $"/v1/subscriptions/{id}", """{"callback_url":"https://example.com","pause":true}""");
            await SendAsync(id, "taken", Untyped);
            await SelectAsync(id, types);

            Assert.Equal(HttpStatusCode.Conflict, (await SendAsync(id, "taken", Typed)).Status);
            await RejectAsync(id, "course", $$"""{"type":"{{Course}}"}""");
            await RejectAsync(id, "name", """{"type":"ann@example.com"}""");
            await RejectAsync(id, "lesson", """{"lesson":{}}""");
        }

        Assert.True(await Node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));

        foreach (var (id, _, stored) in customers)
        {
            var rejections = (await Node.GetAsync($"/v1/subscriptions/{id}/rejections")).GetProperty("rejections")
                .EnumerateArray();
            Assert.Equal(stored, rejections.Select(rejection => $"{rejection.GetProperty("event_id")}").Order());
            Assert.All(rejections, rejection => Assert.Equal(
                $"{rejection.GetProperty("event_id")}" switch { "lesson" => null, "name" => "(invalid name)", _ => Course },
                TypeOf(rejection)));
        }
    }

    [Theory]
    [InlineData("types-bad", "[]")]
    [InlineData("types-bad", "[7]")]
    [InlineData("types-bad", "[null]")]
    [InlineData("types-bad", """["course completed"]""")]
    [InlineData("types-bad", "\"Lesson completed, Course completed\"")]
    [InlineData("_operations", """["course.completed"]""")]
    public async Task A_bad_list_is_rejected(string id, string list)
    {
        var (status, problem) = await Node.CallAsync(
            HttpMethod.Put, $"/v1/subscriptions/{id}", $$"""{"callback_url":"https://example.com","event_types":{{list}}}""");

        Assert.Equal((HttpStatusCode.UnprocessableEntity, "event_types"), (status, $"{problem.GetProperty("field")}"));
    }

    [Fact]
    public async Task Without_a_catalog_only_lessons_are_listed()
    {
        var listed = Assert.Single((await Node.GetAsync("/v1/event-types")).GetProperty("event_types").EnumerateArray());

        Assert.Equal((Lesson, Lesson), (TypeOf(listed), TypeOf(listed.GetProperty("example"))));
    }

    [Fact]
    public async Task OpenAPI_describes_typed_events_on_their_own_route_which_takes_its_example()
    {
        var document = await Node.GetAsync("/openapi/v1.json");
        var send = document.GetProperty("paths").GetProperty("/v1/subscriptions/{id}/typed-events");
        await Node.OkAsync(
            HttpMethod.Put, "/v1/subscriptions/types-route",
            $$"""{"callback_url":"https://example.com","pause":true,"event_types":["{{Course}}"]}""");

        foreach (var item in new[] { send, document.GetProperty("webhooks").GetProperty("typedEvent") })
        {
            var body = item.GetProperty("post").GetProperty("requestBody").GetProperty("content").GetProperty("application/json");
            Assert.Equal("#/components/schemas/TypedEvent", $"{body.GetProperty("schema").GetProperty("$ref")}");
            await Node.OkAsync(
                HttpMethod.Post, "/v1/subscriptions/types-route/typed-events", $"{body.GetProperty("example")}", "a");
        }

        var described = document.GetProperty("components").GetProperty("schemas").GetProperty("TypedEvent");
        Assert.Equal(
            JsonElement.Parse(Typed).EnumerateObject().Select(field => field.Name).Order(),
            described.GetProperty("properties").EnumerateObject().Select(field => field.Name).Order());
    }

    [Fact]
    public async Task An_operator_notification_is_shown_without_an_event_type_or_a_completion()
    {
        const string path = "/v1/subscriptions/_operations";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("_operations", endpoint.Url);
        var payload = """{"type":"subscription.suspended","timestamp":"2020-03-01T09:30:00Z","data":{}}"""u8.ToArray();
        var notification = new AcceptEvent("_operations", "note", payload) { HappenedAt = DateTimeOffset.UtcNow };
        await node.Services.GetRequiredService<SubscriptionClient>().AskAsync(notification, default);
        await node.AwaitAsync("_operations", view => view.GetProperty("delivered").GetInt32() == 1, "it is delivered");

        var listed = (await node.GetAsync($"{path}/events?state=delivered")).GetProperty("events")[0];
        var shown = await node.GetAsync($"{path}/events/note");

        Assert.All([listed, shown], e =>
            Assert.DoesNotContain(e.EnumerateObject(), field => field.Name is "type" or "completed_at" or "delay"));
    }

    private static string? TypeOf(JsonElement value) => value.TryGetProperty("type", out var type) ? type.GetString() : null;

    private async Task<IEnumerable<string?>> ListTypesAsync(string id, string search) =>
        (await Node.GetAsync($"/v1/subscriptions/{id}/events?state=delivered&search={search}"))
            .GetProperty("events").EnumerateArray().Select(TypeOf);

    private async Task RejectAsync(string id, string eventId, string payload) =>
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await SendAsync(id, eventId, payload)).Status);

    private Task<JsonElement> SelectAsync(string id, params string[]? types) =>
        Node.OkAsync(
            HttpMethod.Put, $"/v1/subscriptions/{id}",
            JsonSerializer.Serialize(new { event_types = types, without_lessons = true }));

    private Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(string id, string eventId, string payload) =>
        Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", payload, eventId);
}
