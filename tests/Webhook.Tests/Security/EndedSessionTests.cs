using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Tests.Security;

/// <summary>Access ends when it is ended, through a node's own setup.</summary>
public sealed class EndedSessionTests(KeyedNode keyed) : IClassFixture<KeyedNode>
{
    private readonly ApiNode _node = keyed.Node;
    private readonly string _id = $"ended-{Guid.NewGuid():N}";

    private string Portal => $"/subscriptions/{_id}";

    [Fact]
    public async Task Signed_out_cookie_is_refused_after_a_restart()
    {
        using var folder = new TempFolder();
        CookieCollection signedOut, kept;
        await using (var before = await ApiNode.StartAsync(folder, KeyedNode.Keys))
        {
            using var leaving = await SignInAsync(before);
            using var staying = await SignInAsync(before);
            (signedOut, kept) = (leaving.Cookies.GetAllCookies(), staying.Cookies.GetAllCookies());
            signedOut = [.. signedOut.Select(cookie => new Cookie(cookie.Name, cookie.Value, "/", cookie.Domain))];
            using var response = await leaving.SubmitAsync("/", "/sign-out");
        }

        await using var after = await ApiNode.StartAsync(folder, KeyedNode.Keys);
        foreach (var (cookies, expected) in new[] { (signedOut, HttpStatusCode.Redirect), (kept, HttpStatusCode.OK) })
        {
            using var browser = new ScriptlessBrowser(after);
            browser.Cookies.Add(cookies);
            Assert.Equal(expected, await StatusAsync(browser, "/"));
        }
    }

    [Fact]
    public async Task Sign_out_also_ends_a_copy_of_the_cookie_that_was_extended()
    {
        using var browser = await OpenPortalAsync(await IssueAsync(await CreateAsync()));
        using var copy = new ScriptlessBrowser(_node);
        copy.Cookies.Add(browser.Cookies.GetAllCookies());
        using var extended = await copy.SubmitAsync(Portal, "/link/continue", ("subscription", _id));
        Assert.True(extended.Headers.Contains("Set-Cookie"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(copy, Portal));

        using var signedOut = await browser.SubmitAsync(Portal, "/sign-out");

        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(copy, Portal));
    }

