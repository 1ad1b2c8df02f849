using System.Net;
using System.Security.Claims;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Webhook.Cluster.Api;
using Webhook.Cluster.Ingestion;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Api;

[HasSystemTests]
public sealed class RejectionApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Id = "rejecting-1";
    private const string Path = $"/v1/subscriptions/{Id}";

    [Fact]
    public async Task The_API_and_the_CLI_list_why_events_were_rejected()
    {
        var node = shared.Node;
        Assert.Equal(HttpStatusCode.NotFound, (await node.CallAsync(HttpMethod.Get, $"{Path}/rejections")).Status);
        await SendAsync("too-early");
        await node.CreateAsync(Id, "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await node.CallAsync(HttpMethod.Post, $"{Path}/events", "{}", "empty");
        for (var i = 1; i <= 6; i++)
        {
            await SendAsync($"event-{i}");
        }

        Assert.True((await node.GetAsync(Path)).GetProperty("full").GetBoolean());
        await node.OkAsync(HttpMethod.Delete, Path);
        await SendAsync("too-late");

        List<JsonElement> rejections = [];
        await Eventually.TrueAsync(
            async () => (rejections = [.. (await node.GetAsync($"{Path}/rejections")).GetProperty("rejections").EnumerateArray()]).Count == 3,
            "the rejections are stored");
        Assert.Equal(
            ["too-late NoSubscription ", "event-6 OutboxFull ", "empty Invalid user"],
            rejections.Select(r => $"{r.GetProperty("event_id")} {r.GetProperty("reason")} {r.GetProperty("field")}"));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await node.CallAsync(HttpMethod.Get, $"{Path}/rejections?limit=0")).Status);
        var (_, output, _) = await CommandRunner.RunAsync("subscription", "rejections", Id, "--url", node.Http.BaseAddress!.ToString());
        Assert.Matches("too-late.*cancelled", output);

        Task SendAsync(string eventId) =>
            node.CallAsync(HttpMethod.Post, $"{Path}/events", Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample(Id, eventId))), eventId);
    }

    [Theory]
    [SystemTest]
    [InlineData(SenderTransport.Remoting)]
    [InlineData(SenderTransport.Http)]
    public async Task Events_that_the_sender_rejects_itself_are_listed_too(SenderTransport transport)
    {
        var id = $"rejecting-{transport}";
        var node = shared.Node;
        await node.CreateAsync(id, "https://example.com/hook");
        await using var sender = LessonEventSender.Connect(transport.OptionsFor(node.Address, node.Http.BaseAddress!));
        await sender.SendAsync(Lessons.Sample("nobody", "connects"));

        var lesson = Lessons.Sample(id, "no-learner");
        Assert.IsType<Rejected>(await sender.SendAsync(lesson with { SubscriptionId = null!, EventId = null! }));
        Assert.IsType<Rejected>(await sender.SendAsync(lesson with { User = lesson.User with { Id = "" } }));
        Assert.IsType<Rejected>(await sender.SendAsync(lesson with { EventId = "huge", User = lesson.User with { Name = new string('x', 500_000) } }));

        List<JsonElement> rejections = [];
        await Eventually.TrueAsync(
            async () => (rejections = [.. (await node.GetAsync($"/v1/subscriptions/{id}/rejections")).GetProperty("rejections").EnumerateArray()]).Count == 2,
            "the rejections are stored");
        Assert.Equal(
            ["huge TooLarge ", "no-learner Invalid user.id"],
            rejections.Select(r => $"{r.GetProperty("event_id")} {r.GetProperty("reason")} {r.GetProperty("field")}").Order(StringComparer.Ordinal));
        Assert.Contains(rejections, r => r.TryGetProperty("problem", out var problem) && problem.GetString() == "missing");
    }

    [Fact]
    public async Task A_rejection_is_found_by_its_learner_and_its_id_whoever_rejected_it()
    {
        const string id = "rejecting-3";
        const string events = $"/v1/subscriptions/{id}/events";
        var node = shared.Node;
        await node.CreateAsync(id, "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
        await node.SendAsync(id, "by-actor");
        await using var sender = LessonEventSender.Connect(SenderTransport.Remoting.OptionsFor(node.Address, node.Http.BaseAddress!));
        await using var httpSender = LessonEventSender.Connect(SenderTransport.Http.OptionsFor(node.Address, node.Http.BaseAddress!));
        var valid = Lessons.Sample(id, "by-actor") with { User = new User("rejected-7", "Ines Okafor", "Ines.Okafor@example.com") };
        var invalid = valid with { Lesson = valid.Lesson with { Id = "" } };

        Receipt[] receipts =
        [
            await sender.SendAsync(valid),
            await sender.SendAsync(invalid with { EventId = "by-sender" }),
            await httpSender.SendAsync(invalid with { EventId = "by-sender-2" }),
            await node.System.ActorSelection($"/user/{LessonGateway.Name}").Ask<Receipt>(invalid with { EventId = "by-gateway" }, TimeSpan.FromSeconds(30)),
        ];
        Assert.All(receipts, receipt => Assert.True(receipt is Rejected { Learner: null, Lesson: null }));
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(invalid));
        await node.CallAsync(HttpMethod.Post, events, payload, "by-http");
        await node.OkAsync(HttpMethod.Post, "/v1/events", $$"""{"events":[{"subscription":"{{id}}","event_id":"by-batch","payload":{{payload}},"typo":1}]}""");

        string[] all = ["by-actor", "by-batch", "by-gateway", "by-http", "by-sender", "by-sender-2"];
        await Eventually.TrueAsync(async () => all.SequenceEqual(await SearchAsync("rejected-7")), "the rejections are stored", seconds: 60);
        Assert.Equal(all, await SearchAsync("Okafor, Ines <ines.okafor@EXAMPLE.com>"));
        Assert.Equal(all, await SearchAsync(valid.Lesson.Title));
        Assert.Equal(["by-http"], await SearchAsync("BY-HTTP"));
        Assert.Empty(await SearchAsync("okafor@example.com"));
        await sender.SendAsync(valid with { EventId = "accepted" });
        Assert.Equal(all, await SearchAsync("Okafor, Ines"));

        var (status, problem) = await node.CallAsync(HttpMethod.Get, $"{events}/by-sender");
        Assert.Equal((HttpStatusCode.NotFound, "lesson.id"), (status, problem.GetProperty("rejection").GetProperty("field").GetString()));
        Assert.Matches(
            "was rejected.*lesson.id",
            (await CommandRunner.RunAsync("event", "show", id, "by-http", "--url", node.Http.BaseAddress!.ToString())).Error);
        (_, problem) = await node.CallAsync(HttpMethod.Get, $"{events}/by");
        Assert.Matches("never sent.*unknown subscription.*older rejections", problem.GetProperty("detail").GetString());

        async Task<IEnumerable<string?>> SearchAsync(string text) =>
            (await node.GetAsync($"{events}?state=all&search={Uri.EscapeDataString(text)}")).TryGetProperty("rejected", out var rejected)
                ? rejected.EnumerateArray().Select(r => r.GetProperty("event_id").GetString()).Order(StringComparer.Ordinal)
                : [];
    }

    [Fact]
    public void Readers_see_why_events_are_deferred_or_parked_but_not_the_response()
    {
        var refusal = new AttemptRecord("event-1", 1, DateTimeOffset.UnixEpoch, 1, Outcome.Refused, 422, null, "unknown learner Ann", false);
        var view = new SubscriptionView(Id, 1, "https://example.com/hook", false, false, 1, Phase.Idle, 1, 1, 0, null, null, "127.0.0.1:4053")
        {
            DeferredReason = refusal,
            ParkedReason = refusal,
        };
        var shown = ReaderView.Filter(view, new ClaimsPrincipal());
        Assert.All([shown.DeferredReason, shown.ParkedReason], reason => Assert.Equal(refusal with { Excerpt = null }, reason));
    }
}
