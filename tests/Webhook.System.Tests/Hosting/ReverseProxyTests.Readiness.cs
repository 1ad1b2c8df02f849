using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Hosting;

// How the nginx sample chooses between ready and unready nodes.
public sealed partial class ReverseProxyTests
{
    [Theory]
    [InlineData("/v1/events")]
    [InlineData("/v1/subscriptions/customer-1/events")]
    [InlineData("/v1/outboxes/lessons/checkpoint")]
    [InlineData("/webhooks/v1/events")]
    [InlineData("/webhooks/v1/subscriptions/customer-1/events")]
    [Trait("Category", "Gate")]
    public async Task Sender_leaves_a_node_that_is_not_ready(string path)
    {
        await using var first = await StubNode.StartAsync();
        await using var second = await StubNode.StartAsync();
        var isUnderPath = path.StartsWith("/webhooks/", StringComparison.Ordinal);
        await using var proxy = await ProxyAsync(
            $"ip_hash; server {first.Authority}; server {second.Authority};",
            sample => BePatient(isUnderPath ? UnderPath(sample) : sample));
        using var sender = Browser(proxy);
        await PostAsync(sender, path);
        (first.Requests == 1 ? first : second).IsReady = false;

        await PostAsync(sender, path);

        Assert.Equal((1, 1), (first.Requests, second.Requests));
    }

    [Fact]
    public async Task Pages_and_the_API_get_unchanged_requests_while_no_node_is_ready()
    {
        await using var node = await StubNode.StartAsync();
        node.IsReady = false;
        await using var proxy = await ProxyAsync($"server {node.Authority}; server 127.0.0.1:{Ports.Free()} backup;", BePatient);
        using var browser = Browser(proxy);
        browser.DefaultRequestHeaders.Add("X-Forwarded-Host", "forged.example");

        foreach (var path in new[] { "/v1/cluster/down", "/sign-in?from=%2F", "/v1/subscriptions/a%2F..%2Fb/pause" })
        {
            Assert.Equal($"POST https://127.0.0.1:{proxy.Port}{path} body", await PostAsync(browser, path));
        }
    }

    /// <summary>HTTP/3 has no <c>Host</c> header. Debian's nginx lacks HTTP/3, but HTTP/1.0 can omit that header too.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Node_gets_the_host_of_a_request_without_a_Host_header(bool isReady)
    {
        const string url = "https://webhooks.example.com/v1/cluster";
        await using var node = await StubNode.StartAsync();
        node.IsReady = isReady;
        await using var proxy = await ProxyAsync($"server {node.Authority}; server 127.0.0.1:{Ports.Free()} backup;", BePatient);
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, proxy.Port);
        await using var stream = new SslStream(connection.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        await stream.AuthenticateAsClientAsync("webhooks.example.com");

        await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET {url} HTTP/1.0\r\n\r\n"));

        using var response = new StreamReader(stream);
        Assert.Contains($"GET {url}", await response.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Operator_reaches_an_unready_node_while_the_other_node_is_frozen()
    {
        await using var node = await StubNode.StartAsync();
        node.IsReady = false;
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using var proxy = await ProxyAsync(
            $"server {frozen.LocalEndpoint} weight=9 fail_timeout=1h; server {node.Authority}; "
                + $"server 127.0.0.1:{Ports.Free()} backup;");
        using var browser = Browser(proxy);

        await Eventually.TrueAsync(
            async () =>
            {
                using var response = await browser.PostAsync(new Uri("/v1/cluster/down", UriKind.Relative), null);
                Assert.NotEqual(HttpStatusCode.GatewayTimeout, response.StatusCode);
                return response.IsSuccessStatusCode;
            },
            "the unready node responds");
    }

    [Fact]
    public async Task Request_that_a_node_may_have_carried_out_is_not_repeated()
    {
        await using var first = await StubNode.StartAsync();
        await using var second = await StubNode.StartAsync();
        await using var proxy = await ProxyAsync($"server {first.Authority}; server {second.Authority};", BePatient);
        using var browser = Browser(proxy);

        using var response = await browser.PostAsync(new Uri(StubNode.CrashPath, UriKind.Relative), null);

        Assert.Equal((HttpStatusCode.BadGateway, 1), (response.StatusCode, first.Requests + second.Requests));
    }

    /// <summary>On a busy machine, a slow health check would pass for a frozen node.</summary>
    private static string BePatient(string location) => location.Replace("timeout 2s", "timeout 60s", StringComparison.Ordinal);

    private static async Task<string> PostAsync(HttpClient client, string path)
    {
        using var body = new StringContent("body");
        using var response = await client.PostAsync(new Uri(path, UriKind.Relative), body);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    /// <summary>Has a node's health checks, and echoes every other request.</summary>
    private sealed class StubNode : LoopbackServer
    {
        public const string CrashPath = "/v1/crash";

        private int _requests;

        private StubNode()
        {
            Routes.Map("/healthz/live", _ => Task.CompletedTask);
            Routes.Map("/healthz/ready", context =>
            {
                context.Response.StatusCode = IsReady ? 200 : 503;
                return Task.CompletedTask;
            });
            Routes.Map("/{**path}", EchoAsync);
        }

        public bool IsReady { get; set; } = true;

        public int Requests => Volatile.Read(ref _requests);

        public string Authority => new Uri(Address).Authority;

        public static Task<StubNode> StartAsync() => StartAsync(new StubNode());

        private async Task EchoAsync(HttpContext context)
        {
            Interlocked.Increment(ref _requests);
            var request = context.Request;
            if (request.Path == CrashPath)
            {
                context.Abort();
                return;
            }

            using var body = new StreamReader(request.Body);
            var host = request.Headers["X-Forwarded-Host"].FirstOrDefault() ?? request.Host.Value;
            var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
            await context.Response.WriteAsync(
                $"{request.Method} {request.Headers["X-Forwarded-Proto"]}://{host}{target} {await body.ReadToEndAsync()}");
        }
    }
}
