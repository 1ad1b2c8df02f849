using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>The parts of an endpoint's response that help to diagnose a failure.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Body">The readable text of the body, with secrets redacted.</param>
/// <param name="IsPage">Whether the body is an HTML page.</param>
/// <param name="Header">Looks up a response header; returns an empty string if it is missing.</param>
/// <param name="Scheme">
/// The scheme of the request's <c>Authorization</c> value, such as <c>Bearer</c>. Empty if the value has no scheme; null if no
/// value was sent.
/// </param>
public sealed record EndpointAnswer(int Status, string Body, bool IsPage, Func<string, string> Header, string? Scheme)
{
    private readonly string _challenge = Header("WWW-Authenticate");

    /// <summary>Whether the body or the <c>WWW-Authenticate</c> header contains any of <paramref name="signs"/>.</summary>
    internal bool Contains(params ReadOnlySpan<string> signs)
    {
        foreach (var sign in signs)
        {
            if (Body.Contains(sign, StringComparison.OrdinalIgnoreCase)
                || _challenge.Contains(sign, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether the response is a 401 that asks for this scheme, and the request used no scheme that it offers.</summary>
    internal bool LacksScheme(string scheme) =>
        Status == 401
        && _challenge.StartsWith(scheme, StringComparison.OrdinalIgnoreCase)
        && (string.IsNullOrEmpty(Scheme) || !_challenge.Contains(Scheme, StringComparison.OrdinalIgnoreCase));
}

/// <summary>
/// Recognizes responses from gateways, automation services and frameworks whose status code alone is misleading, and says what to
/// change. The first matching rule wins.
/// </summary>
public static partial class AnswerRules
{
    private static readonly (Func<EndpointAnswer, bool> Matches, ErrorKind Kind, string Advice)[] Failures =
    [
        // n8n has two URLs for each workflow.
        (a => a.Contains("In test mode, the webhook only works"), ErrorKind.WrongUrl,
            "This URL is for tests: it takes one request after a click in the editor. Activate the workflow, and enter its "
                + "production URL."),
        // n8n, Make, Power Automate, ngrok, Azure.
        (a => a.Contains(
                "workflow must be active", "no scenario listening", "WorkflowTriggerIsNotEnabled", "ERR_NGROK_3200",
                "web app is stopped"),
            ErrorKind.EndpointSetup,
            "What is behind this URL is switched off or deleted, such as a workflow or a tunnel. Switch it on, or enter the URL "
                + "that it has now."),
        // Power Automate and Logic Apps, whose URLs are signed.
        (a => a.Scheme is not null && a.Contains("Shared Access scheme", "Only one scheme should be used"),
            ErrorKind.WrongAuthorization,
            "The signature in the URL is all that this workflow takes. Remove the Authorization value."),
        (a => a.Contains("Shared Access scheme"), ErrorKind.WrongUrl,
            "The signature in the URL is missing or damaged. Copy the whole URL from the workflow again; it has a part “sig=”."),
        (a => a.Contains("OAuth authorization scheme", "MisMatchingOAuthClaims", "access control policy"), ErrorKind.WrongUrl,
            "The workflow takes requests only from accounts of its own organization. Let anyone trigger it, and copy its URL "
                + "again."),
        // AWS API Gateway, Kong.
        (a => a.Contains(
                "Missing Authentication Token", "not a valid key=value pair", "requires 'Credential' parameter",
                "no Route matched with those values"),
            ErrorKind.WrongUrl,
            "API gateways say this when they have no route for a POST to this URL. Check the URL letter by letter, also the "
                + "stage in its path."),
        (a => a.Contains("No API key found", "missing subscription key", "invalid subscription key"),
            ErrorKind.WrongAuthorization,
            "The API gateway wants a key in a header of its own. Add that header in the settings."),
        // nginx, Apache, Go.
        (a => a.Contains(
                "plain HTTP request was sent to HTTPS port", "speaking plain HTTP to an SSL-enabled server port",
                "HTTP request to an HTTPS server"),
            ErrorKind.WrongUrl, "This port takes only HTTPS. Begin the URL with https://."),
        (a => a.Contains("No required SSL certificate was sent"), ErrorKind.EndpointSetup,
            "It asks for a client certificate, and this service has none. Have its server take POSTs to this URL without one; "
                + "signatures show who sent them."),
        // Django in debug mode.
        (a => a.Contains("doesn't end in a slash"), ErrorKind.WrongUrl, "Write a slash at the end of the URL."),
        // Django, Rails, Vite, webpack, IIS.
        (a => a.Contains("Invalid HTTP_HOST header", "Blocked host", "allowedHosts", "Invalid Host header", "Invalid Hostname"),
            ErrorKind.EndpointSetup,
            "The program does not know itself by the host name in this URL. Add that name to the hosts that it allows."),
        // Laravel, Django, Rails, ASP.NET, Yii, SAP and others.
        (a => a.Status == 419
                || (a.Status is 400 or 403 or 422
                    && (a.Header("X-CSRF-Token").Equals("Required", StringComparison.OrdinalIgnoreCase)
                        || a.Contains(
                            "CSRF", "XSRF", "antiforgery", "authenticity token", "InvalidAuthenticityToken",
                            "change you wanted was rejected", "verify your data submission"))),
            ErrorKind.EndpointSetup,
            "The program protects its web forms (CSRF) and takes this request for a forged one. Exempt this URL from that "
                + "protection."),
        (a => a.Contains("not configured to allow the HTTP request method"), ErrorKind.EndpointSetup,
            "The content network in front of the program lets no POST pass. Allow that method there."),
        (IsFirewall, ErrorKind.EndpointSetup,
            "A firewall or bot check in front of the program stopped the request. Have it let POSTs to this URL pass."),
        // Google Cloud Run and Functions.
        (a => a.Contains("Your client does not have permission to get URL"), ErrorKind.EndpointSetup,
            "The service takes requests only from accounts of its own cloud. Allow unauthenticated requests; signatures show who "
                + "sent them."),
        // Slack, Teams, Discord, Google Chat.
        (a => a.Contains(
                "no_text", "Summary or Text is required", "Cannot send an empty message", "Invalid JSON payload received"),
            ErrorKind.EndpointSetup,
            "It takes messages in a form of its own. Enter a transformation in the settings, such as "
                + "{text: join(' completed ', [user.name, lesson.title])}. Discord has “content” instead of “text”."),
        (a => a.Scheme is not null && a.Contains(
                "token expired", "token has expired", "token is expired", "jwt expired", "TokenExpired", "ExpiredToken"),
            ErrorKind.WrongAuthorization, "The token in the Authorization value has expired. Enter one that stays valid."),
        (a => a.LacksScheme("Basic"), ErrorKind.WrongAuthorization,
            "It wants a user name and password. Enter “Basic”, a space and the base64 of name:password as Authorization value."),
        (a => a.LacksScheme("Bearer"), ErrorKind.WrongAuthorization,
            "It wants a token. Enter “Bearer”, a space and the token as Authorization value."),
        (a => a.LacksScheme("Negotiate") || a.LacksScheme("NTLM") || a.LacksScheme("Digest"), ErrorKind.EndpointSetup,
            "It wants a kind of sign-in that this service does not have. Allow anonymous requests to this URL; signatures show "
                + "who sent them."),
        // The Authorization value could also be wrong, so this gets no specific error kind.
        (a => a.Scheme is not null && (a.Status == 401 || (a.Status is 400 or 403 && a.Contains("authorization", "credentials")))
                && a.Header("Server") is var server
                && server.StartsWith("Apache", StringComparison.OrdinalIgnoreCase)
                && !server.StartsWith("Apache-Coyote", StringComparison.OrdinalIgnoreCase)
                && !a.Contains("could not verify that you are authorized"),
            ErrorKind.Other,
            "Apache keeps the Authorization header from PHP and Python programs, unless its configuration says “CGIPassAuth On” "
                + "or “WSGIPassAuthorization On”."),
    ];

    /// <summary>Signs that the endpoint did not process a test although it returned 2xx.</summary>
    private static readonly (Func<EndpointAnswer, bool> Matches, string Warning)[] Warnings =
    [
        (IsFirewall, "A firewall or bot check answered, and not the program. Have it let POSTs to this URL pass."),
        (a => a.Contains("<?php"),
            "The answer is the text of a PHP program, so it did not run. Turn on PHP for this URL."),
        (a => a.Contains("Fatal error", "Parse error", "Traceback (most recent call last)", "function not found: doPost"),
            "The answer tells of an error in the program. Only the status counts, so the event would be lost: have the program "
                + "answer 500 then."),
        (a => !a.IsPage && Failure.IsMatch(a.Body),
            "The answer says that something failed. Only the status counts, so the event would be lost: have the program answer "
                + "4xx or 5xx then."),
        (a => a.IsPage,
            "The answer is a web page, so perhaps no program ran: home pages and sign-in pages answer like this to everything. "
                + "Make sure that the test arrived."),
    ];

    /// <summary>Matches JSON that reports a failure, such as <c>"success": false</c>.</summary>
    [GeneratedRegex(
        """
        "(success|ok)"\s*:\s*false|"(status|result)"\s*:\s*"(error|fail)
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Failure { get; }

    /// <summary>Diagnoses an error response other than a redirect. Returns null if no rule matches.</summary>
    public static (ErrorKind Kind, string Advice)? Explain(EndpointAnswer response)
    {
        foreach (var (matches, kind, advice) in Failures)
        {
            if (matches(response))
            {
                return (kind, advice);
            }
        }

        return null;
    }

    /// <summary>Returns a warning if a test's 2xx response suggests that the event was not processed; otherwise null.</summary>
    public static string? Doubt(EndpointAnswer response) =>
        Warnings.FirstOrDefault(rule => rule.Matches(response)).Warning;

    /// <summary>
    /// Detects block pages from Cloudflare, CloudFront, F5, Imperva, Sucuri, Wordfence and ModSecurity, and CAPTCHAs.
    /// </summary>
    private static bool IsFirewall(EndpointAnswer response) =>
        response.Header("cf-mitigated").Length > 0
        || response.Contains(
            "Attention Required! | Cloudflare", "you have been blocked", "error code: 1020", "Request blocked",
            "requested URL was rejected", "Incapsula incident", "Website Firewall", "Wordfence", "Mod_Security", "captcha");
}
