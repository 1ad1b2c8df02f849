using System.Text;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Token servers that deviate from RFC 6749, and when a cached token is replaced.</summary>
public sealed class TokenServerTests : IDisposable
{
    private const string ClientSecret = "s3cr+t/va=ue";
    private const string Token = """{"access_token":"t0ken-1"}""";

    private readonly WebhookHttpClient _poster = Posting.Poster();
    private int _issued;

    public void Dispose() => _poster.Dispose();

    [Theory]
    [InlineData(401, "unauthorized_client", "Invalid client or Invalid client credentials", "client secret")]
    [InlineData(400, "unauthorized_client", "Invalid client secret", "client secret")]
    [InlineData(401, "unauthorized_client", "", "client secret")]
    [InlineData(401, "unauthorized_client", "Client not enabled to retrieve service account", "Enable service accounts")]
    [InlineData(401, "access_denied", "Unauthorized", "client secret")]
    [InlineData(403, "access_denied", "No audience parameter was provided, and no default audience has been configured", "Set the audience")]
    [InlineData(403, "access_denied", "Service not enabled within domain: https://api.example.com", "Set the audience")]
    [InlineData(403, "unauthorized_client", "Grant type 'client_credentials' not allowed for the client.", "Allow the client_credentials grant")]
    public async Task Keycloak_and_Auth0_errors_get_the_right_advice(int status, string code, string description, string advice)
    {
        await using var server = await ScriptedEndpoint.StartAsync(_ => new Reply(status, $$"""{"error":"{{code}}","error_description":"{{description}}"}"""));
        var result = await PostAsync(server);
        Assert.Equal(ErrorKind.WrongAuthorization, result.ErrorKind);
        Assert.Contains(advice, result.Error!.Split(". ")[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("invalid_client")]
    [InlineData("unauthorized_client")]
    public async Task Server_that_does_not_decode_credentials_gets_them_unencoded_on_the_second_try(string code)
    {
        await using var server = await ScriptedEndpoint.StartAsync(post =>
            post.Subscription != "token" ? 200
            : CredentialsOf(post) == $"a:{ClientSecret}" ? new Reply(200, Token)
            : new Reply(401, $$"""{"error":"{{code}}"}"""));
        Assert.Equal(Outcome.Delivered, (await PostAsync(server)).Outcome);
        Assert.Equal(["a:s3cr%2Bt%2Fva%3Due", $"a:{ClientSecret}"], server.All.Where(post => post.Subscription == "token").Select(CredentialsOf));
    }

    [Fact]
    public async Task Credentials_that_need_no_encoding_are_tried_once_as_Basic_and_once_in_the_body()
    {
        await using var server = await ScriptedEndpoint.StartAsync(_ => new Reply(401, """{"error":"invalid_client"}"""));
        await PostAsync(server, secret: "plain-s3cret");
        Assert.Equal(["a:plain-s3cret", "body"], server.All.Select(CredentialsOf));
    }

    [Fact]
    public async Task POST_is_retried_once_with_a_new_token_after_a_403()
    {
        var forbidden = new HashSet<string>();
        await using var server = await StartIssuerAsync(token => forbidden.Contains(token) ? 403 : 200);
        await PostAsync(server);

        forbidden.Add("Bearer t1");
        Assert.Equal(Outcome.Delivered, (await PostAsync(server)).Outcome);

        forbidden.UnionWith(["Bearer t2", "Bearer t3"]);
        var result = await PostAsync(server);
        Assert.Equal((Outcome.Refused, ErrorKind.WrongAuthorization), (result.Outcome, result.ErrorKind));
        Assert.Matches("^HTTP 403 .*new OAuth token", result.Error);
        Assert.Equal(["Bearer t1", "Bearer t1", "Bearer t2", "Bearer t2", "Bearer t3"], TokensSentTo(server));
    }

    [Theory]
    [InlineData(401)]
    [InlineData(403)]
    public async Task Retry_After_prevents_the_retry_with_a_new_token(int status)
    {
        Reply reply = 200;
        await using var server = await StartIssuerAsync(_ => reply);
        await PostAsync(server);
        reply = new Reply(status, RetryAfter: "600");
        Assert.Equal(TimeSpan.FromMinutes(10), (await PostAsync(server)).RetryAfter);
        Assert.Equal(["Bearer t1", "Bearer t1"], TokensSentTo(server));
    }

    [Fact]
    public async Task A_new_token_is_kept_after_a_403()
    {
        await using var server = await StartIssuerAsync(_ => 403);
        await PostAsync(server);
        server.Answer = _ => 200;
        Assert.Equal(Outcome.Delivered, (await PostAsync(server)).Outcome);
        Assert.Equal(["Bearer t1", "Bearer t1"], TokensSentTo(server));
    }

    [Fact]
    public async Task Failed_token_request_is_not_cached()
    {
        await using var server = await ScriptedEndpoint.StartAsync(_ => 503);
        Assert.Equal(Outcome.Failed, (await PostAsync(server)).Outcome);

        server.Answer = _ => new Reply(200, Token);

        Assert.Equal(Outcome.Delivered, (await PostAsync(server)).Outcome);
        Assert.Equal(["Bearer t0ken-1"], TokensSentTo(server));
    }

    [Fact]
    public async Task Every_test_gets_a_new_token_and_leaves_the_cached_token_alone()
    {
        await using var server = await StartIssuerAsync(_ => 200);
        foreach (var isTest in new[] { false, true, true, false })
        {
            await PostAsync(server, isTest);
        }

        Assert.Equal(["Bearer t1", "Bearer t2", "Bearer t3", "Bearer t1"], TokensSentTo(server));
    }

    [Fact]
    public async Task Failure_to_replace_a_refused_token_is_reported()
    {
        await using var server = await StartIssuerAsync(_ => 200);
        await PostAsync(server);
        server.Answer = _ => new Reply(401, """{"error":"invalid_client"}""");
        Assert.Matches("^HTTP 401 .*token request failed.*client secret", (await PostAsync(server)).Error);
    }

    [Fact]
    public async Task Firewall_block_is_not_blamed_on_the_token()
    {
        await using var server = await StartIssuerAsync(_ => new Reply(403, "Sorry, you have been blocked"));
        Assert.Contains("firewall", (await PostAsync(server)).Error, StringComparison.Ordinal);
    }

    private static string CredentialsOf(Received post) =>
        post.Headers.TryGetValue("Authorization", out var value) ? Encoding.UTF8.GetString(Convert.FromBase64String(value["Basic ".Length..])) : "body";

    private static IEnumerable<string> TokensSentTo(ScriptedEndpoint server) =>
        server.All.Where(post => post.Subscription != "token").Select(post => post.Headers["Authorization"]);

    private Task<ScriptedEndpoint> StartIssuerAsync(Func<string, Reply> endpoint) => ScriptedEndpoint.StartAsync(post =>
        post.Subscription == "token"
            ? new Reply(200, $$"""{"access_token":"t{{Interlocked.Increment(ref _issued)}}"}""")
            : endpoint(post.Headers["Authorization"]));

    private Task<PostResult> PostAsync(ScriptedEndpoint server, bool isTest = false, string secret = ClientSecret)
    {
        var request = Posting.Request(new Uri(server.Url), isTest: isTest);
        var client = new OAuthClient(server.UrlOf("token"), "a", new Secret(secret), null);
        return _poster.PostAsync(request with { Settings = request.Settings with { OAuth = client } }, CancellationToken.None);
    }
}
