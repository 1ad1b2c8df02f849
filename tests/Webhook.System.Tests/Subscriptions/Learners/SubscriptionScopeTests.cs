using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;

namespace Webhook.Tests.Subscriptions.Learners;

/// <summary>Searches and erasures that name one subscription. Each test has its own learner and subscriptions.</summary>
[Trait("Category", "Gate")]
public sealed class SubscriptionScopeTests(OwnNode own) : IClassFixture<OwnNode>
{
    private const string Search = "/v1/learners/search";
    private const string Erasures = "/v1/erasures";

    private readonly ApiNode _node = own.Node;

    [Fact]
    public async Task Only_the_named_subscription_is_searched_and_erased_and_the_result_says_so()
    {
        await SendAsync("ann", "ann-0", "ann-1", "ann-2");
        var body = JsonSerializer.Serialize(new { id = "ann", subscription = "ann-1" });

        var found = await _node.OkAsync(HttpMethod.Post, Search, body);
        var erased = await _node.OkAsync(HttpMethod.Post, Erasures, body);

        Assert.Equal(1, found.GetProperty("subscriptions").GetInt32());
        foreach (var response in new[] { found, erased })
        {
            Assert.Equal(["ann-1 first", "ann-1 invalid", "ann-1 second"], Lines(response));
            Assert.Equal("ann-1", response.GetProperty("subscription").GetString());
            Assert.Contains("not searched", response.GetProperty("scope").GetString(), StringComparison.Ordinal);
            Assert.Null(response.GetProperty("next").GetString());
        }

        var empty = await _node.OkAsync(HttpMethod.Post, Search, body);
        Assert.Empty(Lines(empty));
        Assert.Contains("another subscription", empty.GetProperty("other_causes")[0].GetString(), StringComparison.Ordinal);
        var rest = await _node.OkAsync(HttpMethod.Post, Erasures, """{"id":"ann","dry_run":true,"subscription":null}""");
        Assert.Equal(
            ["ann-0 first", "ann-0 invalid", "ann-0 second", "ann-2 first", "ann-2 invalid", "ann-2 second"], Lines(rest));
        Assert.Null(rest.GetProperty("scope").GetString());
    }

    [Fact]
    public async Task Requests_that_run_out_of_time_continue_in_the_named_subscription_and_end_there()
    {
        await SendAsync("ben", "ben-1", "ben-2");
        var ben = new LearnerKey(null, "ben");
        var finder = ActivatorUtilities.CreateInstance<LearnerFinder>(_node.Services, TimeSpan.Zero);
        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(_node.Services, TimeSpan.Zero);
        var query = new LearnerQuery(ben) { Subscription = "ben-1" };
        string[] expected = ["ben-1 first", "ben-1 invalid", "ben-1 second"];

        var found = (await finder.FindAsync(query, null, default)).Value!;
        Assert.NotNull(found.Next);
        while (found.Next is { } next)
        {
            found = found.Merge((await finder.FindAsync(query, ScanPosition.Parse(next), default)).Value!);
        }

        Assert.Equal(1, found.Subscriptions);
        Assert.Equal(expected, found.Events.Select(e => $"{e.Subscription} {e.EventId}").Order(StringComparer.Ordinal));

        var erased = new List<ErasedEvent>();
        ScanPosition? after = null;
        do
        {
            var page = (await erasure.RunAsync(ben, "ben-1", after, isDryRun: false, _ => Task.CompletedTask, default)).Value!;
            erased.AddRange(page.Events);
            after = page.Next is null ? null : ScanPosition.Parse(page.Next);
        }
        while (after is not null);

        Assert.Equal(expected, erased.Select(e => $"{e.Subscription} {e.EventId}").Distinct().Order(StringComparer.Ordinal));
        Assert.Equal(
            ["ben-2 first", "ben-2 invalid", "ben-2 second"],
            Lines(await _node.OkAsync(HttpMethod.Post, Erasures, """{"id":"ben","dry_run":true}""")));
    }

    [Fact]
    public async Task A_cursor_at_the_end_of_the_named_subscription_does_not_start_the_search_again()
    {
        await SendAsync("eli", "eli-1");
        var request = new { id = "eli", subscription = "eli-1", dry_run = true, after = default(string) };
        Assert.NotEmpty(Lines(await _node.OkAsync(HttpMethod.Post, Erasures, JsonSerializer.Serialize(request))));

        var rest = await _node.OkAsync(
            HttpMethod.Post, Erasures, JsonSerializer.Serialize(request with { after = "eli-1:0:only" }));

        Assert.Empty(Lines(rest));
        Assert.Null(rest.GetProperty("next").GetString());
    }

