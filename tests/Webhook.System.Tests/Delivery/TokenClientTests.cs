using System.Net;
using System.Text;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Delivery;

/// <summary>Deliveries that authenticate with an OAuth token.</summary>
public sealed class TokenClientTests(TokenClientTests.Provider shared) : IClassFixture<TokenClientTests.Provider>
{
    private const string Token = """{"access_token":"t0ken-1","token_type":"bearer","expires_in":3600}""";

    [Theory]
    [InlineData("header client")]
    [InlineData("body client")]
    public async Task Concurrent_POSTs_share_one_token_from_a_real_OAuth_server(string clientId)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var poster = Posting.Poster();
        var request = Request(endpoint.Url, $"{shared.Server.Url}/token", clientId, scope: "events:write");

        var results = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => poster.PostAsync(request, CancellationToken.None)));

        Assert.All(results, result => Assert.Equal((Outcome.Delivered, null), (result.Outcome, result.Error)));
        var token = Assert.Single(endpoint.All.Select(post => post.Headers["Authorization"]).Distinct());
        var known = await shared.Server.IntrospectAsync(token);
        Assert.Equal(
            (true, clientId, "events:write"),
            (known.GetProperty("active").GetBoolean(), known.GetProperty("client_id").GetString(),
                known.GetProperty("scope").GetString()));
    }

    [Theory]
    [InlineData(
        "header client",
        "guessed",
        null,
        "OAuth token request failed: the token server returned HTTP 401 invalid_client. Check the client id and the client secret.")]
    [InlineData(
        "body client",
        "guessed",
        null,
        "OAuth token request failed: the token server returned HTTP 401 invalid_client. Check the client id and the client secret.")]
    [InlineData(
        "header client",
        OpenIdProvider.ClientSecret,
        "offline_access",
        "OAuth token request failed: the token server returned HTTP 400 invalid_scope. Check the scope.")]
    public async Task OAuth_errors_are_reported_with_advice(string clientId, string secret, string? scope, string problem)
    {
        var result = await PostAsync(Request("http://127.0.0.1:9/hook", $"{shared.Server.Url}/token", clientId, secret, scope));
        Assert.Equal(
            (Outcome.Failed, null, false, problem, ErrorKind.WrongAuthorization),
            (result.Outcome, result.Status, result.Reached, result.Error, result.ErrorKind));
    }

    [Fact]
    public async Task POST_is_retried_once_with_a_new_token_after_a_401()
    {
        var tokens = 0;
        var refused = new HashSet<string>();
        await using var server = await ScriptedEndpoint.StartAsync(post =>
            post.Subscription == "token" ? new Reply(200, $$"""{"access_token":"t{{Interlocked.Increment(ref tokens)}}"}""")
            : refused.Contains(post.Headers["Authorization"]) ? 401
            : 200);
        using var poster = Posting.Poster();
        var request = Request(server.Url, server.UrlOf("token"));
        Assert.Equal(Outcome.Delivered, (await poster.PostAsync(request, CancellationToken.None)).Outcome);

        refused.Add("Bearer t1");
        Assert.Equal(Outcome.Delivered, (await poster.PostAsync(request, CancellationToken.None)).Outcome);
        Assert.Equal(["Bearer t1", "Bearer t1", "Bearer t2"], Posts());

        // An endpoint that also refuses new tokens gets two POSTs at first, then one per attempt.
        refused.UnionWith(["Bearer t2", "Bearer t3", "Bearer t4"]);
        foreach (var _ in Enumerable.Range(0, 2))
        {
            var result = await poster.PostAsync(request, CancellationToken.None);
            Assert.Equal((Outcome.Failed, 401, ErrorKind.WrongAuthorization), (result.Outcome, result.Status, result.ErrorKind));
            Assert.Matches("^HTTP 401 .*new OAuth token", result.Error);
        }

        Assert.Equal(["Bearer t2", "Bearer t3", "Bearer t4"], Posts().Skip(3));

        IEnumerable<string> Posts() => server.All.Where(post => post.Subscription != "token").Select(post => post.Headers["Authorization"]);
    }

    [Theory]
    [InlineData(200, """{"token":"t0ken-1"}""", "returned HTTP 200 without an access_token. Check the token URL.", "")]
    [InlineData(200, "<html><title>Sign in</title></html>", "returned HTTP 200 without an access_token. Check the token URL.", "")]
    [InlineData(404, "<html><title>Not here</title></html>", "returned HTTP 404. Check the token URL.", "Not here")]
    [InlineData(503, "", "returned HTTP 503.", "")]
    [InlineData(429, "", "returned HTTP 429.", "")]
    [InlineData(
        400,
        """{"error":"invalid_client","error_description":"No client a with secret s3cr:t/of+this%test&"}""",
        "returned HTTP 400 invalid_client. Check the client id and the client secret.",
        "No client a with secret [secret]")]
    [InlineData(400, """{"error":"unauthorized_client"}""", "returned HTTP 400 unauthorized_client. Allow the client_credentials grant for this client.", "")]
    [InlineData(400, """{"error":"ann@example.com is locked"}""", "returned HTTP 400.", "ann@example.com is locked")]
    public async Task Token_servers_own_text_is_only_in_the_excerpt_and_without_secrets(int status, string text, string problem, string excerpt)
    {
        await using var server = await ScriptedEndpoint.StartAsync(_ => new Reply(status, text));
        var result = await PostAsync(Request("http://127.0.0.1:9/hook", server.Url));
        Assert.Equal(($"OAuth token request failed: the token server {problem}", excerpt), (result.Error, result.Excerpt));
    }

    [Fact]
    public async Task Firewall_in_front_of_the_token_server_is_named_in_the_error()
    {
        var challenge = "HTTP/1.1 202 Accepted\r\nSG-Captcha: challenge\r\nContent-Length: 0\r\n\r\n"u8.ToArray();
        await using var firewall = new RawEndpoint((stream, stop) => stream.WriteAsync(challenge, stop).AsTask());
        var result = await PostAsync(Request("http://127.0.0.1:9/hook", $"{firewall.Url}"));
        Assert.Equal(Outcome.Failed, result.Outcome);
        Assert.Contains("SiteGround", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreachable_or_slow_token_server_is_named_in_the_error()
    {
        await using var server = await ScriptedEndpoint.StartAsync(_ => Reply.Never);
        var slow = await PostAsync(Request("http://127.0.0.1:9/hook", server.Url), timeoutMs: 300);
        Assert.Equal(("OAuth token request failed: the token server timed out after 0.3 s.", true), (slow.Error, slow.TimedOut));

        var closed = await PostAsync(Request("http://127.0.0.1:9/hook", $"http://127.0.0.1:{Ports.Free()}/token"));
        Assert.Equal(
            "OAuth token request failed: the token server is unreachable. Connection refused. Nothing is listening at that address and port.",
            closed.Error);
    }

    [Fact]
    public async Task Token_server_at_a_blocked_address_is_not_contacted()
    {
        var dialler = new NoDialler();
        using var poster = Posting.Poster(dialler, new ScriptedNames([IPAddress.Parse("10.1.2.3")]), "127.0.0.0/8");
        var result = await poster.PostAsync(Request("http://127.0.0.1:9/hook", "http://login.example/token"), CancellationToken.None);
        Assert.StartsWith("OAuth token request failed: the token URL is blocked: the address 10.1.2.3 is private", result.Error, StringComparison.Ordinal);
        Assert.Equal(ErrorKind.ReservedAddress, result.ErrorKind);
        Assert.Empty(dialler.Dialled);
    }

    [Fact]
    public async Task The_token_is_fetched_through_the_proxy_too()
    {
        await using var proxy = await ProxyServer.StartForwardAsync();
        await using var server = await ScriptedEndpoint.StartAsync(post => post.Subscription == "token" ? new Reply(200, Token) : 200);
        using var poster = Posting.Poster(new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}" }, new ScriptedNames([IPAddress.Loopback]), "127.0.0.0/8");
        var tokenUrl = new UriBuilder(server.UrlOf("token")) { Host = "login.example" }.Uri;

        Assert.Equal(Outcome.Delivered, (await poster.PostAsync(Request(server.Url, tokenUrl.AbsoluteUri), CancellationToken.None)).Outcome);

        Assert.Equal(2, proxy.Log.Split($"CONNECT 127.0.0.1:{tokenUrl.Port} ").Length - 1);
        Assert.Equal("grant_type=client_credentials", Encoding.UTF8.GetString(server.All[0].Body));
    }

    private static async Task<PostResult> PostAsync(PostRequest request, int timeoutMs = 30_000)
    {
        using var poster = Posting.Poster(timeoutMs);
        return await poster.PostAsync(request, CancellationToken.None);
    }

    private static PostRequest Request(string url, string tokenUrl, string clientId = "a", string secret = OpenIdProvider.ClientSecret, string? scope = null)
    {
        var request = Posting.Request(new Uri(url));
        return request with
        {
            Settings = request.Settings with
            {
                OAuth = new OAuthClient(tokenUrl, clientId, TestVault.Shared.Encrypt(new Secret(secret)), scope)
            }
        };
    }

    /// <summary>An OAuth provider shared by all tests in the class.</summary>
    public sealed class Provider : IAsyncLifetime
    {
        internal OpenIdProvider Server { get; private set; } = null!;

        public async Task InitializeAsync() => Server = await OpenIdProvider.StartAsync();

        public Task DisposeAsync()
        {
            // The provider is not started if Node.js is missing.
            Server?.Dispose();
            return Task.CompletedTask;
        }
    }
}
