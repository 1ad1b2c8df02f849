using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>An answer that redirects.</summary>
/// <param name="Status">Its status.</param>
/// <param name="From">The callback URL.</param>
/// <param name="To">The target.</param>
/// <param name="SetsCookie">Whether it comes with a cookie.</param>
public sealed partial record EndpointRedirect(int Status, Uri From, Uri To, bool SetsCookie)
{
    /// <summary>Whether only the way to the endpoint differs: scheme, host, upper case or a slash at the end.</summary>
    internal bool IsSamePath =>
        To.AbsolutePath.TrimEnd('/').Equals(From.AbsolutePath.TrimEnd('/'), StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether it leads back to where it came from, perhaps by plain http.</summary>
    internal bool IsBack =>
        To.AbsolutePath == From.AbsolutePath
        && To.Host == From.Host
        && (To.Query == From.Query || SetsCookie)
        && (To.Scheme == From.Scheme ? To.Port == From.Port : To.Scheme == Uri.UriSchemeHttp);

    /// <summary>Whether it leads to a page for people to sign in, which often knows where to go back to.</summary>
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
/// What to do about a redirect. A page may answer 200 to every POST and keep none, so the target is proposed as callback URL only
/// where it is plainly the same endpoint.
/// </summary>
public static class RedirectRules
{
    private static readonly (Func<EndpointRedirect, bool> Fits, ErrorKind Kind, string Advice)[] Rules =
    [
        (r => r.IsBack && r.SetsCookie, ErrorKind.EndpointSetup,
            ", and this one leads back to the same URL: the endpoint wants a cookie, as bot checks do. Have it take POSTs to "
                + "this URL without one."),
        (r => r.IsBack, ErrorKind.EndpointSetup,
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

    /// <summary>The end of a sentence that begins with "Redirects are not followed", and what kind of error it is.</summary>
    public static (ErrorKind Kind, string Advice) Explain(EndpointRedirect redirect)
    {
        var (_, kind, advice) = Rules.First(rule => rule.Fits(redirect));
        return (kind, advice);
    }
}
