using System.Net;
using System.Net.Sockets;

namespace Webhook.Tests.Security;

/// <summary>Cross-site requests to a node without API keys.</summary>
public sealed class RequestOriginTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("GET", "/v1/subscriptions")]
    [InlineData("GET", "/openapi/v1.json")]
    [InlineData("GET", "/metrics")]
    [InlineData("POST", "/v1/subscriptions/customer-1/pause")]
    public async Task Foreign_host_name_is_rejected(string method, string path) =>
        await RefusedAsync(method, path, request => request.Headers.Host = "elsewhere.example:8080");

    [Theory]
    [InlineData("POST", "/v1/subscriptions/customer-1/pause", "https://elsewhere.example")]
    [InlineData("POST", "/v1/subscriptions/customer-1/resume", "null")]
    [InlineData("GET", "/v1/subscriptions", "http://127.0.0.1:1")]
    public async Task Cross_origin_request_is_rejected(string method, string path, string origin) =>
        await RefusedAsync(method, path, request => request.Headers.Add("Origin", origin));

    [Theory]
    [InlineData("localhost")]
    [InlineData("[::1]")]
    public async Task Loopback_host_names_and_same_origin_requests_are_accepted(string host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/subscriptions");
        var authority = $"{host}:{shared.Node.Http.BaseAddress!.Port}";
        request.Headers.Host = authority;
        request.Headers.Add("Origin", $"http://{authority}");
        using var answer = await shared.Node.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task Health_check_without_a_Host_header_succeeds()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, shared.Node.Http.BaseAddress!.Port);
        await using var stream = client.GetStream();
        await stream.WriteAsync("GET /healthz/ready HTTP/1.0\r\n\r\n"u8.ToArray());
        using var answer = new StreamReader(stream);
        Assert.Contains(" 200 ", await answer.ReadLineAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public Task Request_from_nginx_without_forwarded_headers_is_refused() =>
        RefusedAsync("GET", "/v1/subscriptions", request => request.Version = HttpVersion.Version10);

    private async Task RefusedAsync(string method, string path, Action<HttpRequestMessage> disguise)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        disguise(request);
        using var answer = await shared.Node.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("Webhook:ApiKeys", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
