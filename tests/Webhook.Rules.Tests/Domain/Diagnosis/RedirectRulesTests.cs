using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Diagnosing redirects by their target.</summary>
public sealed class RedirectRulesTests
{
    private const string Hook = "https://example.com/hook";
    private const string Proposal = "make the target the callback URL";

    [Theory]
    [InlineData(302, "https://example.com/login?next=/hook", "sign-in page")]
    [InlineData(302, "https://example.com/Account/Login?ReturnUrl=%2Fhook", "sign-in page")]
    [InlineData(302, "https://example.com/wp-login.php?redirect_to=https%3A%2F%2Fexample.com%2Fhook", "sign-in page")]
    [InlineData(302, "https://acme.cloudflareaccess.com/cdn-cgi/access/login/example.com?redirect_url=%2Fhook", "sign-in page")]
    [InlineData(302, "https://login.microsoftonline.com/common/oauth2/v2.0/authorize?client_id=a", "sign-in page")]
    [InlineData(302, "https://accounts.google.com/ServiceLogin?continue=a", "sign-in page")]
    [InlineData(308, "https://vercel.com/sso-api?url=https%3A%2F%2Fexample.com%2Fhook", "sign-in page")]
    [InlineData(302, "https://example.com/anmelden?zurueck=/hook", "sign-in page")]
    [InlineData(302, "https://script.googleusercontent.com/macros/echo?user_content_key=a", "HtmlService")]
    [InlineData(302, "https://example.com/", "return 2xx")]
    [InlineData(303, "https://example.com/thanks", "return 2xx")]
    [InlineData(302, "http://example.com/hook", "X-Forwarded-Proto")]
    [InlineData(301, Hook, "X-Forwarded-Proto")]
    public void A_web_page_is_never_suggested_as_the_callback_URL(int status, string to, string advice)
    {
        var (kind, said) = RedirectRules.Explain(new EndpointRedirect(status, new Uri(Hook), new Uri(to), SetsCookie: false));
        Assert.Contains(advice, said, StringComparison.Ordinal);
        Assert.DoesNotContain(Proposal, said, StringComparison.Ordinal);
        Assert.Equal(ErrorKind.EndpointSetup, kind);
    }

    [Theory]
    [InlineData(Hook)]
    [InlineData("https://example.com/hook?AspxAutoDetectCookieSupport=1")]
    public void A_redirect_loop_with_a_cookie_is_diagnosed(string to) =>
        Assert.Contains(
            "requires a cookie",
            RedirectRules.Explain(new EndpointRedirect(302, new Uri(Hook), new Uri(to), SetsCookie: true)).Advice,
            StringComparison.Ordinal);

    [Theory]
    [InlineData(302, Hook, "https://example.com/hook/")]
    [InlineData(301, "http://example.com/hook", Hook)]
    [InlineData(301, Hook, "https://www.example.com/hook")]
    [InlineData(308, Hook, "https://example.com/api/v2/hook")]
    [InlineData(301, "https://example.com/auth/hook", "https://example.com/auth/hook/")]
    public void An_endpoint_that_moved_is_proposed_as_callback_URL(int status, string from, string to)
    {
        var (kind, said) = RedirectRules.Explain(new EndpointRedirect(status, new Uri(from), new Uri(to), SetsCookie: true));
        Assert.Contains(Proposal, said, StringComparison.Ordinal);
        Assert.Equal(ErrorKind.WrongUrl, kind);
    }

    [Theory]
    [InlineData(302, "http://example.com/hook/")]
    [InlineData(308, "http://example.com/api/v2/hook")]
    public void A_move_to_plain_HTTP_gets_the_advice_to_keep_HTTPS(int status, string to)
    {
        var (kind, said) = RedirectRules.Explain(new EndpointRedirect(status, new Uri(Hook), new Uri(to), SetsCookie: false));
        Assert.Contains("keep https://", said, StringComparison.Ordinal);
        Assert.DoesNotContain(Proposal, said, StringComparison.Ordinal);
        Assert.Equal(ErrorKind.WrongUrl, kind);
    }
}
