using System.Net;
using System.Text.Json;

namespace Webhook.Tests.Api;

/// <summary>The body sizes in the table "Rate limits" of <c>docs/api.md</c>.</summary>
public sealed class BodyLimitTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Each_route_reads_a_body_of_its_documented_size_and_no_more()
    {
        await shared.Node.CreateAsync("body-limit-1", "http://127.0.0.1/never-called");
        var description = await shared.Node.GetAsync("/openapi/v1.json");
        foreach (var route in description.GetProperty("paths").EnumerateObject())
        {
            foreach (var operation in route.Value.EnumerateObject().Where(o => o.Value.TryGetProperty("requestBody", out _)))
            {
                var name = operation.Value.GetProperty("operationId").GetString()!;
                var method = HttpMethod.Parse(operation.Name);
                var path = route.Name.Replace("{id}", "body-limit-1", StringComparison.Ordinal)
                    + (name == "CheckExport" ? $"?fingerprint=fp-{0:x16}-{0:x16}" : "");

                Assert.False(await IsTooLargeAsync(method, path, LimitOf(name)), name);
                Assert.True(await IsTooLargeAsync(method, path, LimitOf(name) + 1), name);
            }
        }

        await shared.Node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/body-limit-1");
    }

    [Theory]
    [InlineData("replay")]
    [InlineData("drop")]
    [InlineData("rejections/resolve")]
    public async Task A_request_lists_at_most_1000_event_ids(string action)
    {
        await shared.Node.CreateAsync("body-limit-2", "http://127.0.0.1/never-called");

        Assert.False(await IsInvalidAsync(1_000));
        Assert.True(await IsInvalidAsync(1_001));

        async Task<bool> IsInvalidAsync(int count)
        {
            var body = JsonSerializer.Serialize(new { events = Enumerable.Repeat("event-1", count) });
            var (status, _) = await shared.Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/body-limit-2/{action}", body);
            return status == HttpStatusCode.UnprocessableEntity;
        }
    }

    private static int LimitOf(string operation) => operation switch
    {
        "SendEvents" or "ReplayEvents" or "DropEvents" or "ResolveRejections" => 1024 * 1024,
        "HandOverEvent" or "SendTypedEvent" => 256 * 1024,
        "PutSubscription" or "ValidateSettings" or "DryRunSettings" or "CheckExport" => 1024 * 1024,
        _ => 64 * 1024,
    };

    private async Task<bool> IsTooLargeAsync(HttpMethod method, string path, int size)
    {
        var (status, _) = await shared.Node.CallAsync(method, path, """{"unknown":1}""".PadLeft(size), "event-1");
        return status == HttpStatusCode.RequestEntityTooLarge;
    }
}
