using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Hosting;

/// <summary>A node behind nginx, which is set up as the manual says.</summary>
public sealed partial class ReverseProxyTests
{
    private static readonly string Location = Repository.Read("docs", "samples", "ops", "nginx.conf");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Redirects_links_and_cookies_use_HTTPS_behind_a_TLS_terminating_proxy()
    {
        await using var node = await StartAsync("127.0.0.0/8");
        await using var proxy = await ProxyAsync(node);
        using var browser = Browser(proxy);

        using var turnedAway = await browser.GetAsync(new Uri("/", UriKind.Relative));
        Assert.Equal($"https://127.0.0.1:{proxy.Port}/sign-in", turnedAway.Headers.Location!.GetLeftPart(UriPartial.Path));

        using var signedIn = await SignInAsync(browser, KeyedNode.OperatorKey);
        Assert.Equal(HttpStatusCode.Redirect, signedIn.StatusCode);
        Assert.Contains(
            "; secure",
            signedIn.Headers.GetValues("Set-Cookie").Single(c => c.StartsWith("webhook-session", StringComparison.Ordinal)),
            StringComparison.Ordinal);

        using var negotiation = await browser.PostAsync(new Uri("/_blazor/negotiate?negotiateVersion=1", UriKind.Relative), null);
        Assert.Equal(HttpStatusCode.OK, negotiation.StatusCode);
    }

    [Theory]
    [InlineData("/sign-in", HttpStatusCode.OK)]
    [InlineData("/v1/subscriptions", HttpStatusCode.Unauthorized)]
    public async Task Only_the_proxy_sends_HSTS_and_also_with_an_error(string path, HttpStatusCode status)
    {
        var line = Regex.Match(Repository.Read("docs", "reverse-proxy.md"), "add_header .+;").Value;
        await using var node = await StartAsync("127.0.0.0/8");
        await using var proxy = await ProxyAsync(node, location => $"{line}\n{location}");
        using var browser = Browser(proxy);

        using var response = await browser.GetAsync(new Uri(path, UriKind.Relative));

        Assert.Equal(status, response.StatusCode);
        Assert.Equal(["max-age=31536000"], response.Headers.GetValues("Strict-Transport-Security"));
    }

