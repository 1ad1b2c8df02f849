using System.Net;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Dashboard;

[Trait("Category", "Gate")]
public sealed class SignInTests(KeyedNode shared) : IClassFixture<KeyedNode>
{
    private static readonly string[] Pages = ["/", "/subscriptions", "/learners", "/cluster", "/audit"];

    [Fact]
    public async Task Anonymous_users_are_redirected_to_sign_in_and_back()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        foreach (var path in Pages)
        {
            using var redirect = await visitor.GetAsync(path);
            Assert.Equal($"/sign-in?from={Uri.EscapeDataString(path)}", redirect.Headers.Location!.PathAndQuery);
        }

        using var back = await visitor.SignInAsync(KeyedNode.OperatorKey, "/subscriptions?phase=Suspended");
        Assert.Equal((HttpStatusCode.Redirect, "/subscriptions?phase=Suspended"), (back.StatusCode, back.Headers.Location!.ToString()));
        foreach (var path in Pages)
        {
            using var shown = await visitor.GetAsync(path);
            Assert.Equal(HttpStatusCode.OK, shown.StatusCode);
        }
    }

    [Fact]
    public async Task Unknown_keys_and_sender_keys_cannot_sign_in()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var wrong = await visitor.SignInAsync("no-such-key-anywhere");
        Assert.Equal(HttpStatusCode.Unauthorized, wrong.StatusCode);
        Assert.Contains("Unknown API key", await wrong.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var sender = await visitor.SignInAsync(KeyedNode.SenderKey);
        Assert.Equal(HttpStatusCode.Forbidden, sender.StatusCode);
        Assert.Contains("only send events", await sender.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain(visitor.Cookies.GetAllCookies(), c => c.Name == "webhook-session");
    }

    [Fact]
    public async Task The_session_cookie_is_SameSite_and_HttpOnly_and_does_not_contain_the_key()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var answer = await visitor.SignInAsync(KeyedNode.OperatorKey);
        var cookie = answer.Headers.GetValues("Set-Cookie")
            .Single(c => c.StartsWith("webhook-session=", StringComparison.Ordinal));
        Assert.Contains("samesite=lax", cookie, StringComparison.Ordinal);
        Assert.Contains("httponly", cookie, StringComparison.Ordinal);

        var options = shared.Node.Services.GetRequiredService<IOptionsMonitor<CookieAuthenticationOptions>>();
        var ticket = options.Get(Session.SchemeName).TicketDataFormat.Unprotect(cookie.Split('=', ';')[1]);
        var claims = string.Join(' ', ticket!.Principal.Claims);
        Assert.Contains("name: ops", claims, StringComparison.Ordinal);
        Assert.DoesNotContain(KeyedNode.OperatorKey, claims, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://elsewhere.example/")]
    [InlineData("//elsewhere.example/")]
    [InlineData("/\\elsewhere.example/")]
    public async Task Sign_in_never_redirects_to_another_site(string from)
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var answer = await visitor.SignInAsync(KeyedNode.OperatorKey, from);
        Assert.Equal("/", answer.Headers.Location!.ToString());
    }

    [Fact]
    public async Task A_form_without_its_token_or_from_another_site_changes_nothing()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var bare = await visitor.PostAsync("/sign-in", ("key", KeyedNode.OperatorKey));
        Assert.Equal(HttpStatusCode.BadRequest, bare.StatusCode);
        using var signedIn = await visitor.SignInAsync(KeyedNode.OperatorKey);
        using var signOut = await visitor.PostAsync("/sign-out");
        Assert.Equal(HttpStatusCode.BadRequest, signOut.StatusCode);
        visitor.Http.DefaultRequestHeaders.Add("Origin", "https://elsewhere.example");
        using var foreign = await visitor.GetAsync("/_blazor/negotiate");
        Assert.Equal(HttpStatusCode.BadRequest, foreign.StatusCode);
        visitor.Http.DefaultRequestHeaders.Remove("Origin");
        using var still = await visitor.GetAsync("/");
        Assert.Equal(HttpStatusCode.OK, still.StatusCode);
    }

    [Fact]
    public async Task A_same_origin_form_with_a_stale_token_is_accepted()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        visitor.Http.DefaultRequestHeaders.Add("Origin", shared.Node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        foreach (var (tab, wanted) in new[] { ("first", "/cluster"), ("second", "/subscriptions") })
        {
            using var signedIn = await visitor.PostAsync(
                "/sign-in",
                ("key", KeyedNode.OperatorKey),
                ("from", wanted),
                ("__RequestVerificationToken", $"stale in the {tab}"));
            Assert.Equal((HttpStatusCode.Redirect, wanted), (signedIn.StatusCode, signedIn.Headers.Location!.ToString()));
        }
    }

    [Theory]
    [InlineData($"  {KeyedNode.OperatorKey}\u200B\n", null)]
    [InlineData($"\"{KeyedNode.OperatorKey}\"", "in quotes")]
    [InlineData($"Authorization: Bearer {KeyedNode.OperatorKey}", "“Authorization:” and starts with “Bearer”")]
    [InlineData("operator-key\u200B-of-these-tests", "Character 13 is a zero width space (U+200B)")]
    public async Task Paste_mistakes_in_a_key_are_trimmed_or_reported(string pasted, string? fault)
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var answer = await visitor.SignInAsync(pasted);
        Assert.Equal(fault is null ? HttpStatusCode.Redirect : HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Contains(fault ?? "", WebUtility.HtmlDecode(await answer.Content.ReadAsStringAsync()), StringComparison.Ordinal);

        using var call = new HttpRequestMessage(HttpMethod.Get, "/v1/subscriptions");
        call.Headers.TryAddWithoutValidation("Authorization", $"Bearer \"{KeyedNode.OperatorKey}\"");
        using var refused = await shared.Node.Http.SendAsync(call);
        Assert.Contains("in quotes", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_session_does_not_authenticate_API_requests()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var signedIn = await visitor.SignInAsync(KeyedNode.OperatorKey);
        foreach (var path in new[] { "/v1/subscriptions", "/v1/cluster", "/metrics" })
        {
            using var answer = await visitor.GetAsync(path);
            Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        }
    }

    [Fact]
    public async Task Signing_out_invalidates_copies_of_the_cookie()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var copy = new ScriptlessBrowser(shared.Node);
        using var signedIn = await visitor.SignInAsync(KeyedNode.OperatorKey);
        copy.Cookies.Add(visitor.Cookies.GetAllCookies());
        using var signedOut = await visitor.SubmitAsync("/", "/sign-out");
        Assert.Equal("/sign-in", signedOut.Headers.Location!.ToString());
        foreach (var one in new[] { visitor, copy })
        {
            using var answer = await one.GetAsync("/");
            Assert.Equal(HttpStatusCode.Redirect, answer.StatusCode);
        }
    }

    [Fact]
    public async Task A_session_outlives_a_restart_unless_its_key_is_no_longer_configured()
    {
        const string newKey = "new-operator-key-of-these-tests";
        string[] replacing = ["--Webhook:ApiKeys:2:Name=new", $"--Webhook:ApiKeys:2:Key={newKey}", "--Webhook:ApiKeys:2:Role=operator"];
        using var folder = new TempFolder();
        CookieCollection old, kept;
        await using (var before = await ApiNode.StartAsync(folder, [.. KeyedNode.Keys, .. replacing]))
        {
            old = await CookiesAsync(before, KeyedNode.OperatorKey);
            kept = await CookiesAsync(before, newKey);
        }

        // Reuse the key's name, to show that sessions are bound to the key itself.
        string[] replaced = ["--Webhook:ApiKeys:0:Name=ops", $"--Webhook:ApiKeys:0:Key={newKey}", "--Webhook:ApiKeys:0:Role=operator"];
        await using var after = await ApiNode.StartAsync(folder, replaced);
        Assert.Equal((HttpStatusCode.Redirect, HttpStatusCode.OK), (await ShowAsync(after, old), await ShowAsync(after, kept)));
    }

    private static async Task<CookieCollection> CookiesAsync(ApiNode node, string key)
    {
        using var visitor = new ScriptlessBrowser(node);
        using var signedIn = await visitor.SignInAsync(key);
        return visitor.Cookies.GetAllCookies();
    }

    private static async Task<HttpStatusCode> ShowAsync(ApiNode node, CookieCollection cookies)
    {
        using var visitor = new ScriptlessBrowser(node);
        foreach (Cookie cookie in cookies)
        {
            visitor.Cookies.Add(new Cookie(cookie.Name, cookie.Value, "/", node.Http.BaseAddress!.Host));
        }

        using var answer = await visitor.GetAsync("/");
        return answer.StatusCode;
    }
}
