using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>A redirect response from an endpoint.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="From">The callback URL.</param>
/// <param name="To">The redirect's target.</param>
/// <param name="SetsCookie">Whether the response sets a cookie.</param>
public sealed partial record EndpointRedirect(int Status, Uri From, Uri To, bool SetsCookie)
{
    /// <summary>Whether the target has the same path, ignoring case and a trailing slash.</summary>
    private bool IsSamePath =>
        To.AbsolutePath.TrimEnd('/').Equals(From.AbsolutePath.TrimEnd('/'), StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the target is clearly the same endpoint at another URL.</summary>
    internal bool IsMove => IsSamePath || (Status is 301 or 307 or 308 && To.AbsolutePath.Length > 1);

    /// <summary>Whether the redirect loops back to the callback URL, possibly over plain HTTP.</summary>
    internal bool IsLoop =>
        To.AbsolutePath == From.AbsolutePath
        && To.Host == From.Host
        && (To.Query == From.Query || SetsCookie)
        && (To.Scheme == From.Scheme ? To.Port == From.Port : To.Scheme == Uri.UriSchemeHttp);

    /// <summary>Whether the target is a sign-in page, judging by its name or by a return URL in its query.</summary>
    internal bool IsSignIn =>
        (SignIn.IsMatch(To.Host + To.AbsolutePath) && !SignIn.IsMatch(From.Host + From.AbsolutePath))
        || (From.AbsolutePath.Length > 1
            && Uri.UnescapeDataString(To.Query).Contains(From.AbsolutePath, StringComparison.OrdinalIgnoreCase));

    [GeneratedRegex(
        "log[-_]?in|sign[-_]?in(?!g)|(log|sign)[-_]?on(?![a-z])"
            + "|(?<![a-z])(sso|saml2?|oauth2?|openid|adfs|auth|authorize|session/new)(?![a-z])",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SignIn { get; }
}

/// <summary>
/// Diagnoses redirects. A web page can return 200 to every POST and store nothing, so the target is suggested as the callback URL
/// only if it is clearly the same endpoint.
/// </summary>
public static class RedirectRules
{
    private static readonly (Func<EndpointRedirect, bool> Matches, ErrorKind Kind, string Advice)[] Rules =
    [
        (r => r.IsLoop && r.SetsCookie, ErrorKind.EndpointSetup,
            ", and this redirect loops back to the same URL: the endpoint requires a cookie, as bot checks do. Allow POST "
            + "requests to this URL without a cookie."),
        (r => r.IsLoop, ErrorKind.EndpointSetup,
            ", and this redirect loops back to the same URL. The application probably sees the request as plain HTTP. Configure "
            + "its proxy to send X-Forwarded-Proto, and the application to trust that header."),
        (r => r.To.Host == "script.googleusercontent.com", ErrorKind.EndpointSetup,
            ". Google Apps Script ran, but serves its response from another URL. Make doPost return "
            + "HtmlService.createHtmlOutput('OK'), which responds with 200."),
        (r => r.IsSignIn, ErrorKind.EndpointSetup,
            ", and the target is a sign-in page, which would return 200 and discard every event. Exempt the callback URL from "
            + "sign-in, and verify webhook signatures instead."),
        (r => r.IsMove && r.From.Scheme == Uri.UriSchemeHttps && r.To.Scheme == Uri.UriSchemeHttp, ErrorKind.WrongUrl,
            ". If the endpoint has moved there, use the target's host and path in the callback URL, but keep https://."),
        (r => r.IsMove, ErrorKind.WrongUrl,
            ". If the endpoint has moved there, make the target the callback URL."),
        (_ => true, ErrorKind.EndpointSetup,
            ". Make the endpoint return 2xx directly, or enter the URL of your webhook handler. A web page would return 200 and "
            + "discard every event."),
    ];

    /// <summary>Returns the error kind, and advice that continues the sentence "Redirects are not followed".</summary>
    public static (ErrorKind Kind, string Advice) Explain(EndpointRedirect redirect)
    {
        var (_, kind, advice) = Rules.First(rule => rule.Matches(redirect));
        return (kind, advice);
    }
}
