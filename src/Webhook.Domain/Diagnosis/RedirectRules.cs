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
    internal bool IsSamePath =>
        To.AbsolutePath.TrimEnd('/').Equals(From.AbsolutePath.TrimEnd('/'), StringComparison.OrdinalIgnoreCase);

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
            ", and this one leads back to the same URL: the endpoint wants a cookie, as bot checks do. Have it take POSTs to "
                + "this URL without one."),
        (r => r.IsLoop, ErrorKind.EndpointSetup,
            ", and this one leads back to the same URL. Probably the program takes the request for plain http: have the proxy in "
                + "front of it send X-Forwarded-Proto, and the program trust that."),
        (r => r.To.Host == "script.googleusercontent.com", ErrorKind.EndpointSetup,
            ". Google Apps Script ran, and shows its answer elsewhere. Have doPost return HtmlService.createHtmlOutput('OK'), "
                + "which answers 200."),
        (r => r.IsSignIn, ErrorKind.EndpointSetup,
            ", and this one leads to a sign-in page: the endpoint wants a sign-in. Have it take POSTs to this URL without one; "
                + "signatures show who sent them. The page itself would answer 200 to every event and keep none."),
        (r => r.IsSamePath || (r.Status is 301 or 307 or 308 && r.To.AbsolutePath.Length > 1), ErrorKind.WrongUrl,
            ": if that is where events belong, make it the callback URL."),
        (_ => true, ErrorKind.EndpointSetup,
            ". Have the endpoint answer 2xx itself, or enter the URL of the program that keeps events. A web page would answer "
                + "200 to every event and keep none."),
    ];

    /// <summary>Returns the error kind, and advice that continues the sentence "Redirects are not followed".</summary>
    public static (ErrorKind Kind, string Advice) Explain(EndpointRedirect redirect)
    {
        var (_, kind, advice) = Rules.First(rule => rule.Matches(redirect));
        return (kind, advice);
    }
}
