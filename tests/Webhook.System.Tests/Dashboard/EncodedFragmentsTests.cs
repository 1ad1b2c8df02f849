using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Webhook.Tests.Dashboard;

[Trait("Category", "Gate")]
public sealed class EncodedFragmentsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("/link%23a-B_1", "/link#a-B_1")]
    [InlineData("/link/invite%23token", "/link/invite#token")]
    [InlineData("/docs%23verify-signatures", "/docs#verify-signatures")]
    [InlineData("/webhooks/link/%23token", "/webhooks/link#token")]
    [InlineData("/link%2523token).", "/link#token")]
    [InlineData("/link%23token?utm_source=mail", "/link#token")]
    [InlineData("/link?utm_source=mail%23token", "/link#token")]
    [InlineData("/link?from=%2Fsubscriptions%2Fa%3Fsearch%3D%252312", null)]
    [InlineData("/subscriptions/a?search=%2312", null)]
    [InlineData("/v1/subscriptions/link%23a", null)]
    public async Task An_encoded_fragment_is_restored_by_a_redirect_that_is_not_cached(string address, string? meant)
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var response = await visitor.GetAsync(address);
        var target = response.Headers.Location is { } location ? new Uri(response.RequestMessage!.RequestUri!, location) : null;
        Assert.Equal(meant, target is null ? null : target.PathAndQuery + target.Fragment);
        Assert.True(response.Headers.CacheControl!.NoStore);
    }

    [Fact]
    public async Task An_encoded_NUL_in_the_page_to_return_to_is_no_server_error()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var response = await visitor.GetAsync("/link?from=/a%2500");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task The_token_is_not_logged_even_if_every_request_is()
    {
        using var logs = new FakeLoggerProvider();
        await using var node = await ApiNode.StartAsync(
            folder: null, services => services.AddSingleton<ILoggerProvider>(logs),
            "--Logging:LogLevel:Microsoft.AspNetCore=Trace", "--Logging:Console:LogLevel:Default=Warning");
        using var visitor = new ScriptlessBrowser(node);
        using var response = await visitor.GetAsync("/link/invite%23private-token");
        Assert.Equal(HttpStatusCode.Redirect, response.StatusCode);
        await Eventually.TrueAsync(
            () => Task.FromResult(Lines().Count(line => line.Contains("/link/invite", StringComparison.Ordinal)) >= 2),
            "the request's start and end are logged");
        Assert.DoesNotContain(Lines(), line => line.Contains("private-token", StringComparison.Ordinal));

        IEnumerable<string> Lines() => logs.Collector.GetSnapshot().Select(line => $"{line.Message} {string.Join(' ', line.Scopes)}");
    }
}