    [Theory]
    [InlineData("\"\"", null, HttpStatusCode.UnprocessableEntity, "subscription")]
    [InlineData("\" \"", null, HttpStatusCode.UnprocessableEntity, "subscription")]
    [InlineData("false", null, HttpStatusCode.UnprocessableEntity, "subscription")]
    [InlineData("[\"cem-1\"]", null, HttpStatusCode.UnprocessableEntity, "subscription")]
    [InlineData("\"cem-1,cem-2\"", null, HttpStatusCode.UnprocessableEntity, "subscription")]
    [InlineData("\"CEM-1\"", null, HttpStatusCode.NotFound, "subscription")]
    [InlineData("null", "a:1:only", HttpStatusCode.UnprocessableEntity, "after")]
    [InlineData("\"cem-1\"", "cem-1:0", HttpStatusCode.UnprocessableEntity, "after")]
    [InlineData("\"cem-1\"", "a:1:1:only", HttpStatusCode.UnprocessableEntity, "after")]
    public async Task An_unclear_scope_is_an_error_and_erases_nothing(
        string subscription, string? after, HttpStatusCode expected, string field)
    {
        await SendAsync("cem", "cem-1");
        var body = $$"""{"id":"cem","subscription":{{subscription}},"after":{{JsonSerializer.Serialize(after)}}}""";

        foreach (var path in new[] { Search, Erasures })
        {
            var (status, problem) = await _node.CallAsync(HttpMethod.Post, path, body);
            Assert.Equal((expected, field), (status, problem.GetProperty("field").GetString()));
        }

        Assert.Equal(2, (await _node.GetAsync("/v1/subscriptions/cem-1")).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    public async Task The_commands_name_the_subscription_and_say_that_others_were_not_searched()
    {
        await SendAsync("dee", "dee-1", "dee-2");

        var find = await RunAsync("find", "dee", "--subscription", "dee-1");
        Assert.Matches("(?s)Searched dee-1; 3 events.*not searched", find.Error);
        Assert.DoesNotContain("dee-2", find.Output, StringComparison.Ordinal);
        Assert.Equal(1, (await RunAsync("erase", "dee", "--subscription", "", "--yes")).Code);
        Assert.Matches("No subscription", (await RunAsync("erase", "dee", "--subscription", "dee", "--yes")).Error);
        var erase = await RunAsync("erase", "dee", "--subscription", "dee-1", "--yes");

        Assert.Equal((0, 0), (find.Code, erase.Code));
        Assert.Matches("(?s)3 events were erased.*not searched", erase.Output);
        Assert.Equal(2, (await _node.GetAsync("/v1/subscriptions/dee-2")).GetProperty("undelivered").GetInt32());
        await Eventually.TrueAsync(
            async () => $"{await _node.GetAsync("/v1/audit")}".Contains("only dee-1", StringComparison.Ordinal),
            "the audit log has the scope");

        Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
            CommandRunner.RunAsync(["learner", .. arguments, "--url", $"{_node.Http.BaseAddress}"]);
    }

    private static IEnumerable<string> Lines(JsonElement response) => response.GetProperty("events").EnumerateArray()
        .Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("event_id")}").Order(StringComparer.Ordinal);

    /// <summary>Gives each subscription two queued events of the learner, and a rejected event.</summary>
    private async Task SendAsync(string learner, params string[] subscriptions)
    {
        foreach (var id in subscriptions)
        {
            await _node.CreateAsync(id, "https://example.com/hook");
            await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
            foreach (var eventId in new[] { "first", "second", "invalid" })
            {
                var payload = new
                {
                    user = new { id = learner, name = "A Learner" },
                    lesson = new { id = "1", title = eventId == "invalid" ? null : "Fire Safety" },
                    completed_at = "2026-01-01T00:00:00Z",
                };
                await _node.CallAsync(
                    HttpMethod.Post, $"/v1/subscriptions/{id}/events", JsonSerializer.Serialize(payload), eventId);
            }
        }

        // An erasure first stores the buffered rejections.
        await _node.OkAsync(HttpMethod.Post, Erasures, """{"id":"nobody","dry_run":true}""");
    }
}
