using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Dashboard.Links;

[Trait("Category", "Gate")]
public sealed class InvitationEndpointsTests : IClassFixture<KeyedNode>
{
    private const string Invite = """{"invite":true}""";
    private const string Url = "https://example.com/invited";

    private readonly ApiNode _node;

    public InvitationEndpointsTests(KeyedNode keyed)
    {
        _node = keyed.Node;
        _node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
    }

    [Fact]
    public async Task Only_the_browser_that_submits_the_form_gets_access()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var (_, output, _) = await CommandRunner.RunWithKeyAsync(
            KeyedNode.OperatorKey, "subscription", "link", "invited-1", "--invite", "--output", "json", "--url", _node.Http.BaseAddress!.ToString());
        var token = TokenOf(JsonSerializer.Deserialize<JsonElement>(output));
        using var customer = new ScriptlessBrowser(_node);
        using var stranger = new ScriptlessBrowser(_node);
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "open", token));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(stranger, "open", token));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PostAsync(customer, "accept", token, "example.com"));
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Get, "/v1/subscriptions/invited-1")).Status);

        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "accept", token, endpoint.Url));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "test", token));
        foreach (var step in new[] { "open", "accept", "test", "verify" })
        {
            Assert.Equal(HttpStatusCode.Gone, await PostAsync(stranger, step, token));
        }

        Assert.Equal("Bearer of-this-test", Assert.Single(endpoint.All).Headers["Authorization"]);
        Assert.Equal(endpoint.Url, (await _node.GetAsync("/v1/subscriptions/invited-1")).GetProperty("callback_url").GetString());
    }

    [Theory]
    [InlineData("open")]
    [InlineData("accept")]
    public async Task The_browser_that_lost_the_response_gets_the_same_secret_and_a_session(string step)
    {
        var token = await InviteAsync($"lost-{step}");
        using var customer = new ScriptlessBrowser(_node);
        var secret = await AcceptAndLoseSessionAsync(customer, token);
        await PostAsync(customer, "open", await InviteAsync($"lost-{step}-other"));

        var again = await StepAsync(customer, step, token);

        Assert.Equal(secret, again.GetProperty("secret").GetString());
        Assert.NotEmpty(TokenOf(again.GetProperty("portal")));
        using var portal = await customer.GetAsync($"/subscriptions/lost-{step}");
        Assert.Equal(HttpStatusCode.OK, portal.StatusCode);
    }

    [Theory]
    [InlineData("sign-out")]
    [InlineData("revocation")]
    [InlineData("rotation")]
    [InlineData("reactivation")]
    public async Task The_result_is_not_repeated_after_a(string change)
    {
        var path = $"/v1/subscriptions/after-{change}";
        var token = await InviteAsync($"after-{change}");
        using var customer = new ScriptlessBrowser(_node);
        await AcceptAndLoseSessionAsync(customer, token);

        switch (change)
        {
            case "sign-out":
                await StepAsync(customer, "open", token);
                (await customer.SubmitAsync("/link", "/sign-out")).Dispose();
                break;
            case "revocation":
                await _node.OkAsync(HttpMethod.Delete, $"{path}/links");
                break;
            case "rotation":
                await _node.OkAsync(HttpMethod.Post, $"{path}/secret");
                break;
            default:
                await _node.OkAsync(HttpMethod.Delete, path);
                await _node.CreateAsync($"after-{change}", Url);
                break;
        }

        Assert.Equal(HttpStatusCode.Gone, await PostAsync(customer, "open", token));
    }

    [Fact]
    public async Task The_result_is_repeated_for_an_hour_and_does_not_extend_its_link()
    {
        var clock = new LaterClock();
        await using var node = await ApiNode.StartAsync(null, clock.AddTo, KeyedNode.Keys);
        var invitation = new Invitation("brief", "ops", 0) { ValidFor = TimeSpan.FromMinutes(10) };
        var token = node.Services.GetRequiredService<CustomerLinks>().EncryptInvitation(invitation, clock.GetUtcNow().AddDays(1));
        using var customer = new ScriptlessBrowser(node);
        var secret = await AcceptAndLoseSessionAsync(customer, token);

        clock.Later = TimeSpan.FromMinutes(50);
        var again = await StepAsync(customer, "open", token);
        Assert.Equal(secret, again.GetProperty("secret").GetString());
        Assert.DoesNotContain("valid_until", again.GetRawText(), StringComparison.Ordinal);

        clock.Later = TimeSpan.FromHours(1);
        Assert.Equal(HttpStatusCode.Gone, await PostAsync(customer, "open", token));
    }

    [Fact]
    public async Task An_expired_invitation_creates_nothing_but_still_serves_the_browser_that_used_it()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var links = _node.Services.GetRequiredService<CustomerLinks>();
        using var customer = new ScriptlessBrowser(_node);
        await PostAsync(customer, "open", "warm-up");
        var until = DateTimeOffset.UtcNow.AddSeconds(10);
        var unused = links.EncryptInvitation(new Invitation("expired-unused", "ops", 0), until);
        var used = links.EncryptInvitation(new Invitation("expired-used", "ops", 0), until);
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "open", unused));
        await PostAsync(customer, "open", used);
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "accept", used, endpoint.Url));

        await Eventually.TrueAsync(() => links.DecryptInvitation(used) is null, "the invitations have expired", 30);

        Assert.Equal(HttpStatusCode.Gone, await PostAsync(customer, "accept", unused));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "test", used));
        var again = await StepAsync(customer, "open", used);
        Assert.StartsWith("whsec_", again.GetProperty("secret").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_portal_link_lasts_from_acceptance_and_is_revoked_with_the_invitation()
    {
        var links = _node.Services.GetRequiredService<CustomerLinks>();
        var issued = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/invited-7/link", """{"invite":true,"valid_for":"20.00:00:00"}""");
        var (invitation, _) = links.DecryptInvitation(TokenOf(issued))!.Value;
        var before = DateTimeOffset.UtcNow;
        // The same invitation in its last hour.
        var token = links.EncryptInvitation(invitation, before.AddHours(1));
        using var customer = new ScriptlessBrowser(_node);
        var kept = await PortalTokenAsync(customer, "accept", token);
        var (link, until) = links.Decrypt(kept)!.Value;
        Assert.Equal(("invited-7", invitation.IssuedBy), (link.SubscriptionId, link.IssuedBy));
        Assert.InRange(until, before.AddDays(20), DateTimeOffset.UtcNow.AddDays(20));

        using var later = new ScriptlessBrowser(_node);
        using var opened = await later.SubmitAsync("/link", "/link", ("token", kept));
        Assert.Equal("/subscriptions/invited-7", opened.Headers.Location!.ToString());
        await _node.CallAsync(HttpMethod.Delete, "/v1/subscriptions/invited-7/links");
        using var revoked = await later.SubmitAsync("/link", "/link", ("token", kept));
        Assert.Equal(HttpStatusCode.Gone, revoked.StatusCode);
    }

    [Fact]
    public async Task A_used_invitation_does_not_extend_a_shorter_portal_link()
    {
        var token = await InviteAsync("invited-8");
        await _node.CreateAsync("invited-8", Url);
        var brief = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/invited-8/link", """{"valid_for":"00:30:00"}""");
        using var customer = new ScriptlessBrowser(_node);
        using var opened = await customer.SubmitAsync("/link", "/link", ("token", TokenOf(brief)));
        var shown = _node.Services.GetRequiredService<CustomerLinks>().Decrypt(await PortalTokenAsync(customer, "open", token));
        Assert.True(shown!.Value.Until <= brief.GetProperty("valid_until").GetDateTimeOffset());
    }

    [Fact]
    public async Task An_id_that_has_existed_can_neither_be_invited_nor_taken_over()
    {
        var token = await InviteAsync("invited-2");
        await _node.CreateAsync("invited-2", "https://example.com/own");
        using var customer = new ScriptlessBrowser(_node);
        await AssertRejectedAsync();
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/invited-2");
        await AssertRejectedAsync();

        async Task AssertRejectedAsync()
        {
            Assert.Equal(HttpStatusCode.Gone, await PostAsync(customer, "accept", token));
            Assert.Equal(HttpStatusCode.Conflict, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/invited-2/link", Invite)).Status);
            Assert.Equal("https://example.com/own", (await _node.GetAsync("/v1/subscriptions/invited-2")).GetProperty("callback_url").GetString());
        }
    }

    [Fact]
    public async Task An_invitation_can_be_revoked_before_the_subscription_exists()
    {
        var revoked = await InviteAsync("invited-3");
        Assert.Equal(HttpStatusCode.NoContent, (await _node.CallAsync(HttpMethod.Delete, "/v1/subscriptions/invited-3/links")).Status);
        var (first, second) = (await InviteAsync("invited-3"), await InviteAsync("invited-3"));
        using var customer = new ScriptlessBrowser(_node);
        Assert.Equal(HttpStatusCode.Gone, await PostAsync(customer, "accept", revoked));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "open", second));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(customer, "accept", first));
    }

    [Theory]
    [InlineData(Invite, 7 * 24)]
    [InlineData("""{"invite":true,"valid_for":"01:00:00"}""", 1)]
    public async Task An_invitation_lasts_for_the_requested_time_or_seven_days(string body, int hours)
    {
        var before = DateTimeOffset.UtcNow.AddSeconds(-1);

        var issued = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/invited-9/link", body);

        var (_, until) = _node.Services.GetRequiredService<CustomerLinks>().DecryptInvitation(TokenOf(issued))!.Value;
        Assert.InRange(until, before.AddHours(hours), DateTimeOffset.UtcNow.AddHours(hours));
        Assert.Equal(until, issued.GetProperty("valid_until").GetDateTimeOffset());
    }

    [Fact]
    public async Task An_invitation_expires_and_is_not_interchangeable_with_a_portal_link()
    {
        var links = _node.Services.GetRequiredService<CustomerLinks>();
        using var customer = new ScriptlessBrowser(_node);
        Assert.Equal(
            HttpStatusCode.Gone,
            await PostAsync(
                customer,
                "accept",
                links.EncryptInvitation(new Invitation("invited-4", "ops", 0), DateTimeOffset.UtcNow.AddSeconds(-1))));
        Assert.Equal(
            HttpStatusCode.Gone,
            await PostAsync(
                customer, "accept", links.Encrypt(new CustomerLink("invited-4", 0, "ops"), DateTimeOffset.UtcNow.AddDays(1))));
        Assert.Null(links.Decrypt(await InviteAsync("invited-4")));
    }

    [Theory]
    [InlineData("invited-5", """{"invite":"yes"}""", "invite")]
    [InlineData("_operations", Invite, "id")]
    [InlineData("no id", Invite, "id")]
    public async Task An_invalid_request_names_the_field(string id, string body, string field)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/link", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }

    private static string TokenOf(JsonElement response) => new Uri(response.GetProperty("link").GetString()!).Fragment[1..];

    private static async Task<HttpStatusCode> PostAsync(ScriptlessBrowser browser, string step, string token, string url = Url)
    {
        using var response = await browser.SubmitAsync(
            "/link/invite", $"/link/invite/{step}", ("token", token), ("callback_url", url), ("authorization", "Bearer of-this-test"));
        Assert.DoesNotContain("of-this-test", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        return response.StatusCode;
    }

    private static async Task<JsonElement> StepAsync(ScriptlessBrowser browser, string step, string token)
    {
        using var response = await browser.SubmitAsync(
            "/link/invite", $"/link/invite/{step}", ("token", token), ("callback_url", Url));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return JsonSerializer.Deserialize<JsonElement>(await response.Content.ReadAsStringAsync());
    }

    private static async Task<string> PortalTokenAsync(ScriptlessBrowser browser, string step, string token) =>
        TokenOf((await StepAsync(browser, step, token)).GetProperty("portal"));

    /// <summary>Leaves the browser as a lost response would, and returns the secret that the response had.</summary>
    private static async Task<string?> AcceptAndLoseSessionAsync(ScriptlessBrowser browser, string token)
    {
        await StepAsync(browser, "open", token);
        var lost = await StepAsync(browser, "accept", token);
        browser.Cookies.GetAllCookies()["webhook-session"]!.Expired = true;
        return lost.GetProperty("secret").GetString();
    }

    private async Task<string> InviteAsync(string id) => TokenOf(await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/link", Invite));
}