    [Fact]
    public async Task Pages_and_ten_portal_links_work_under_a_path_prefix()
    {
        await using var node = await StartAsync("127.0.0.0/8");
        await using var proxy = await ProxyAsync(node, location => UnderPath(location)
            .Replace("X-Forwarded-Prefix \"\"", "X-Forwarded-Prefix /webhooks", StringComparison.Ordinal));
        using var browser = Browser(proxy);

        using var turnedAway = await browser.GetAsync(new Uri("/webhooks/cluster", UriKind.Relative));
        Assert.Equal("/webhooks/sign-in?from=%2Fwebhooks%2Fcluster", turnedAway.Headers.Location!.PathAndQuery);
        var page = await browser.GetStringAsync(turnedAway.Headers.Location);
        Assert.Contains("<base href=\"/webhooks/\"", page, StringComparison.Ordinal);
        var parts = Address().Matches(page).Select(part => part.Groups[1].Value).ToList();
        Assert.NotEmpty(parts);
        foreach (var part in parts)
        {
            using var answer = await browser.GetAsync(new Uri(new Uri(browser.BaseAddress!, "/webhooks/"), part));
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        browser.DefaultRequestHeaders.Add("Origin", browser.BaseAddress!.GetLeftPart(UriPartial.Authority));
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        for (var i = 1; i <= 10; i++)
        {
            await node.CreateAsync($"linked-{i}", "https://example.com/hook");
            var link = new Uri((await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/linked-{i}/link")).GetProperty("link").GetString()!);
            using var token = new FormUrlEncodedContent(new Dictionary<string, string> { ["token"] = link.Fragment[1..] });
            using var opened = await browser.PostAsync(new Uri("/webhooks/link", UriKind.Relative), token);
            Assert.Equal((HttpStatusCode.Redirect, $"/webhooks/subscriptions/linked-{i}"), (opened.StatusCode, opened.Headers.Location?.ToString()));
        }

        using var first = await browser.GetAsync(new Uri("/webhooks/subscriptions/linked-1", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, first.StatusCode);
    }

    [Theory]
    [InlineData("", "/sign-in", "/webhooks", "/sign-in")]
    [InlineData("", "/webhooks/sign-in", "/webhooks", "/sign-in")]
    [InlineData("", "/webhooks", "/webhooks", "/")]
    [InlineData("/tools/", "/sign-in", "/tools", "/sign-in")]
    [InlineData("/tools/", "/tools/sign-in", "/tools", "/sign-in")]
    [InlineData("//elsewhere.example", "/sign-in", "/elsewhere.example", "/sign-in")]
    public async Task Path_prefix_applies_whether_or_not_the_proxy_strips_it(string named, string asked, string below, string path)
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var app = new ApplicationBuilder(services);
        app.UsePublicPath("/webhooks/");
        app.Run(_ => Task.CompletedTask);
        var context = new DefaultHttpContext { Request = { PathBase = named, Path = asked } };
        await app.Build()(context);
        Assert.Equal((below, path), (context.Request.PathBase.Value, context.Request.Path.Value));
    }

    [Fact]
    public async Task Key_guessing_does_not_lock_out_other_clients_behind_the_same_proxy()
    {
        await using var node = await StartAsync("127.0.0.0/8");
        await using var proxy = await ProxyAsync(node);
        using var browser = Browser(proxy);

        await LockedOutAsync(() => GuessAsync(browser, "203.0.113.7"));
        Assert.Equal(HttpStatusCode.Unauthorized, await GuessAsync(browser, "203.0.113.8"));
    }

    [Theory]
    [InlineData]
    [InlineData("--Webhook:Http:TrustedProxies:0=10.0.0.0/8")]
    [Trait("Category", "Gate")]
    public async Task Untrusted_client_cannot_spoof_its_IP_address(params string[] settings)
    {
        await using var node = await ApiNode.StartAsync([.. KeyedNode.Keys, .. settings]);
        var caller = 0;

        await LockedOutAsync(() => GuessAsync(node.Http, $"203.0.113.{++caller % 250}"));
    }

    [Fact]
    public async Task Only_a_proxy_that_is_not_trusted_is_logged()
    {
        using var trustingLog = new LogLines();
        using var defaultLog = new LogLines();
        await RequestThroughProxyAsync(trustingLog, "--Webhook:Http:TrustedProxies:0=127.0.0.1");
        await RequestThroughProxyAsync(defaultLog);
        Assert.DoesNotContain(trustingLog, line => line.Contains("TrustedProxies", StringComparison.Ordinal));
        Assert.Contains("127.0.0.1", Assert.Single(defaultLog, line => line.Contains("TrustedProxies", StringComparison.Ordinal)), StringComparison.Ordinal);

        static async Task RequestThroughProxyAsync(LogLines log, params string[] settings)
        {
            await using var node = await ApiNode.StartAsync(null, services => services.AddSingleton<ILoggerProvider>(log), [.. KeyedNode.Keys, .. settings]);
            await using var proxy = await ProxyAsync(node);
            using var browser = Browser(proxy);
            Assert.Equal(HttpStatusCode.Unauthorized, await GuessAsync(browser, "203.0.113.7, 203.0.113.8"));
            Assert.Equal(HttpStatusCode.Unauthorized, await GuessAsync(browser, "203.0.113.9"));
        }
    }

    [Theory]
    [InlineData("Origin", HttpStatusCode.BadRequest)]
    [InlineData("Referer", HttpStatusCode.Redirect)]
    public async Task Only_a_proxy_that_changes_Host_is_logged_with_both_hosts(string header, HttpStatusCode status)
    {
        using var log = new LogLines();
        await using var node = await ApiNode.StartAsync(
            null, services => services.AddSingleton<ILoggerProvider>(log), [.. KeyedNode.Keys, "--Webhook:Http:TrustedProxies:0=127.0.0.1"]);
        Assert.Equal(HttpStatusCode.Redirect, (await SignInThroughAsync("$webhook_host")).Status);
        Assert.DoesNotContain(log, line => line.Contains("Host", StringComparison.Ordinal));

        var changed = await SignInThroughAsync("node-1");
        Assert.Equal(status, changed.Status);
        Assert.Contains(log, line => Regex.IsMatch(line, $"{changed.Host}.*node-1.*preserve Host"));

        async Task<(HttpStatusCode Status, string Host)> SignInThroughAsync(string host)
        {
            await using var proxy = await ProxyAsync(
                node, location => location.Replace("$webhook_host", host, StringComparison.Ordinal));
            using var browser = Browser(proxy);
            browser.DefaultRequestHeaders.Add(header, browser.BaseAddress!.GetLeftPart(UriPartial.Authority));
            browser.DefaultRequestHeaders.Add("Sec-Fetch-Site", "same-origin");
            using var response = header == "Origin"
                ? await browser.PostAsync(new Uri("/sign-in", UriKind.Relative), new FormUrlEncodedContent([new("key", KeyedNode.OperatorKey)]))
                : await browser.GetAsync(new Uri("/cluster", UriKind.Relative));
            return (response.StatusCode, browser.BaseAddress.Authority);
        }
    }

    [Theory]
    [InlineData("/v1/events")]
    [InlineData("/v1/subscriptions/customer-1/events")]
    public async Task Sender_reaches_the_only_node_that_is_not_frozen(string path)
    {
        await using var node = await StartAsync("127.0.0.0/8");
        // Like a frozen process, a listener that never accepts still completes the TCP handshake.
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        // As a backup, the node is tried last. The sample's ip_hash would hide that order.
        var servers = string.Concat(Enumerable.Repeat($"server {frozen.LocalEndpoint}; ", 4));
        await using var proxy = await ProxyAsync($"{servers} server {node.Http.BaseAddress!.Authority} backup;");
        using var sender = Browser(proxy);
        sender.Timeout = TimeSpan.FromSeconds(15);

        HttpStatusCode? status = null;
        await Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    using var response = await sender.PostAsJsonAsync(path, new { });
                    status = response.StatusCode;
                }
                catch (TaskCanceledException)
                {
                    status = null;
                }

                // Only the node asks for a key.
                return status == HttpStatusCode.Unauthorized;
            },
            () => $"the node responds before a sender gives up; the last status was {status}",
            seconds: 20);
    }

