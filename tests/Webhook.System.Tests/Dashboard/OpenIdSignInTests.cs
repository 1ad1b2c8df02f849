using System.Net;
using System.Net.Http.Headers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Dashboard;

public sealed class OpenIdSignInTests : IDisposable
{
    private readonly string _url = $"http://127.0.0.1:{Ports.Free()}";
    private readonly LogLines _log = new();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData("realm_access.roles")]
    [InlineData("resource_access.webhook.roles")]
    [Trait("Category", "Gate")]
    public async Task Users_get_their_role_from_the_identity_provider_and_are_logged_by_name(string claim)
    {
        using var provider = await OpenIdProvider.StartAsync($"{_url}/sign-in/callback");
        await using var node = await StartNodeAsync(provider, $"--Webhook:SignIn:RoleClaim={claim}", "--Webhook:SignIn:HelpdeskRole=first-line");
        Assert.Equal((HttpStatusCode.OK, $"{_url}/cluster"), await SignInAsync("operator"));
        Assert.Equal((HttpStatusCode.OK, $"{_url}/cluster"), await SignInAsync("support"));
        Assert.Equal((HttpStatusCode.OK, $"{_url}/cluster"), await SignInAsync("first-line"));
        Assert.Equal((HttpStatusCode.Forbidden, $"{_url}/sign-in/callback"), await SignInAsync("stranger"));
        Assert.Equal(
            [
                "operator@example.com signed in to the dashboard as Operator",
                "support@example.com signed in to the dashboard as Support",
                "first-line@example.com signed in to the dashboard as Helpdesk"
            ],
            _log.Where(line => line.Contains("signed in", StringComparison.Ordinal)));
        AssertLogged("denied", "stranger@example.com", claim, "staff, stranger");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Only_configured_role_names_grant_access()
    {
        using var provider = await OpenIdProvider.StartAsync($"{_url}/sign-in/callback");
        await using var node = await StartNodeAsync(
            provider, "--Webhook:SignIn:OperatorRole=admins", "--Webhook:SignIn:SupportRole=");
        Assert.Equal(HttpStatusCode.Forbidden, (await SignInAsync("operator")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await SignInAsync("support")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await SignInAsync("helpdesk")).Status);

        await SignInAsync("admins");
        AssertLogged("admins@", "signed in", "Operator");
    }

    [Fact]
    public async Task Sign_in_ends_at_the_public_URL_even_if_it_starts_at_another_host()
    {
        var publicUrl = _url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal) + "/webhooks";
        using var provider = await OpenIdProvider.StartAsync($"{publicUrl}/sign-in/callback");
        await using var node = await StartNodeAsync(provider, $"--Webhook:Http:PublicUrl={publicUrl}/");
        Assert.Equal((HttpStatusCode.OK, $"{publicUrl}/cluster"), await SignInAsync("operator", "/webhooks/cluster"));
    }

    [Fact]
    public async Task A_missing_role_claim_and_a_provider_that_has_stopped_are_explained()
    {
        var provider = await OpenIdProvider.StartAsync($"{_url}/sign-in/callback");
        await using var node = await StartNodeAsync(provider, "--Webhook:SignIn:RoleClaim=groups");
        using (provider)
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await SignInAsync("operator")).Status);
            AssertLogged("denied", "groups", "missing");
        }

        // The node has cached the provider's metadata, so the pushed authorization request is the first to fail.
        await AssertErrorPageAsync(HttpStatusCode.ServiceUnavailable, "unavailable");
        AssertLogged("sign-in failed", new Uri(provider.Url).Authority);
    }

    [Theory]
    [InlineData("wrong-secret", "/sign-in/callback", "invalid_client")]
    [InlineData("client-secret-of-this-test", "/another/callback", "redirect_uri")]
    public async Task A_request_that_the_provider_rejects_shows_an_error_and_logs_the_reason(string secret, string registered, string reason)
    {
        using var provider = await OpenIdProvider.StartAsync(_url + registered);
        await using var node = await StartNodeAsync(provider, $"--Webhook:SignIn:ClientSecret={secret}");
        await AssertErrorPageAsync(HttpStatusCode.BadGateway, "rejected");
        AssertLogged("rejected", reason, $"{_url}/sign-in/callback");
        Assert.DoesNotContain(_log, line => line.Contains(secret, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("userinfo-401", "realm_access.roles", "operator@corp.example.com")]
    [InlineData("", "urn:zitadel:iam:org:project:roles", "operator@example.com")]
    [InlineData("lists-only-basic", "roles", "operator@example.com")]
    [InlineData("client-takes-only-basic", "roles", "operator@example.com")]
    [InlineData("client-takes-only-basic-without-par", "roles", "operator@example.com")]
    public async Task Providers_that_differ_from_the_usual_ones_admit_only_users_with_a_role(string trait, string claim, string name)
    {
        using var provider = await OpenIdProvider.StartAsync($"{_url}/sign-in/callback", trait);
        await using var node = await StartNodeAsync(provider, $"--Webhook:SignIn:RoleClaim={claim}");
        Assert.Equal((HttpStatusCode.OK, $"{_url}/cluster"), await SignInAsync("operator"));
        AssertLogged(name, "signed in", "Operator");
        Assert.Equal(HttpStatusCode.Forbidden, (await SignInAsync("stranger")).Status);
        AssertLogged("denied", "contains staff, stranger");
    }

    [Theory]
    [InlineData("userinfo-for-another-subject", "realm_access.roles", HttpStatusCode.Unauthorized, "Subject")]
    [InlineData("userinfo-503", "roles", HttpStatusCode.Unauthorized, "503")]
    [InlineData("userinfo-503", "realm_access.roles", HttpStatusCode.OK, "503")]
    [Trait("Category", "Gate")]
    public async Task Roles_in_the_ID_token_outlast_a_UserInfo_outage_but_not_a_response_for_another_subject(
        string trait, string claim, HttpStatusCode status, string logged)
    {
        using var provider = await OpenIdProvider.StartAsync($"{_url}/sign-in/callback", trait);
        await using var node = await StartNodeAsync(provider, $"--Webhook:SignIn:RoleClaim={claim}");
        Assert.Equal(status, (await SignInAsync("operator")).Status);
        AssertLogged("failed", logged);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Repeated_callback_returns_a_signed_in_user_to_the_dashboard_and_signs_in_nobody_else()
    {
        using var provider = await OpenIdProvider.StartAsync($"{_url}/sign-in/callback");
        await using var node = await StartNodeAsync(provider, "--Logging:LogLevel:Microsoft.AspNetCore.Hosting=Information");
        using var browser = CreateBrowser();
        (await OpenIdProvider.SignInAsync(browser, new Uri($"{_url}/sign-in/account?from=/cluster"), "operator")).Dispose();
        var callback = new Uri(_log.SelectMany(line => line.Split(' ')).First(word => word.StartsWith($"{_url}/sign-in/callback?", StringComparison.Ordinal)));

        using var back = await browser.GetAsync(callback);
        Assert.Equal((HttpStatusCode.OK, "/cluster"), (back.StatusCode, back.RequestMessage!.RequestUri!.AbsolutePath));
        Assert.DoesNotContain(_log, line => line.Contains("sign-in failed", StringComparison.Ordinal));

        using var other = CreateBrowser();
        using var stolen = await other.GetAsync(callback);
        Assert.Equal(HttpStatusCode.Unauthorized, stolen.StatusCode);
    }

    private static HttpClient CreateBrowser() =>
        new() { DefaultRequestHeaders = { Accept = { new MediaTypeWithQualityHeaderValue("text/html") } } };

    private Task<ApiNode> StartNodeAsync(OpenIdProvider provider, params string[] settings) => ApiNode.StartAsync(
        null,
        services => services.AddSingleton<ILoggerProvider>(_log),
        [
            .. KeyedNode.Keys, $"--Webhook:Http:Url={_url}", $"--Webhook:SignIn:Authority={provider.Url}", "--Webhook:SignIn:ClientId=webhook",
            "--Webhook:SignIn:OperatorRole=operator", "--Webhook:SignIn:SupportRole=support",
            "--Webhook:SignIn:ClientSecret=client-secret-of-this-test", "--Logging:LogLevel:Webhook.Cluster.Api.Security.AuditLog=Information", .. settings,
        ]);

    private async Task<(HttpStatusCode Status, string Url)> SignInAsync(string person, string from = "/cluster")
    {
        using var browser = CreateBrowser();
        using var page = await OpenIdProvider.SignInAsync(browser, new Uri($"{_url}/sign-in/account?from={Uri.EscapeDataString(from)}"), person);
        return (page.StatusCode, page.RequestMessage!.RequestUri!.GetLeftPart(UriPartial.Path));
    }

    private async Task AssertErrorPageAsync(HttpStatusCode status, string word)
    {
        using var browser = CreateBrowser();
        using var page = await browser.GetAsync(new Uri($"{_url}/sign-in/account"));
        Assert.Equal(status, page.StatusCode);
        Assert.Contains(word, await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain("OpenIdConnect", page.Headers.ToString(), StringComparison.Ordinal);
    }

    private void AssertLogged(params string[] words) =>
        Assert.Contains(_log, line => words.All(word => line.Contains(word, StringComparison.Ordinal)));
}
