using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Messages;

namespace Webhook.Tests.Subscriptions.Rejections;

[HasSystemTests]
public sealed class TypedRejectionTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Course = "course.completed";
    private const string Time = "2026-03-01T09:30:00Z";

    private ApiNode Node => shared.Node;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_event_of_the_same_type_resolves_a_rejection(bool isPaused)
    {
        const string types = $"lesson.completed,{Course},other";
        var id = $"same-type-{isPaused}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var user = new { id, name = "" };
        var lesson = new { user, lesson = new { id = "1", title = "T" }, completed_at = Time };
        var course = new { type = Course, timestamp = Time, user };
        var misnamed = new { event_type = Course, timestamp = Time, user };
        (string EventId, object Rejected, object Accepted)[] events =
        [
            ("lesson-lesson", lesson with { completed_at = "" }, lesson),
            ("lesson-course", lesson with { completed_at = "" }, course),
            ("course-course", course with { timestamp = "" }, course),
            ("course-lesson", course with { timestamp = "" }, lesson),
            ("course-other", course with { timestamp = "", type = "other" }, course),
            ("misnamed-course", misnamed, course),
            ("misnamed-lesson", misnamed, lesson),
        ];
        var subscriptions = events.ToDictionary(e => e.EventId, e => $"{id}-{e.EventId}");
        foreach (var (eventId, rejected, accepted) in events)
        {
            var subscription = subscriptions[eventId];
            await PutAsync(subscription, new { callback_url = endpoint.Url, event_types = types, pause = isPaused });
            Assert.Equal(HttpStatusCode.UnprocessableEntity, await SendAsync(subscription, eventId, rejected));
            Assert.Equal(HttpStatusCode.Accepted, await SendAsync(subscription, eventId, accepted));
            await Node.AwaitAsync(subscription, view => isPaused || view.GetProperty("delivered").GetInt32() == 1, "delivered");
        }

        await ResolveAsync();

        string[] open = ["course-lesson", "course-other", "lesson-course", "misnamed-lesson"];
        var unresolved = await Task.WhenAll(subscriptions.Values.Select(ListUnresolvedAsync));
        Assert.Equal(open, unresolved.SelectMany(ids => ids).Order(StringComparer.Ordinal));
        var found = await Node.OkAsync(HttpMethod.Post, "/v1/learners/search", $$"""{"id":"{{id}}"}""");
        Assert.Equal(open, IdsOf(found.GetProperty("events").EnumerateArray().Where(IsRejected)));

        static bool IsRejected(JsonElement e) => e.GetProperty("state").GetString() == "rejected";
    }

    [Fact]
    public async Task A_misnamed_type_field_concerns_only_those_who_select_other_types_and_a_wrapped_lesson_everyone()
    {
        await PutAsync("misnamed-no-list", new { callback_url = "https://example.com" });
        await PutAsync("misnamed-list", new { callback_url = "https://example.com", event_types = $"lesson.completed,{Course}" });
        foreach (var id in new[] { "misnamed-no-list", "misnamed-list" })
        {
            await SendAsync(id, "misnamed", new { event_type = Course, timestamp = Time, data = new { course = 3 } });
            await SendAsync(id, "wrapped", new { timestamp = Time, data = new { lesson = new { id = "1" } } });
        }

        Assert.Equal(["wrapped"], await ListUnresolvedAsync("misnamed-no-list"));
        Assert.Equal(["misnamed", "wrapped"], await ListUnresolvedAsync("misnamed-list"));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("remoting")]
    public async Task A_once_accepted_event_of_an_unselected_type_is_a_problem_until_it_is_accepted(string way)
    {
        var id = $"resent-unselected-{way}";
        await PutAsync(id, new { callback_url = "https://example.com", pause = true });
        await using var sender = Connect(way);
        var lost = TypedEvent.Create(id, "lost", Course, DateTimeOffset.UtcNow).AsOnceAccepted();

        await sender.SendAsync(TypedEvent.Create(id, "never-accepted", Course, DateTimeOffset.UtcNow));
        Assert.Equal("type", Assert.IsType<Rejected>(await sender.SendAsync(lost)).Field);

        await Eventually.TrueAsync(async () => await ListUnresolvedAsync(id) is [_, ..], "the report arrives");
        Assert.Equal(["lost"], await ListUnresolvedAsync(id));
        var view = await Node.GetAsync($"/v1/subscriptions/{id}");
        Assert.Equal("rejected", Assert.Single(view.GetProperty("problems").EnumerateArray()).GetProperty("kind").GetString());
        Assert.Matches($"{Course}.*Select.*outbox retry", view.GetProperty("rejected").GetProperty("detail").GetString());

        await PutAsync(id, new { event_types = $"lesson.completed,{Course}" });
        Assert.IsType<Accepted>(await sender.SendAsync(lost));
        await ResolveAsync();

        Assert.Empty((await Node.GetAsync($"/v1/subscriptions/{id}")).GetProperty("problems").EnumerateArray());
    }

    [Fact]
    [SystemTest]
    public async Task A_senders_flood_of_invalid_typed_events_does_not_use_up_its_reports_of_lessons()
    {
        const string id = "flooded-reports";
        await PutAsync(id, new { callback_url = "https://example.com" });
        await using var sender = Connect("http");
        for (var i = 0; i < 11_000; i++)
        {
            await sender.SendAsync(TypedEvent.Create(id, $"typed-{i}", Course, timestamp: default));
        }

        for (var i = 0; i < 200; i++)
        {
            await sender.SendAsync(new RenderedEvent(id, $"lesson-{i}", """{"lesson":{}}"""u8.ToArray()));
        }

        await Eventually.TrueAsync(async () => (await ListUnresolvedAsync(id)).Count == 200, "all lessons are listed");
    }

    private static List<string> IdsOf(IEnumerable<JsonElement> events) =>
        [.. events.Select(e => e.GetProperty("event_id").GetString()!).Order(StringComparer.Ordinal)];

    private LessonEventSender Connect(string way) => LessonEventSender.Connect(way == "http"
        ? new LessonEventSenderOptions { Url = $"{Node.Http.BaseAddress}" }
        : new LessonEventSenderOptions { ContactPoints = [Node.Address] });

    private Task<JsonElement> PutAsync(string id, object settings) =>
        Node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));

    private async Task<HttpStatusCode> SendAsync(string id, string eventId, object payload) =>
        (await Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", JsonSerializer.Serialize(payload), eventId))
        .Status;

    private async Task ResolveAsync()
    {
        Assert.True(await Node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        using var resolver = ActivatorUtilities.CreateInstance<RejectionResolver>(Node.Services);
        await resolver.RunOnceAsync(default);
    }

    private async Task<List<string>> ListUnresolvedAsync(string id)
    {
        Assert.True(await Node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        var list = await Node.GetAsync($"/v1/subscriptions/{id}/rejections?limit=1000");
        return IdsOf(list.GetProperty("rejections").EnumerateArray().Where(r => !r.TryGetProperty("accepted_later", out _)));
    }
}
