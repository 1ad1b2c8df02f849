using System.Net;
using System.Text.Json;

namespace Webhook.Tests.Api;

[HasSystemTests]
public sealed class EndpointCheckTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task Every_request_is_a_test_and_a_fourth_check_is_rate_limited()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(
            post => post.Headers.GetValueOrDefault("Authorization") == "Bearer of-this-test" ? 200 : 401);
        await _node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/check-1",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, authorization = "Bearer of-this-test" }));

        var result = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/check-1/check");

        Assert.True(result.GetProperty("passed").GetBoolean(), result.ToString());
        Assert.Equal(
            ["minimal_event", "large_event", "escaped_text", "duplicate_event", "missing_authorization", "wrong_authorization"],
            result.GetProperty("checks").EnumerateArray().Select(c => c.GetProperty("name").GetString()));
        Assert.All(endpoint.All, post => Assert.Equal(("true", "0"), (post.Headers["webhook-test"], post.Headers["webhook-sequence"])));
        Assert.Equal((8, 1), (endpoint.All.Count, endpoint.Duplicates));
        Assert.Equal(0, (await _node.GetAsync("/v1/subscriptions/check-1/attempts")).GetProperty("attempts").GetArrayLength());

        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/check-1/check");
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/check-1/check");
        using var limited = await _node.Http.PostAsync(new Uri("/v1/subscriptions/check-1/check", UriKind.Relative), null);
        Assert.Equal((HttpStatusCode.TooManyRequests, 24), (limited.StatusCode, endpoint.All.Count));
        Assert.NotNull(limited.Headers.RetryAfter);
        Assert.Contains("too-many-calls", await limited.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/check")).Status);
    }

    [Fact]
    public async Task Tests_beyond_the_limit_get_429_and_no_audit_entry()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("check-4", endpoint.Url);
        for (var i = 0; i < 70; i++)
        {
            using var response = await _node.Http.PostAsync(new Uri("/v1/subscriptions/check-4/test", UriKind.Relative), null);
            Assert.Equal((i < 60 ? HttpStatusCode.OK : HttpStatusCode.TooManyRequests, i < 60), (response.StatusCode, response.Headers.RetryAfter is null));
        }

        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/check-4/pause");
        await Eventually.TrueAsync(async () => (await ChangesAsync()).Contains("pause"), "the last entry is written");
        Assert.Equal((60, 60), (endpoint.All.Count, (await ChangesAsync()).Count(change => change == "test")));

        async Task<IEnumerable<string?>> ChangesAsync() =>
            (await _node.GetAsync("/v1/audit?subscription=check-4&limit=100")).GetProperty("changes").EnumerateArray()
                .Select(entry => entry.GetProperty("change").GetString());
    }

    [Fact]
    public async Task An_endpoint_that_accepts_any_bearer_token_fails()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(post =>
            post.Headers.GetValueOrDefault("Authorization", "").StartsWith("Bearer ", StringComparison.Ordinal) ? 200 : 401);
        await _node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/check-5",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, authorization = "Bearer of-this-test" }));
        var result = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/check-5/check");
        Assert.Equal(
            "wrong_authorization",
            Assert.Single(result.GetProperty("checks").EnumerateArray(), c => !c.GetProperty("passed").GetBoolean())
                .GetProperty("name").GetString());
    }

    [Fact]
    public async Task The_CLI_exits_with_1_if_checks_are_inconclusive_and_gives_their_reason_once()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(
            post => post.Headers.GetValueOrDefault("Authorization") == "Bearer of-this-test" ? 200 : 502);
        await _node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/check-6",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, authorization = "Bearer of-this-test" }));
        var (code, output, error) = await CommandRunner.RunAsync("subscription", "check", "check-6", "--url", _node.Http.BaseAddress!.ToString());
        Assert.Equal(1, code);
        Assert.Contains("fail2ban", error, StringComparison.Ordinal);
        Assert.Matches("INCONCLUSIVE +missing_authorization.*\nINCONCLUSIVE +wrong_authorization", output);
        Assert.Single(output.Split('\n'), line => line.Contains("502", StringComparison.Ordinal));
    }

    [Fact]
    [SystemTest]
    public async Task A_throttled_request_is_retried()
    {
        var requests = 0;
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => Interlocked.Increment(ref requests) == 2 ? 429 : 200);
        await _node.CreateAsync("check-2", endpoint.Url);
        Assert.True((await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/check-2/check")).GetProperty("passed").GetBoolean());
    }

    [Fact]
    public async Task The_CLI_announces_the_test_events_and_exits_with_1_if_a_check_fails()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/check-3",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, authorization = "Bearer of-this-test" }));
        var (code, output, error) = await CommandRunner.RunAsync("subscription", "check", "check-3", "--url", _node.Http.BaseAddress!.ToString());
        Assert.Equal(1, code);
        Assert.Contains("several test events", error, StringComparison.Ordinal);
        Assert.Matches("(?s)PASS +minimal_event.*FAIL +missing_authorization.*Anyone who knows this URL", output);
    }
}