    [Theory]
    [InlineData("/v1/subscriptions/a%2F..%2Fb/events")]
    [InlineData("/v1/events/..%2Fsubscriptions%2Fb/events")]
    public async Task Encoded_slash_does_not_lead_to_another_subscription(string path)
    {
        await using var node = await StartAsync("127.0.0.0/8");
        await using var proxy = await ProxyAsync(node);
        using var sender = Browser(proxy);
        node.Http.DefaultRequestHeaders.Authorization = sender.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        sender.DefaultRequestHeaders.Add("Idempotency-Key", "event-1");
        await node.CreateAsync("b", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/b/pause");
        var payload = JsonElement.Parse(Webhook.Messages.LessonPayload.Render(Lessons.Sample("b", "event-1")));

        using var misdirected = await sender.PostAsJsonAsync(path, payload);
        using var direct = await sender.PostAsJsonAsync("/v1/subscriptions/b/events", payload);

        Assert.False(misdirected.IsSuccessStatusCode);
        Assert.Equal(HttpStatusCode.Accepted, direct.StatusCode);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Health_check_grants_no_access_and_keeps_the_status_of_an_outage()
    {
        await using var node = await StartAsync("127.0.0.0/8");
        await using var denying = await ProxyAsync(node, location => $"satisfy any; deny all;\n{location}");
        await using var unconnected = await ProxyAsync($"server 127.0.0.1:{Ports.Free()};");
        using var denied = Browser(denying);
        using var failing = Browser(unconnected);

        Assert.Equal(HttpStatusCode.Forbidden, await GuessAsync(denied, "203.0.113.7"));
        Assert.Equal(HttpStatusCode.BadGateway, await GuessAsync(failing, "203.0.113.7"));
    }

    /// <summary>Changes the sample's locations as the manual says for <c>/webhooks/</c>.</summary>
    private static string UnderPath(string sample)
    {
        var changes = Regex.Matches(Repository.Read("docs", "reverse-proxy.md"), @"\| `(location \S+)` \| `(location \S+)` \|");
        return changes.Aggregate(
            sample, (text, change) => text.Replace($"{change.Groups[1]} {{", $"{change.Groups[2]} {{", StringComparison.Ordinal));
    }

    /// <summary>Guesses keys continuously, because the rate limit recovers over time.</summary>
    private static async Task LockedOutAsync(Func<Task<HttpStatusCode>> guess)
    {
        for (var guesses = 0; await guess() != HttpStatusCode.TooManyRequests; guesses++)
        {
            Assert.True(guesses < 10_000, "guesses are counted");
        }
    }

    private static Task<ApiNode> StartAsync(string trusted) => ApiNode.StartAsync([.. KeyedNode.Keys, $"--Webhook:Http:TrustedProxies:0={trusted}"]);

    private static Task<ProxyServer> ProxyAsync(ApiNode node, Func<string, string>? change = null) =>
        ProxyAsync($"server {node.Http.BaseAddress!.Authority};", change);

    private static async Task<ProxyServer> ProxyAsync(string servers, Func<string, string>? change = null)
    {
        using var authority = new EndpointAuthority();
        using var certificate = authority.Issue();
        return await ProxyServer.StartReverseAsync(
            change?.Invoke(Location) ?? Location, certificate, ProxyServer.SampleUpstreams(servers));
    }

    private static HttpClient Browser(ProxyServer proxy) => new(new HttpClientHandler
    {
        AllowAutoRedirect = false,
        ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
    })
    {
        BaseAddress = new Uri($"https://127.0.0.1:{proxy.Port}"),
        DefaultRequestHeaders = { Accept = { new MediaTypeWithQualityHeaderValue("text/html") } },
    };

    private static async Task<HttpResponseMessage> SignInAsync(HttpClient browser, string key)
    {
        var page = await browser.GetStringAsync(new Uri("/sign-in", UriKind.Relative));
        using var form = new FormUrlEncodedContent(new Dictionary<string, string>
        {
            ["__RequestVerificationToken"] = Token().Match(page).Groups[1].Value,
            ["key"] = key
        });
        return await browser.PostAsync(new Uri("/sign-in", UriKind.Relative), form);
    }

    private static async Task<HttpStatusCode> GuessAsync(HttpClient client, string address)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri("/v1/subscriptions", UriKind.Relative))
        {
            Headers = { Authorization = new AuthenticationHeaderValue("Bearer", "no-such-key-anywhere") },
        };
        request.Headers.Add("X-Forwarded-For", address);
        using var answer = await client.SendAsync(request);
        return answer.StatusCode;
    }

    [GeneratedRegex("name=\"__RequestVerificationToken\" value=\"([^\"]+)\"")]
    private static partial Regex Token();

    /// <summary>What a page loads, and what it links to within the node.</summary>
    [GeneratedRegex("(?:src|href)=\"([^\"#/:][^\"#:]*)\"")]
    private static partial Regex Address();
}
