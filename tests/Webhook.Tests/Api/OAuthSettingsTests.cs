using System.Net;
using System.Text;
using System.Text.Json;

namespace Webhook.Tests.Api;

/// <summary>OAuth 2.0 end to end, from the PUT that configures it to the delivery that carries a token.</summary>
[HasSystemTests]
public sealed class OAuthSettingsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public async Task Events_and_tests_carry_a_token_and_the_client_secret_is_shown_nowhere()
    {
        using var provider = await OpenIdProvider.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var stored = await PutAsync(
            "oauth-1",
            new
            {
                callback_url = endpoint.Url,
                oauth = new { token_url = $"{provider.Url}/token", client_id = "header client", client_secret = "s3cr:t", scope = "events:write" },
            });
        Assert.Equal(
            $$"""{"token_url":"{{provider.Url}}/token","client_id":"header client","scope":"events:write"}""",
            stored.GetProperty("oauth").GetRawText());

        // The test delivery reports a wrong client secret, which can be corrected on its own.
        var report = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/oauth-1/test");
        Assert.StartsWith(
            "OAuth token request failed: the token server returned HTTP 401 invalid_client",
            report.GetProperty("error").GetString(),
            StringComparison.Ordinal);
        await PutAsync("oauth-1", new { oauth = new { client_secret = OpenIdProvider.ClientSecret } });
        report = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/oauth-1/test");
        Assert.Equal("Delivered", report.GetProperty("outcome").GetString());

        await _node.SendAsync("oauth-1", "event-1");
        await endpoint.CountAsync(2);
        var token = endpoint.All[^1].Headers["Authorization"];
        Assert.True((await provider.IntrospectAsync(token)).GetProperty("active").GetBoolean());

        var tokens = endpoint.All.Select(post => post.Headers["Authorization"]["Bearer ".Length..]).ToList();
        var found = await _node.GetAsync("/v1/subscriptions/oauth-1/events/event-1");
        Assert.Contains("-H 'Authorization: <your value>'", found.GetProperty("curl").GetString(), StringComparison.Ordinal);
        foreach (var text in new[]
        {
            found, report, await _node.GetAsync("/v1/subscriptions/oauth-1"),
            await _node.GetAsync("/v1/subscriptions/oauth-1/attempts"), await _node.GetAsync("/v1/audit?subscription=oauth-1")
        })
        {
            Assert.DoesNotContain("s3cr", text.GetRawText(), StringComparison.Ordinal);
            Assert.All(tokens, sent => Assert.DoesNotContain(sent, text.GetRawText(), StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task The_audience_is_requested_until_it_is_removed()
    {
        await using var server = await ScriptedEndpoint.StartAsync(_ => new Reply(200, """{"access_token":"t0ken-1"}"""));
        await PutAsync(
            "oauth-3",
            new
            {
                callback_url = server.Url,
                oauth = new
                {
                    token_url = server.UrlOf("token"),
                    client_id = "a",
                    client_secret = "hush",
                    audience = " https://api.example.com\n"
                }
            });
        var stored = await PutAsync("oauth-3", new { oauth = new { scope = "events" } });
        Assert.Equal("https://api.example.com", stored.GetProperty("oauth").GetProperty("audience").GetString());
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/oauth-3/test");

        stored = await PutAsync("oauth-3", new { oauth = new { audience = "" } });
        Assert.False(stored.GetProperty("oauth").TryGetProperty("audience", out _));
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/oauth-3/test");

        Assert.Equal(
            ["grant_type=client_credentials&scope=events&audience=https%3A%2F%2Fapi.example.com", "grant_type=client_credentials&scope=events"],
            server.All.Where(post => post.Subscription == "token").Select(post => Encoding.UTF8.GetString(post.Body)));
    }

    [Theory]
    [InlineData("""{"oauth":{"token_url":"http://127.0.0.1:9/token","client_id":"a"}}""", "oauth.client_secret", "missing")]
    [InlineData("""{"oauth":{"token_url":7}}""", "oauth", "token_url: Expected")]
    [InlineData("""{"oauth":{"resource":"x"}}""", "oauth", "resource: Unknown field")]
    [InlineData("""{"oauth":{"audience":"a\u0007b"}}""", "oauth.audience", "U+0007")]
    [InlineData("""{"oauth":["x"]}""", "oauth", "Expected an object")]
    [InlineData("""{"authorization":"Bearer hush","oauth":{"scope":"x"}}""", "oauth", "combined with authorization")]
    public async Task Invalid_OAuth_settings_are_rejected_with_the_field_name(string body, string field, string detail)
    {
        await _node.CreateAsync("oauth-2", "http://127.0.0.1:9/hook");
        var (status, problem) = await _node.CallAsync(HttpMethod.Put, "/v1/subscriptions/oauth-2", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
        Assert.Contains(detail, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hush", problem.GetRawText(), StringComparison.Ordinal);
    }

    private Task<JsonElement> PutAsync(string id, object body) => _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(body));
}
