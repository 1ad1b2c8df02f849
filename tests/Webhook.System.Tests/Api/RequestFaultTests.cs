using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Api;

/// <summary>Senders retry a 500 forever, so every invalid request must get a 4xx, on every route.</summary>
[Trait("Category", "Gate")]
public sealed class RequestFaultTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Put = "PUT /v1/subscriptions/raw-1 HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
    private const string Post =
        "POST /v1/subscriptions/raw-1/events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nIdempotency-Key: event-1\r\n";

    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData("PUT", "/v1/subscriptions/large-1")]
    [InlineData("POST", "/v1/subscriptions/large-1/events")]
    [InlineData("POST", "/v1/subscriptions/large-1/replay")]
    [InlineData("POST", "/v1/subscriptions/large-1/link")]
    [InlineData("POST", "/v1/subscriptions/large-1/pause")]
    [InlineData("POST", "/v1/cluster/leave")]
    [InlineData("POST", "/sign-in")]
    public async Task A_body_over_the_limit_is_413_whatever_its_size(string method, string path)
    {
        foreach (var size in new[] { ApiLimits.MaxBodyBytes + 1, 10 * ApiLimits.MaxBodyBytes })
        {
            Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await StatusOfAsync(method, path, size, chunked: false));
        }
    }

    [Theory]
    [InlineData("PUT", "/v1/subscriptions/large-1")]
    [InlineData("POST", "/v1/subscriptions/large-1/events")]
    [InlineData("POST", "/v1/subscriptions/large-1/replay")]
    [InlineData("POST", "/v1/subscriptions/large-1/pause")]
    [InlineData("DELETE", "/v1/subscriptions/large-1")]
    [InlineData("POST", "/v1/cluster/leave")]
    [InlineData("POST", "/nowhere")]
    public async Task A_body_of_unknown_length_is_413_once_it_is_too_large(string method, string path)
    {
        foreach (var size in new[] { ApiLimits.MaxBodyBytes + 1, 10 * ApiLimits.MaxBodyBytes })
        {
            Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await StatusOfAsync(method, path, size, chunked: true));
        }
    }

    [Theory]
    [InlineData(Put + "Content-Length: 5000000\r\n\r\n{", 413)]
    [InlineData(Put + "Content-Length: -1\r\n\r\n", 400)]
    [InlineData(Put + "Content-Length: two\r\n\r\n", 400)]
    [InlineData(Put + "Transfer-Encoding: chunked\r\n\r\nxyz\r\n{}\r\n", 400)]
    [InlineData(Put + "Transfer-Encoding: gzip\r\n\r\n{}", 400)]
    [InlineData(Post + "Transfer-Encoding: chunked\r\n\r\n-1\r\n{}\r\n", 400)]
    [InlineData(Post + "Transfer-Encoding: chunked\r\n\r\n2\r\n{}xx", 400)]
    [InlineData("PUT /v1/subscriptions/raw-1 HTTP/1.1\r\n\r\n", 400)]
    [InlineData("PUT /v1/subscriptions/raw-1 HTTP/1.1\r\nHost: a b\r\n\r\n", 400)]
    [InlineData("GET /v1/subscriptions/%00 HTTP/1.1\r\nHost: localhost\r\n\r\n", 400)]
    [InlineData("GET  HTTP/1.1\r\nHost: localhost\r\n\r\n", 400)]
    [InlineData("GET / HTTP/9.9\r\nHost: localhost\r\n\r\n", 505)]
    [InlineData("\u0016\u0003\u0001 nonsense\r\n\r\n", 400)]
    public async Task Malformed_HTTP_never_returns_500(string request, int status) => Assert.Equal(status, await StatusOfRawAsync(request));

    [Fact]
    public async Task Oversized_URL_or_headers_get_their_specific_status()
    {
        var many = new string('x', 40_000);
        Assert.Equal(414, await StatusOfRawAsync($"GET /v1/subscriptions?after={many} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        Assert.Equal(431, await StatusOfRawAsync($"GET /v1/subscriptions HTTP/1.1\r\nHost: localhost\r\nX-Long: {many}\r\n\r\n"));
        var longId = new string('x', 5_000);
        Assert.Equal(
            422,
            await StatusOfRawAsync(
                $"PUT /v1/subscriptions/{longId} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}"));
    }

    [Fact]
    public async Task Wrong_content_type_error_names_the_expected_type()
    {
        foreach (var (method, path) in new[]
        {
            ("PUT", "/v1/subscriptions/x"),
            ("POST", "/v1/subscriptions/x/events"),
            ("POST", "/v1/subscriptions/x/replay"),
            ("POST", "/v1/cluster/leave")
        })
        {
            foreach (var type in new[] { "text/plain", "application/x-www-form-urlencoded" })
            {
                var (status, problem) = await _node.CallAsync(new HttpMethod(method), path, "{}", "event-1", type);
                Assert.Equal(HttpStatusCode.UnsupportedMediaType, status);
                Assert.Equal("Content-Type", problem.GetProperty("field").GetString());
                Assert.Contains("Content-Type: application/json", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task HEAD_works_like_GET_without_the_body()
    {
        await _node.CreateAsync("head-1", "https://example.com/hook");
        string[] paths =
        [
            "/v1/subscriptions", "/v1/subscriptions/head-1", "/v1/subscriptions/head-1/events", "/v1/subscriptions/head-1/attempts", "/v1/subscriptions/nobody",
            "/v1/cluster", "/openapi/v1.json", "/healthz/live", "/healthz/ready", "/metrics", "/", "/subscriptions", "/dashboard.css", "/nowhere",
        ];
        foreach (var path in paths)
        {
            var uri = new Uri(path, UriKind.Relative);
            using var get = await _node.Http.GetAsync(uri);
            using var request = new HttpRequestMessage(HttpMethod.Head, uri);
            using var head = await _node.Http.SendAsync(request);
            Assert.Equal((path, get.StatusCode, get.Content.Headers.ContentType), (path, head.StatusCode, head.Content.Headers.ContentType));
            Assert.Empty(await head.Content.ReadAsByteArrayAsync());
        }
    }

    [Fact]
    public async Task Problems_have_a_type_of_the_published_list()
    {
        await _node.CreateAsync("type-1", "https://example.com/hook");
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/type-1/pause");
        await _node.SendAsync("type-1", "event-1");
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/type-1");
        var description = (await _node.GetAsync("/openapi/v1.json")).GetProperty("components").GetProperty("schemas")
            .GetProperty("ProblemDetails").GetProperty("properties");
        Assert.All(["field", "code", "header", "rejection"], name => Assert.True(description.TryGetProperty(name, out _)));
        var published = description.GetProperty("type").GetProperty("description").GetString();
        var manual = Repository.Read("docs", "api.md");
        Assert.All(ProblemType.Descriptions.Keys, known => Assert.Contains($"`{known}`", published, StringComparison.Ordinal));
        Assert.All(ProblemType.Descriptions.Keys, known => Assert.Contains($"`{known[(known.LastIndexOf(':') + 1)..]}`", manual, StringComparison.Ordinal));
        foreach (var (method, path, body, type) in new[]
        {
            ("GET", "/v1/subscriptions/nobody", null, "subscription-not-found"),
            ("GET", "/v1/subscriptions/type-1/events/event-9", null, "event-not-found"),
            ("GET", "/v1/nowhere", null, "no-such-call"),
            ("PATCH", "/v1/subscriptions", null, "method-not-allowed"),
            ("GET", "/v1/subscriptions?limit=many", null, "malformed-request"),
            ("PUT", "/v1/subscriptions/type-1", "{", "malformed-request"),
            ("PUT", "/v1/subscriptions/type-1", "{}", "invalid"),
            ("POST", "/v1/subscriptions/type-1/pause", null, "subscription-cancelled"),
            ("POST", "/v1/cluster/leave", """{"address":"127.0.0.1:1"}""", "member-not-found"),
            ("POST", "/v1/outboxes/unknown/retire", "{}", "outbox-not-found"),
            ("POST", "/v1/subscriptions/type-1/replays/5f3a9c1e/continue", "{}", "replay-not-found"),
        })
        {
            var (_, problem) = await _node.CallAsync(new HttpMethod(method), path, body);
            Assert.Equal($"urn:webhook-actors:problem:{type}", problem.GetProperty("type").GetString());
            Assert.Contains($"urn:webhook-actors:problem:{type}", ProblemType.Descriptions.Keys);
            Assert.All(problem.EnumerateObject(), field => Assert.True(description.TryGetProperty(field.Name, out _)));
        }
    }

    private async Task<HttpStatusCode> StatusOfAsync(string method, string path, int size, bool chunked)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = new ByteArrayContent(new byte[size]) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.TransferEncodingChunked = chunked;
        request.Headers.Add("Idempotency-Key", "event-1");
        using var response = await _node.Http.SendAsync(request);
        return response.StatusCode;
    }

    private async Task<int> StatusOfRawAsync(string request)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, _node.Http.BaseAddress!.Port);
        await using var stream = connection.GetStream();
        await stream.WriteAsync(Encoding.Latin1.GetBytes(request));
        using var reader = new StreamReader(stream);
        var line = await reader.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(20));
        return int.Parse(line!.Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
