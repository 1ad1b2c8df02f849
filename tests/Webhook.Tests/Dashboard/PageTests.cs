using System.Net;

namespace Webhook.Tests.Dashboard;

/// <summary>Pages of a node without API keys, which serves only requests for a loopback host name.</summary>
public sealed class PageTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Without_API_keys_pages_need_no_sign_in()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var page = await visitor.GetAsync("/");
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        foreach (var answer in new[] { await visitor.GetAsync("/sign-in"), await visitor.SubmitAsync("/", "/sign-out") })
        {
            using (answer)
            {
                Assert.Equal((HttpStatusCode.Redirect, "/"), (answer.StatusCode, answer.Headers.Location!.ToString()));
            }
        }
    }

    [Fact]
    public async Task A_node_without_keys_rejects_DNS_rebinding()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        visitor.Http.DefaultRequestHeaders.Host = "elsewhere.example";
        foreach (var path in new[] { "/", "/_blazor/negotiate" })
        {
            using var answer = await visitor.GetAsync(path);
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        }
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/nowhere")]
    public async Task Pages_forbid_foreign_scripts_framing_and_caching(string path)
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var page = await visitor.GetAsync(path);
        var policy = Assert.Single(page.Headers.GetValues("Content-Security-Policy"));
        Assert.Contains("default-src 'none'; script-src 'self';", policy, StringComparison.Ordinal);
        Assert.Contains("frame-ancestors 'none'", policy, StringComparison.Ordinal);
        Assert.Equal("nosniff", Assert.Single(page.Headers.GetValues("X-Content-Type-Options")));
        Assert.True(page.Headers.CacheControl!.NoStore);
        Assert.DoesNotMatch("<script(?![^>]* src=)", await page.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Static_assets_are_served_by_the_node()
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        var html = await visitor.Http.GetStringAsync(new Uri("/", UriKind.Relative));
        var files = System.Text.RegularExpressions.Regex.Matches(html, "(?:src|href)=\"([^\"/]*[^\"]*\\.(?:js|css|svg))\"")
            .Select(m => m.Groups[1].Value)
            .ToList();
        Assert.Equal(28, files.Count);
        foreach (var file in files)
        {
            using var answer = await visitor.GetAsync("/" + file);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            Assert.NotEmpty(await answer.Content.ReadAsByteArrayAsync());
        }
    }

    [Theory]
    [InlineData("GET", "/nowhere", 404, "text/html")]
    [InlineData("GET", "/v1/nowhere", 404, "application/problem+json")]
    [InlineData("POST", "/v1/nowhere", 404, "application/problem+json")]
    [InlineData("POST", "/nowhere", 404, "text/html")]
    [InlineData("PATCH", "/v1/subscriptions", 405, "application/problem+json")]
    [InlineData("POST", "/sign-in", 400, "text/html")]
    public async Task Errors_are_HTML_for_pages_and_problem_details_for_the_API(string method, string path, int status, string type)
    {
        using var visitor = new ScriptlessBrowser(shared.Node);
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using var answer = await visitor.Http.SendAsync(request);
        Assert.Equal((status, type), ((int)answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
    }
}