    [Fact]
    public async Task Portal_is_unavailable_while_revocations_cannot_be_read_and_only_valid_sessions_continue()
    {
        var view = await CreateAsync();
        using var revoked = await OpenPortalAsync(await IssueAsync(view));
        await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{_id}/links");
        using var valid = await OpenPortalAsync(await IssueAsync(view));

        await WithoutRevocationsAsync(async () =>
        {
            foreach (var browser in new[] { revoked, valid })
            {
                using var response = await browser.GetAsync(Portal);
                Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
                Assert.True(response.Headers.Contains("Refresh"));
                Assert.Contains("portal is temporarily", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
                Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(browser, $"{Portal}/statement/2026/1"));
            }

            using var staff = await SignInAsync(_node);
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(staff, Portal));
        });

        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(revoked, Portal));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(valid, Portal));
    }

    [Fact]
    public async Task Change_on_an_open_page_reads_the_revocation_afresh()
    {
        var view = await CreateAsync();
        await using var page = _node.Services.CreateAsyncScope();
        var now = DateTimeOffset.UtcNow;
        var session = CustomerSession.Create(new CustomerLink(_id, view.Generation, "ops"), now.AddDays(1), now);
        page.ServiceProvider.GetRequiredService<SessionRevalidator>()
            .SetAuthenticationState(Task.FromResult(new AuthenticationState(new ClaimsPrincipal(session))));

        await WithoutRevocationsAsync(async () => Assert.Equal(CommandError.Unavailable, (await SaveAsync())?.Reason));
        Assert.Null(await SaveAsync());
        await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{_id}/links");
        Assert.Equal(OperationRunner.NotAllowed, await SaveAsync());

        async Task<CommandRejected?> SaveAsync()
        {
            var change = SettingsChange.None with { CallbackUrl = new Optional<string>(true, "https://127.0.0.1/other") };
            var caller = page.ServiceProvider.GetRequiredService<Caller>();
            return (await _node.Services.GetRequiredService<SubscriptionOperations>().PutAsync(caller, view, change)).Rejection;
        }
    }

    [Theory]
    [InlineData("\"bob@example.com\"")]
    [InlineData("null")]
    public async Task Session_of_an_emailed_link_ends_when_the_contact_is_replaced_or_removed(string next)
    {
        var view = await CreateAsync();
        var verified = await _node.Services.GetRequiredService<CustomerOperations>()
            .VerifyContactAsync(Operations.Callers.Staff(ApiRole.Operator), _id, "ann@example.com", force: false);
        Assert.Null(verified.Rejection);
        var emailed = await _node.Services.GetRequiredService<LinkIssuer>().IssueToContactAsync(view, TimeSpan.FromDays(1));
        using var contact = await OpenPortalAsync(emailed.Value!);
        using var customer = await OpenPortalAsync(await IssueAsync(view));

        await _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{_id}", $$"""{"contact_email":{{next}}}""");

        Assert.Equal(HttpStatusCode.Redirect, await StatusAsync(contact, Portal));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(customer, Portal));
    }

    [Fact]
    public async Task Cookie_is_Secure_for_the_host_of_an_https_public_URL_even_if_the_request_seems_to_be_plain()
    {
        await using var node = await ApiNode.StartAsync([.. KeyedNode.Keys, "--Webhook:Http:PublicUrl=https://hooks.example"]);
        foreach (var (host, isSecure) in new[] { ("hooks.example", true), ("hooks.example:8080", true), ("node-1:8080", false) })
        {
            using var browser = new ScriptlessBrowser(node);
            browser.Http.DefaultRequestHeaders.Host = host;
            browser.Http.DefaultRequestHeaders.Add("Origin", $"http://{host}");
            using var response = await browser.PostAsync("/sign-in", ("key", KeyedNode.OperatorKey));
            var cookie = Assert.Single(response.Headers.GetValues("Set-Cookie"));
            Assert.Equal((host, isSecure), (host, cookie.Contains("; secure", StringComparison.Ordinal)));
        }
    }

    private static async Task<ScriptlessBrowser> SignInAsync(ApiNode node)
    {
        var browser = new ScriptlessBrowser(node);
        using var response = await browser.SignInAsync(KeyedNode.OperatorKey);
        return browser;
    }

    private static async Task<HttpStatusCode> StatusAsync(ScriptlessBrowser browser, string path)
    {
        using var response = await browser.GetAsync(path);
        return response.StatusCode;
    }

    private async Task<SubscriptionView> CreateAsync()
    {
        _node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await _node.OkAsync(
            HttpMethod.Put, $"/v1/subscriptions/{_id}",
            """{"callback_url":"https://127.0.0.1/","contact_email":"ann@example.com"}""");
        return (await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(_id), default)).Value!;
    }

    private async Task<IssuedLink> IssueAsync(SubscriptionView view) =>
        (await _node.Services.GetRequiredService<LinkIssuer>().IssueAsync(view, TimeSpan.FromDays(1), "ops", "")).Value!;

    private async Task<ScriptlessBrowser> OpenPortalAsync(IssuedLink issued)
    {
        var browser = new ScriptlessBrowser(_node);
        using var response = await browser.SubmitAsync("/link", "/link", ("token", issued.Link.Split('#')[1]));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(browser, Portal));
        return browser;
    }

    private async Task WithoutRevocationsAsync(Func<Task> check)
    {
        var database = _node.Services.GetRequiredService<Database>();
        await database.ExecuteAsync("ALTER TABLE webhook_links RENAME TO unreadable", []);
        try
        {
            await check();
        }
        finally
        {
            await database.ExecuteAsync("ALTER TABLE unreadable RENAME TO webhook_links", []);
        }
    }
}
