using System.Net;

namespace Webhook.Tests.Api.Description;

public sealed class BodyExampleTests
{
    [Fact]
    public async Task Each_call_that_takes_a_body_has_an_example_that_the_node_accepts()
    {
        // Some examples act on every subscription, so they would disturb other tests on the shared node.
        await using var node = await ApiNode.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var description = await node.GetAsync("/openapi/v1.json");
        var calls = description.GetProperty("paths").EnumerateObject()
            .SelectMany(path => path.Value.EnumerateObject()
                .Select(call => (Path: path.Name, Method: HttpMethod.Parse(call.Name), Call: call.Value)))
            .Where(call => call.Call.TryGetProperty("requestBody", out _))
            // A subscription is created before it is used.
            .OrderByDescending(call => call.Method == HttpMethod.Put).ToList();
        Assert.Equal(HttpMethod.Put, calls[0].Method);
        foreach (var (path, method, call) in calls)
        {
            var content = call.GetProperty("requestBody").GetProperty("content").GetProperty("application/json");
            var body = content.GetProperty("example").GetRawText().Replace("customer-1", "example-1", StringComparison.Ordinal);
            body = body.Replace("https://example.com/webhooks", endpoint.Url, StringComparison.Ordinal);

            var query = path.EndsWith("/check-export", StringComparison.Ordinal) ? $"?fingerprint=fp-{0:x16}-{0:x16}" : "";
            var (status, response) = await node.CallAsync(
                method, path.Replace("{id}", "example-1", StringComparison.Ordinal) + query, body, idempotencyKey: "event-1");

            // Some examples need a member, a contact or a mail server that this node lacks.
            Assert.True(
                (int)status < 300 || status is HttpStatusCode.NotFound or HttpStatusCode.Conflict,
                $"{method} {path}: {status} {response}");
            if (path == "/v1/events")
            {
                // A batch gets 200 even if its events are rejected.
                Assert.Matches("\"(accepted|duplicate)\"", $"{response}");
            }
        }
    }
}
