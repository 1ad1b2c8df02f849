using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Api;

public sealed class TypeExpressionTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";

    private const string Settings = $$$"""
        {"event_types":["{{{Lesson}}}","{{{Course}}}"],"filter":"user.id != 'no-lesson'","transformation":"{lesson: user.id}",
         "expressions":{"{{{Course}}}":{"filter":"user.id != 'no-course'","transformation":"{course: user.id}"}} }
        """;

    private ApiNode Node => shared.Node;

    [Fact]
    public async Task Each_type_is_filtered_transformed_replayed_and_shown_with_its_own_expressions()
    {
        const string id = "expressions-own";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await Node.CreateAsync(id, endpoint.Url);
        await PutAsync(id, Settings);

        foreach (var user in new[] { "no-lesson", "no-course" })
        {
            await SendAsync(id, Lesson, user);
            await SendAsync(id, Course, user);
        }

        await AwaitAsync(id, "delivered", 2);
        var replayed = await ReplayAsync(id);
        await AwaitAsync(id, "delivered", 4);

        string[] bodies = ["""{"course":"no-lesson"}""", """{"lesson":"no-course"}"""];
        Assert.Equal([.. bodies, .. bodies], BodiesOf(endpoint));
        Assert.Equal(2, replayed.GetProperty("filtered").GetInt32());
        Assert.Contains(bodies[0], await GetCurlAsync(id, "course-no-lesson"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unselected_types_queued_event_keeps_its_own_form_and_a_range_replay_skips_it()
    {
        const string id = "expressions-unselected";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await PutAsync(id, $$"""{"callback_url":"{{endpoint.Url}}","pause":true}""");
        await PutAsync(id, Settings);
        await SendAsync(id, Course, "1");
        await SendAsync(id, Course, "no-course");

        await PutAsync(id, """{"event_types":null}""");
        await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/resume");
        await AwaitAsync(id, "delivered", 1);
        var replayed = await ReplayAsync(id);

        Assert.Equal(["""{"course":"1"}"""], BodiesOf(endpoint));
        Assert.Equal((0, 2), (replayed.GetProperty("queued").GetInt32(), replayed.GetProperty("unselected").GetInt32()));
        var stored = (await Node.GetAsync($"/v1/subscriptions/{id}/replays")).GetProperty("replays")[0];
        Assert.Equal(2, stored.GetProperty("unselected").GetInt32());
    }

    [Fact]
    public async Task An_unselected_type_without_an_entry_is_parked_until_it_gets_one()
    {
        const string id = "expressions-parked";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await PutAsync(id, $$"""{"callback_url":"{{endpoint.Url}}","pause":true,"event_types":["{{Lesson}}","{{Course}}"]}""");
        await SendAsync(id, Course, "1");
        await SendAsync(id, Lesson, "2");

        await PutAsync(id, """{"event_types":null,"transformation":"{lesson: user.id}"}""");
        await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/resume");
        await AwaitAsync(id, "delivered", 1);
        var view = await AwaitAsync(id, "parked", 1);

        Assert.Equal(["""{"lesson":"2"}"""], BodiesOf(endpoint));
        Assert.Contains("no longer selected", $"{view.GetProperty("parked_reason")}", StringComparison.Ordinal);
        var stored = await Node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(id), default);
        Assert.Equal(ErrorKind.UnselectedType, stored.Value!.ParkedReason!.ErrorKind);
        Assert.StartsWith("# ", await GetCurlAsync(id, "course-1"), StringComparison.Ordinal);
        Assert.Equal(1, (await ReplayAsync(id)).GetProperty("unselected").GetInt32());

        await PutAsync(id, Settings);
        await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/replay", """{"events":["course-1"]}""");
        await Eventually.TrueAsync(() => BodiesOf(endpoint).Contains("""{"course":"1"}"""), "the course is delivered");
    }

    [Fact]
    public async Task A_preview_takes_only_an_event_of_its_type_and_says_if_there_is_no_example()
    {
        const string id = "expressions-preview";
        const string path = $"/v1/subscriptions/{id}/preview";
        await PutAsync(id, """{"callback_url":"https://example.com","pause":true}""");
        var withoutList = await Node.OkAsync(HttpMethod.Post, path, """{"transformation":"{t: type}"}""");
        await PutAsync(id, Settings);
        await SendAsync(id, Course, "1");

        var untried = await Node.OkAsync(HttpMethod.Post, path, $$"""{"transformation":"upper(data.a)","type":"{{Course}}"}""");
        var tried = await Node.OkAsync(HttpMethod.Post, path, """{"transformation":"[type]","event":"course-1"}""");
        var (status, _) = await Node.CallAsync(HttpMethod.Post, path, $$"""{"event":"course-1","type":"{{Lesson}}"}""");

        Assert.Contains("reads type", $"{withoutList.GetProperty("error")}", StringComparison.Ordinal);
        Assert.True(untried.GetProperty("no_example").GetBoolean());
        Assert.Equal($"[\"{Course}\"]", tried.GetProperty("result").GetRawText());
        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
    }

    [Fact]
    public async Task The_CLI_refuses_to_stop_lessons_unasked_and_takes_entries_as_JSON()
    {
        const string id = "expressions-cli";
        await PutAsync(id, """{"callback_url":"https://example.com"}""");

        var refused = await SetAsync("--event-types", Course);
        var malformed = await SetAsync("--expressions", "{course.completed: {}}");
        var saved = await SetAsync(
            "--event-types", Course, "--without-lessons",
            "--expressions", $$$"""{"{{{Course}}}":{"filter":"user.id == '1'","transformation":null}}""");

        Assert.Equal((1, 1, 0), (refused.Code, malformed.Code, saved.Code));
        Assert.Contains("--without-lessons", refused.Error, StringComparison.Ordinal);
        Assert.Contains("JSON", malformed.Error, StringComparison.Ordinal);
        Assert.Matches($"{Course}.*filter.*user.id == '1'", saved.Output);

        async Task<(int Code, string Output, string Error)> SetAsync(params string[] options) =>
            await CommandRunner.RunAsync(["subscription", "set", id, .. options, "--url", $"{Node.Http.BaseAddress}"]);
    }

    [Fact]
    public async Task An_older_CLI_cannot_export_entries_that_it_would_leave_out()
    {
        await using var node = await ApiNode.StartAsync();
        node.Http.DefaultRequestHeaders.UserAgent.ParseAdd("Webhook.Cli/0.22.0");
        await node.CreateAsync("customer-1", "https://example.com");
        await node.GetAsync("/v1/export");

        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", Settings);

        Assert.Equal(HttpStatusCode.Conflict, (await node.CallAsync(HttpMethod.Get, "/v1/export")).Status);
    }

    private static IEnumerable<string> BodiesOf(ScriptedEndpoint endpoint) =>
        endpoint.All.Select(request => Encoding.UTF8.GetString(request.Body));

    private Task<JsonElement> PutAsync(string id, string json) => Node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", json);

    private Task<JsonElement> AwaitAsync(string id, string field, int count) =>
        Node.AwaitAsync(id, view => view.GetProperty(field).GetInt32() == count, $"{count} are {field}");

    private async Task<string> GetCurlAsync(string id, string eventId) =>
        $"{(await Node.GetAsync($"/v1/subscriptions/{id}/events/{eventId}")).GetProperty("curl")}";

    private Task<JsonElement> ReplayAsync(string id) => Node.OkAsync(
        HttpMethod.Post, $"/v1/subscriptions/{id}/replay", $$"""{"since":"{{DateTimeOffset.UtcNow.AddHours(-1):O}}"}""");

    private Task<JsonElement> SendAsync(string id, string type, string user)
    {
        var rest = type == Lesson
            ? """ "lesson":{"id":"1","title":"A"},"completed_at":"2026-03-01T09:30:00Z" """
            : $""" "type":"{type}","timestamp":"2026-03-01T09:30:00Z" """;
        return Node.OkAsync(
            HttpMethod.Post, $"/v1/subscriptions/{id}/events", $$"""{"user":{"id":"{{user}}","name":"A"},{{rest}}}""",
            $"{type.Split('.')[0]}-{user}");
    }
}
