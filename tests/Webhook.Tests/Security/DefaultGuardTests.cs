using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Security;

/// <summary>The guards of a node that nobody has configured. Other fixtures allow plain HTTP and loopback endpoints.</summary>
[HasSystemTests]
public sealed class DefaultGuardTests(DefaultGuardTests.DefaultNode fixture) : IClassFixture<DefaultGuardTests.DefaultNode>
{
    private readonly ApiNode _node = fixture.Node;

    [Theory]
    [InlineData("""{"callback_url":"http://127.0.0.1/"}""", "callback_url")]
    [InlineData("""{"callback_url":"https://127.0.0.1/","oauth":{"token_url":"http://127.0.0.1/","client_id":"a","client_secret":"b"}}""", "oauth.token_url")]
    public async Task Plain_HTTP_URL_is_rejected(string settings, string field)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Put, "/v1/subscriptions/plain", settings);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
        Assert.Contains("https", problem.GetProperty("detail").GetString(), StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("127.0.0.1", false)]
    [InlineData("localhost", false)]
    [InlineData("[::ffff:127.0.0.1]", false)]
    [InlineData("localhost", true)]
    public async Task No_delivery_test_check_or_token_request_connects_to_loopback(string host, bool usesOAuth)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var (id, url) = ($"blocked-{Guid.NewGuid():N}", $"https://{host}:{((IPEndPoint)listener.LocalEndpoint).Port}/");
        await _node.CreateAsync(id, url);
        if (usesOAuth)
        {
            await _node.OkAsync(
                HttpMethod.Put,
                $"/v1/subscriptions/{id}",
                JsonSerializer.Serialize(
                    new { oauth = new { token_url = url, client_id = "a", client_secret = "secret-of-this-test" } }));
        }

        await _node.SendAsync(id, "event-1");
        JsonElement[] results =
        [
            await _node.AwaitAsync(id, view => view.GetProperty("phase").GetString() == "Waiting", "the attempt has failed"),
            await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/test"),
            await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/check"),
        ];
        Assert.All(results, result => Assert.Contains("reserved", result.GetRawText(), StringComparison.OrdinalIgnoreCase));
        Assert.False(listener.Pending());
    }

    [Theory]
    [InlineData("GET", "/v1/subscriptions")]
    [InlineData("GET", "/metrics")]
    [InlineData("GET", "/")]
    [InlineData("POST", "/_blazor/negotiate?negotiateVersion=1")]
    public async Task Foreign_host_or_origin_is_rejected(string method, string path)
    {
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_node.Http, method, path));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync(_node.Http, method, path, ("Host", "other.example")));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync(_node.Http, method, path, ("Origin", "http://localhost:1")));
    }

    [Theory]
    [InlineData("/v1/subscriptions", "X-Forwarded-For", "192.0.2.1")]
    [InlineData("/", "x-forwarded-proto", "https")]
    [InlineData("/learners", "Forwarded", "for=192.0.2.1")]
    [InlineData("/metrics", "X-Real-IP", "192.0.2.1")]
    [InlineData("/v1/subscriptions", "Via", "1.1 proxy")]
    public async Task Request_from_a_proxy_is_rejected(string path, string header, string value)
    {
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_node.Http, "GET", path));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync(_node.Http, "GET", path, (header, value)));
    }

    [Fact]
    public async Task Trusted_proxy_is_rejected_too_and_is_told_to_add_keys()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Http:TrustedProxies:0=127.0.0.1");
        node.Http.DefaultRequestHeaders.Add("X-Forwarded-For", "192.0.2.1");
        var (status, problem) = await node.CallAsync(HttpMethod.Get, "/v1/subscriptions");
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.EndsWith(":foreign-call", problem.GetProperty("type").GetString(), StringComparison.Ordinal);
        Assert.Contains("Webhook:ApiKeys", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Portal_link_ignores_forwarded_headers_and_their_sender_is_logged_once()
    {
        var log = new LogLines();
        await using var node = await ApiNode.StartAsync(null, s => s.AddSingleton<ILoggerProvider>(log), KeyedNode.Keys);
        var client = node.Http;
        client.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await node.CreateAsync("linked", "https://127.0.0.1/");
        foreach (var (name, value) in new[] { ("X-Forwarded-Host", "localhost:1"), ("X-Forwarded-Prefix", "/forged"), ("X-Forwarded-Proto", "https") })
        {
            client.DefaultRequestHeaders.Add(name, value);
            using var response = await client.PostAsync(new Uri("/v1/subscriptions/linked/link", UriKind.Relative), null);
            var link = JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("link").GetString();
            Assert.StartsWith($"{client.BaseAddress}link#", link, StringComparison.Ordinal);
            Assert.Single(log, line => line.Contains("untrusted proxy", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData(1, 31 * 1024, HttpStatusCode.OK)]
    [InlineData(1, 32 * 1024, HttpStatusCode.RequestHeaderFieldsTooLarge)]
    [InlineData(95, 1, HttpStatusCode.OK)]
    [InlineData(100, 1, HttpStatusCode.RequestHeaderFieldsTooLarge)]
    public async Task A_request_has_at_most_100_headers_with_32_KiB(int added, int length, HttpStatusCode expected)
    {
        var headers = Enumerable.Range(0, added).Select(i => ($"X-Padding-{i}", new string('x', length)));
        Assert.Equal(expected, await StatusAsync(_node.Http, "GET", "/healthz/live", [.. headers]));
    }

    [Theory]
    [InlineData(8_100, HttpStatusCode.OK)]
    [InlineData(8_192, HttpStatusCode.RequestUriTooLong)]
    public async Task A_request_line_has_at_most_8_KiB(int urlLength, HttpStatusCode expected) =>
        Assert.Equal(expected, await StatusAsync(_node.Http, "GET", "/healthz/live?".PadRight(urlLength, 'x')));

    [Theory]
    [InlineData(1_048_576, HttpStatusCode.NotFound)]
    [InlineData(1_048_577, HttpStatusCode.RequestEntityTooLarge)]
    public async Task A_route_without_its_own_limit_takes_a_body_of_at_most_1_MiB(int size, HttpStatusCode expected)
    {
        var (status, _) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/pause", "{}".PadRight(size));
        Assert.Equal(expected, status);
    }

    [Fact]
    public void The_server_takes_4096_connections_and_keeps_idle_ones_for_620_seconds()
    {
        var limits = _node.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits;
        Assert.Equal(4_096, limits.MaxConcurrentConnections);
        Assert.Equal(TimeSpan.FromSeconds(620), limits.KeepAliveTimeout);
    }

    [Fact]
    public void An_encryption_key_lasts_90_days()
    {
        var key = Assert.Single(_node.Services.GetRequiredService<IKeyManager>().GetAllKeys());
        Assert.Equal(key.ActivationDate.AddDays(90), key.ExpirationDate, TimeSpan.FromMinutes(1));
    }

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public async Task Environment_variables_of_ASP_NET_Core_neither_trust_forwarded_headers_nor_add_a_listener()
    {
        var port = Ports.Free();
        using var node = new NodeProcess(new NodeSetup
        {
            OperatorKey = KeyedNode.OperatorKey,
            Environment = new Dictionary<string, string>
            {
                ["ASPNETCORE_FORWARDEDHEADERS_ENABLED"] = "true",
                ["ASPNETCORE_URLS"] = $"http://127.0.0.1:{port}",
            },
        });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("linked", "https://127.0.0.1/");
        using var client = node.Setup.Connect();
        client.DefaultRequestHeaders.Add("X-Forwarded-Proto", "https");
        using var response = await client.PostAsync(new Uri("/v1/subscriptions/linked/link", UriKind.Relative), null);
        Assert.StartsWith("http://", JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("link").GetString(), StringComparison.Ordinal);

        // Throws if the node is listening on the port.
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient client, string method, string path, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        using var response = await client.SendAsync(request);
        return response.StatusCode;
    }

    public sealed class DefaultNode : IAsyncLifetime
    {
        public ApiNode Node { get; private set; } = null!;

        public async Task InitializeAsync() => Node = await ApiNode.StartWithDefaultsAsync(_ => { });

        public async Task DisposeAsync() => await Node.DisposeAsync();
    }
}
