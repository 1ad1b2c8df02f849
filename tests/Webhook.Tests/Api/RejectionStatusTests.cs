using System.Net;
using System.Text.Json;

namespace Webhook.Tests.Api;

[HasSystemTests]
public sealed class RejectionStatusTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Payload =
        """{"user":{"id":"1","name":"Ann Lee","team":"Ops"},"lesson":{"id":"1","title":"T"},"completed_at":"2026-01-01T00:00:00Z"}""";

    private ApiNode Node => shared.Node;

    [Fact]
    [SystemTest]
    public async Task Final_rejections_are_in_the_status_until_those_events_are_accepted()
    {
        const string id = "unresolved-1";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await Node.CreateAsync(id, endpoint.Url);
        await RejectAsync(id, "first");
        await RejectAsync(id, "second");
        await Node.SendAsync(id, "other");
        var view = await Node.AwaitAsync(id, v => CountOf(v) == 2 && v.GetProperty("delivered").GetInt32() == 1, "both are counted");
        Assert.DoesNotContain("Ann", view.GetRawText(), StringComparison.Ordinal);
        Assert.Matches("rejected +2, .*user.team is unknown", await RunAsync("show", id));
        await Eventually.TrueAsync(async () => await IsListedAsync(id), "the list's filter finds it");
        Assert.Matches($@"(?m)^{id}\trejected\t.*\t2\r?$", await RunAsync("list", "--problem", "rejected", "--after", id[..^1]));

        await Node.SendAsync(id, "first");
        await Node.AwaitAsync(id, v => CountOf(v) == 1, "the resent event is no longer counted");
        await Node.SendAsync(id, "second");
        await Node.AwaitAsync(id, v => CountOf(v) == 0, "the warning has ended");
        Assert.False(await IsListedAsync(id));
        Assert.Matches("first.*true", await RunAsync("rejections", id));
    }

    [Fact]
    [SystemTest]
    public async Task An_event_that_is_corrected_before_its_rejection_is_stored_resolves_it_but_a_conflict_stays()
    {
        const string id = "unresolved-2";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await Node.CreateAsync(id, endpoint.Url);
        await RejectAsync(id, "event-1");
        await Node.SendAsync(id, "event-1");
        await Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", Payload.Replace(",\"team\":\"Ops\"", "", StringComparison.Ordinal), "event-1");
        await Node.AwaitAsync(
            id, v => CountOf(v) == 1 && v.GetProperty("rejected").GetProperty("reason").GetString() == "Conflict", "only the conflict is left");
    }

    [Fact]
    [SystemTest]
    public async Task A_resolved_rejection_whose_event_is_resent_later_counts_as_accepted()
    {
        const string id = "resolved-then-resent";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await Node.CreateAsync(id, endpoint.Url);
        await RejectAsync(id, "late");
        await Node.AwaitAsync(id, v => CountOf(v) == 1, "it is counted");
        await RunAsync("resolve", id, "--all");
        await Node.SendAsync(id, "late");
        await Eventually.TrueAsync(
            async () => (await Node.GetAsync($"/v1/subscriptions/{id}/rejections")).GetProperty("rejections")[0]
                .TryGetProperty("accepted_later", out var accepted) && accepted.GetBoolean(),
            "the rejection says that the event was accepted");
    }

    [Fact]
    [SystemTest]
    public async Task An_event_that_was_invalid_before_a_cancellation_counts_as_accepted_after_its_resend()
    {
        const string id = "invalid-then-cancelled";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await Node.CreateAsync(id, endpoint.Url);
        await RejectAsync(id, "early");
        await Node.AwaitAsync(id, v => CountOf(v) == 1, "it is counted");
        await Node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{id}");
        await Node.CreateAsync(id, endpoint.Url);
        // The first change to the rejections in a new generation ends the former warning.
        await Eventually.TrueAsync(
            async () => (await Node.GetAsync($"/v1/subscriptions?after={id[..^1]}&limit=1")).GetProperty("subscriptions")[0]
                .GetProperty("generation").GetInt32() == 2,
            "the list has the new generation");
        await RunAsync("resolve", id, "--all");

        await Node.SendAsync(id, "early");

        await Eventually.TrueAsync(
            async () => (await Node.GetAsync($"/v1/subscriptions/{id}/rejections")).GetProperty("rejections")[0]
                .TryGetProperty("accepted_later", out var accepted) && accepted.GetBoolean(),
            "the rejection says that the event was accepted");
    }

    [Fact]
    public async Task An_operator_resolves_rejections_by_id_or_all_at_once_and_is_audited()
    {
        const string id = "unresolved-3";
        await Node.CreateAsync(id, "https://example.com/hook");
        foreach (var eventId in new[] { "first", "second", "not.valid", "not.valid.either" })
        {
            await RejectAsync(id, eventId);
        }

        await Node.AwaitAsync(id, v => CountOf(v) == 4, "each invalid id is counted");
        Assert.Matches("(?s)resend +from .* to .*untracked +2", await RunAsync("show", id));
        Assert.Matches(@"resolved +1\s+remaining +3", await RunAsync("resolve", id, "--event", "first"));
        Assert.DoesNotContain("first", await RunAsync("rejections", id, "--unresolved"), StringComparison.Ordinal);

        // This command goes by the subscription list. No rejection on the shared node is this old.
        await Eventually.TrueAsync(() => IsListedAsync(id), "the list has the subscription");
        await RunAsync("resolve", "--all-subscriptions", "--until", "2020-01-01");
        Assert.Equal(3, CountOf(await Node.GetAsync($"/v1/subscriptions/{id}")));
        await RunAsync("resolve", id, "--all");
        Assert.False(await IsListedAsync(id));
        await Eventually.TrueAsync(
            async () => (await Node.GetAsync($"/v1/audit?subscription={id}")).GetProperty("changes").EnumerateArray()
                .Count(change => change.GetProperty("change").GetString() == "resolve rejections") == 2,
            "each request that resolved something is audited");
    }

    [Theory]
    [InlineData("subscriptions/nobody/", "{}", HttpStatusCode.UnprocessableEntity)]
    [InlineData("subscriptions/nobody/", """{"all":false}""", HttpStatusCode.UnprocessableEntity)]
    [InlineData("subscriptions/nobody/", """{"events":["#1"]}""", HttpStatusCode.UnprocessableEntity)]
    [InlineData("subscriptions/nobody/", """{"all":true,"until":5}""", HttpStatusCode.UnprocessableEntity)]
    [InlineData("subscriptions/nobody/", """{"all":true}""", HttpStatusCode.NotFound)]
    [InlineData("", "{}", HttpStatusCode.UnprocessableEntity)]
    [InlineData("", """{"all":true,"until":"Friday"}""", HttpStatusCode.UnprocessableEntity)]
    public async Task An_unclear_selection_resolves_nothing(string path, string body, HttpStatusCode status) =>
        Assert.Equal(status, (await Node.CallAsync(HttpMethod.Post, $"/v1/{path}rejections/resolve", body)).Status);

    private static int CountOf(JsonElement view) => view.TryGetProperty("rejected", out var rejected) ? rejected.GetProperty("count").GetInt32() : 0;

    private async Task RejectAsync(string id, string eventId) => await Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", Payload, eventId);

    private async Task<bool> IsListedAsync(string id) =>
        (await Node.GetAsync($"/v1/subscriptions?rejected=true&after={id[..^1]}")).GetProperty("subscriptions")
            .EnumerateArray().Any(row => row.GetProperty("id").GetString() == id);

    private async Task<string> RunAsync(params string[] arguments)
    {
        var (_, output, _) = await CommandRunner.RunAsync(["subscription", .. arguments, "--url", Node.Http.BaseAddress!.ToString()]);
        return output;
    }
}
