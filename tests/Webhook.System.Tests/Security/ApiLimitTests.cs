using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

[Trait("Category", "Gate")]
public sealed class ApiLimitTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Key = "operator-key-of-this-test";

    [Fact]
    public async Task Key_guessing_is_rate_limited_and_a_valid_key_still_works()
    {
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=old", "--Webhook:ApiKeys:0:Key=key-before-the-rotation-of-this-test", "--Webhook:ApiKeys:0:Role=operator",
            "--Webhook:ApiKeys:1:Name=new", $"--Webhook:ApiKeys:1:Key={Key}", "--Webhook:ApiKeys:1:Role=operator");
        HttpResponseMessage? slowed = null;
        await Eventually.TrueAsync(
            async () =>
            {
                var answers = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => CallAsync(node, $"guess-{i}")));
                slowed = Array.Find(answers, a => a.StatusCode == HttpStatusCode.TooManyRequests);
                return slowed is not null;
            },
            "guesses are slowed down");
        Assert.NotNull(slowed!.Headers.RetryAfter);
        Assert.Equal("application/problem+json", slowed.Content.Headers.ContentType!.MediaType);
        foreach (var key in new[] { Key, "key-before-the-rotation-of-this-test" })
        {
            using var answer = await CallAsync(node, key);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        using var probe = await node.Http.GetAsync(new Uri("/healthz/live", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, probe.StatusCode);
    }

    [Fact]
    public async Task Scripts_and_styles_are_not_rate_limited()
    {
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=new", $"--Webhook:ApiKeys:0:Key={Key}", "--Webhook:ApiKeys:0:Role=operator");
        await Eventually.TrueAsync(
            async () => (await StatusesAsync("/link")).Contains(HttpStatusCode.TooManyRequests), "the anonymous burst is used up");
        foreach (var path in new[] { "/typing.js", "/dashboard.css" })
        {
            Assert.Equal([HttpStatusCode.OK], await StatusesAsync(path));
        }

        async Task<HashSet<HttpStatusCode>> StatusesAsync(string path) =>
        [
            .. await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ =>
            {
                using var response = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
                return response.StatusCode;
            })),
        ];
    }

    [Fact]
    public async Task Each_key_has_its_own_concurrency_limit()
    {
        using var limiter = new RequestLimiter();
        var work = new TaskCompletionSource();
        var inFlight = Enumerable.Range(0, 512)
            .Select(_ => limiter.InvokeAsync(Caller("a"), _ => work.Task)).ToList();
        Assert.DoesNotContain(inFlight, request => request.IsCompleted);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetStatusAsync(limiter, Caller("a")));
        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync(limiter, Caller("b")));

        work.SetResult();
        await Task.WhenAll(inFlight);
        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync(limiter, Caller("a")));
    }

    [Theory]
    [InlineData("192.0.2.1", "::ffff:192.0.2.1", "192.0.2.2")]
    [InlineData("::ffff:192.0.2.1", "::ffff:192.0.2.1", "::ffff:192.0.2.2")]
    [InlineData("2001:db8:1:2::1", "2001:db8:1:2:ffff::2", "2001:db8:1:3::1")]
    public async Task Anonymous_callers_are_limited_per_IPv4_address_or_IPv6_prefix(string client, string same, string other)
    {
        using var limiter = new RequestLimiter();
        var watch = Stopwatch.StartNew();
        var admitted = 0;
        while (admitted < 10_000 && await IsAdmittedAsync(admitted % 2 == 0 ? client : same))
        {
            admitted++;
        }

        Assert.True(await IsAdmittedAsync(other));

        // The bucket refills on the real clock while it is being emptied.
        var refilled = (int)Math.Ceiling(watch.Elapsed.TotalSeconds) * 10;
        Assert.InRange(admitted, 100, 100 + refilled);

        async Task<bool> IsAdmittedAsync(string address) => await GetStatusAsync(limiter, Stranger(address)) == HttpStatusCode.OK;
    }

    [Fact]
    public async Task Every_response_has_the_security_headers()
    {
        var node = shared.Node;
        foreach (var path in new[] { "/v1/subscriptions", "/v1/subscriptions/nobody", "/nowhere" })
        {
            using var answer = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
            Assert.Equal("nosniff", Assert.Single(answer.Headers.GetValues("X-Content-Type-Options")));
            Assert.Contains("default-src 'none'", Assert.Single(answer.Headers.GetValues("Content-Security-Policy")), StringComparison.Ordinal);
            Assert.Equal("no-store", answer.Headers.CacheControl!.ToString());
            Assert.Empty(answer.Headers.Server);
        }
    }

    [Fact]
    public async Task Blocked_URL_is_accepted_with_a_warning()
    {
        var node = shared.Node;
        Assert.Contains(
            "169.254.169.254",
            (await node.CreateAsync("warned-1", "https://169.254.169.254/")).GetProperty("warning").GetString(),
            StringComparison.Ordinal);
        Assert.False((await node.CreateAsync("warned-1", "https://example.com/")).TryGetProperty("warning", out _));
    }

    private async Task<HttpStatusCode> GetStatusAsync(RequestLimiter limiter, HttpContext request)
    {
        request.RequestServices = shared.Node.Services;
        await limiter.InvokeAsync(request, _ => Task.CompletedTask);
        return (HttpStatusCode)request.Response.StatusCode;
    }

    private static async Task<HttpResponseMessage> CallAsync(ApiNode node, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/subscriptions");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        return await node.Http.SendAsync(request);
    }

    private static DefaultHttpContext Caller(string key) =>
        new() { User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, key)], "Bearer")) };

    private static DefaultHttpContext Stranger(string address)
    {
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = IPAddress.Parse(address);
        return context;
    }
}
