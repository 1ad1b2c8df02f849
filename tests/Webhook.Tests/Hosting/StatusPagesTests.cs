using System.Net;

namespace Webhook.Tests.Hosting;

public sealed class StatusPagesTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task An_unknown_route_is_quoted_without_its_query()
    {
        var detail = await GetDetailAsync("/v1/subscriptions?key=hunter2");

        Assert.Contains("“//v1/subscriptions”", detail, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_unknown_route_is_shortened() =>
        Assert.Matches("“/a{199}…”", await GetDetailAsync(new string('a', 2_000)));

    /// <summary>The base URL ends with a slash.</summary>
    private async Task<string> GetDetailAsync(string path)
    {
        var (status, body) = await shared.Node.CallAsync(HttpMethod.Get, $"{shared.Node.Http.BaseAddress}{path}");
        Assert.Equal(HttpStatusCode.NotFound, status);
        return body.GetProperty("detail").GetString()!;
    }
}
