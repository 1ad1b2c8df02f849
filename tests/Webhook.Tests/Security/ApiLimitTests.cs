using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

public sealed class ApiLimitTests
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
        foreach (var path in new[] { "/dialogs.js", "/dashboard.css" })
        {
            Assert.Equal([HttpStatusCode.OK], await StatusesAsync(path));
        }

        async Task<HashSet<HttpStatusCode>> StatusesAsync(string path) =>
        [
            .. await Task.WhenAll(Enumerable.Range(0, ApiLimits.AnonymousBurst).Select(async _ =>
            {
                using var response = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
                return response.StatusCode;
            })),
        ];
    }

    [Fact]
    public void Each_key_has_its_own_concurrency_and_rate_limit()
    {
        using var limiter = ApiLimits.Create();
        var leases = Enumerable.Range(0, ApiLimits.MaxConcurrency).Select(_ => limiter.AttemptAcquire(Caller("a"))).ToList();
        Assert.All(leases, l => Assert.True(l.IsAcquired));
        using var beyond = limiter.AttemptAcquire(Caller("a"));
        using var other = limiter.AttemptAcquire(Caller("b"));
        Assert.Equal((false, true), (beyond.IsAcquired, other.IsAcquired));
        leases.ForEach(l => l.Dispose());
        using var again = limiter.AttemptAcquire(Caller("a"));
        Assert.True(again.IsAcquired);
    }

    [Fact]
    public void Anonymous_callers_are_limited_per_IPv4_address_or_IPv6_prefix()
    {
        using var limiter = ApiLimits.Create();
        var watch = Stopwatch.StartNew();
        var admitted = Enumerable.Range(0, 10_000).TakeWhile(i => IsAdmitted($"2001:db8:1:2:{i % 16:x}fff::{i:x}")).Count();
        Assert.True(IsAdmitted("2001:db8:1:3::1"));

        // The bucket refills on the real clock while it is being emptied.
        var refilled = (int)Math.Ceiling(watch.Elapsed.TotalSeconds) * ApiLimits.AnonymousRequestsPerSecond;
        Assert.InRange(admitted, ApiLimits.AnonymousBurst, ApiLimits.AnonymousBurst + refilled);

        bool IsAdmitted(string address)
        {
            using var lease = limiter.AttemptAcquire(Stranger(address));
            return lease.IsAcquired;
        }
    }

    [Fact]
    public async Task Every_response_has_the_security_headers()
    {
        await using var node = await ApiNode.StartAsync();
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
        await using var node = await ApiNode.StartAsync();
        Assert.Contains("169.254.169.254", (await node.CreateAsync("warned-1", "https://169.254.169.254/")).GetProperty("warning").GetString(), StringComparison.Ordinal);
        Assert.False((await node.CreateAsync("warned-1", "https://example.com/")).TryGetProperty("warning", out _));
    }

    private static async Task<HttpResponseMessage> CallAsync(ApiNode node, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/subscriptions");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        return await node.Http.SendAsync(request);
    }

    private static DefaultHttpContext Caller(string key) => new() { User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, key)], "Bearer")) };

    private static DefaultHttpContext Stranger(string address)
    {
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = IPAddress.Parse(address);
        return context;
    }
}
