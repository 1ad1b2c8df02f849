using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>What an endpoint answered, as far as it tells why.</summary>
/// <param name="Status">The status.</param>
/// <param name="Body">What the body says to people, without secrets.</param>
/// <param name="IsPage">Whether the body is an HTML page.</param>
/// <param name="Header">Gives the value of a header; empty where there is none.</param>
/// <param name="Scheme">
/// The scheme of the <c>Authorization</c> value that was sent, such as <c>Bearer</c>; empty if it has none, null without a value.
/// </param>
public sealed record EndpointAnswer(int Status, string Body, bool IsPage, Func<string, string> Header, string? Scheme)
{
    private readonly string _asks = Header("WWW-Authenticate");

    /// <summary>Whether it holds one of <paramref name="signs"/> where endpoints say what is wrong.</summary>
    internal bool Says(params ReadOnlySpan<string> signs)
    {
        foreach (var sign in signs)
        {
            if (Body.Contains(sign, StringComparison.OrdinalIgnoreCase)
                || _asks.Contains(sign, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether it asks for an <c>Authorization</c> value of this scheme, and got none.</summary>
    internal bool LacksScheme(string scheme) =>
        Status == 401
        && _asks.StartsWith(scheme, StringComparison.OrdinalIgnoreCase)
        && (string.IsNullOrEmpty(Scheme) || !_asks.Contains(Scheme, StringComparison.OrdinalIgnoreCase));
}

/// <summary>
/// What gateways, automation services and frameworks mean by their answers, where the status alone misleads. The first rule that
/// fits counts. Each says what to change.
/// </summary>
public static partial class AnswerRules
{
    private static readonly (Func<EndpointAnswer, bool> Fits, ErrorKind Kind, string Advice)[] Failures =
    [
        // n8n has two URLs for each workflow.
        (a => a.Says("In test mode, the webhook only works"), ErrorKind.WrongUrl,
            "This URL is for tests: it takes one request after a click in the editor. Activate the workflow, and enter its "
                + "production URL."),
        // n8n, Make, Power Automate, ngrok, Azure.
        (a => a.Says(
                "workflow must be active", "no scenario listening", "WorkflowTriggerIsNotEnabled", "ERR_NGROK_3200",
                "web app is stopped"),
            ErrorKind.EndpointSetup,
            "What is behind this URL is switched off or deleted, such as a workflow or a tunnel. Switch it on, or enter the URL "
                + "that it has now."),
        // Power Automate and Logic Apps, whose URLs are signed.
        (a => a.Scheme is not null && a.Says("Shared Access scheme", "Only one scheme should be used"),
            ErrorKind.WrongAuthorization,
            "The signature in the URL is all that this workflow takes. Remove the Authorization value."),
        (a => a.Says("Shared Access scheme"), ErrorKind.WrongUrl,
            "The signature in the URL is missing or damaged. Copy the whole URL from the workflow again; it has a part “sig=”."),
        (a => a.Says("OAuth authorization scheme", "MisMatchingOAuthClaims", "access control policy"), ErrorKind.WrongUrl,
            "The workflow takes requests only from accounts of its own organization. Let anyone trigger it, and copy its URL "
                + "again."),
        // API Gateway of AWS, Kong.
        (a => a.Says(
                "Missing Authentication Token", "not a valid key=value pair", "requires 'Credential' parameter",
                "no Route matched with those values"),
            ErrorKind.WrongUrl,
            "API gateways say this when they have no route for a POST to this URL. Check the URL letter by letter, also the "
                + "stage in its path."),
        (a => a.Says("No API key found", "missing subscription key", "invalid subscription key"), ErrorKind.WrongAuthorization,
            "The API gateway wants a key in a header of its own. Add that header in the settings."),
        // nginx, Apache, Go.
        (a => a.Says(
                "plain HTTP request was sent to HTTPS port", "speaking plain HTTP to an SSL-enabled server port",
                "HTTP request to an HTTPS server"),
            ErrorKind.WrongUrl, "This port takes only HTTPS. Begin the URL with https://."),
        (a => a.Says("No required SSL certificate was sent"), ErrorKind.EndpointSetup,
            "It asks for a client certificate, and this service has none. Have its server take POSTs to this URL without one; "
                + "signatures show who sent them."),
        // Django, while it is being developed.
        (a => a.Says("doesn't end in a slash"), ErrorKind.WrongUrl, "Write a slash at the end of the URL."),
        // Django, Rails, Vite, webpack, IIS.
        (a => a.Says("Invalid HTTP_HOST header", "Blocked host", "allowedHosts", "Invalid Host header", "Invalid Hostname"),
            ErrorKind.EndpointSetup,
            "The program does not know itself by the host name in this URL. Add that name to the hosts that it allows."),
        // Laravel, Django, Rails, ASP.NET, Yii, SAP and others.
        (a => a.Status == 419
                || (a.Status is 400 or 403 or 422
                    && (a.Header("X-CSRF-Token").Equals("Required", StringComparison.OrdinalIgnoreCase)
                        || a.Says(
                            "CSRF", "XSRF", "antiforgery", "authenticity token", "InvalidAuthenticityToken",
                            "change you wanted was rejected", "verify your data submission"))),
            ErrorKind.EndpointSetup,
            "The program protects its web forms (CSRF) and takes this request for a forged one. Exempt this URL from that "
                + "protection."),
        (a => a.Says("not configured to allow the HTTP request method"), ErrorKind.EndpointSetup,
            "The content network in front of the program lets no POST pass. Allow that method there."),
        (IsFirewall, ErrorKind.EndpointSetup,
            "A firewall or bot check in front of the program stopped the request. Have it let POSTs to this URL pass."),
        // Google Cloud Run and Functions.
        (a => a.Says("Your client does not have permission to get URL"), ErrorKind.EndpointSetup,
            "The service takes requests only from accounts of its own cloud. Allow unauthenticated requests; signatures show who "
                + "sent them."),
        // Slack, Teams, Discord, Google Chat.
        (a => a.Says("no_text", "Summary or Text is required", "Cannot send an empty message", "Invalid JSON payload received"),
            ErrorKind.EndpointSetup,
            "It takes messages in a form of its own. Enter a transformation in the settings, such as "
                + "{text: join(' completed ', [user.name, lesson.title])}. Discord has “content” instead of “text”."),
        (a => a.Scheme is not null && a.Says(
                "token expired", "token has expired", "token is expired", "jwt expired", "TokenExpired", "ExpiredToken"),
            ErrorKind.WrongAuthorization, "The token in the Authorization value has expired. Enter one that stays valid."),
        (a => a.LacksScheme("Basic"), ErrorKind.WrongAuthorization,
            "It wants a user name and password. Enter “Basic”, a space and the base64 of name:password as Authorization value."),
        (a => a.LacksScheme("Bearer"), ErrorKind.WrongAuthorization,
            "It wants a token. Enter “Bearer”, a space and the token as Authorization value."),
        (a => a.LacksScheme("Negotiate") || a.LacksScheme("NTLM") || a.LacksScheme("Digest"), ErrorKind.EndpointSetup,
            "It wants a kind of sign-in that this service does not have. Allow anonymous requests to this URL; signatures show "
                + "who sent them."),
        // The value may be wrong as well, so this is no kind of its own.
        (a => a.Scheme is not null && (a.Status == 401 || (a.Status is 400 or 403 && a.Says("authorization", "credentials")))
                && a.Header("Server") is var server
                && server.StartsWith("Apache", StringComparison.OrdinalIgnoreCase)
                && !server.StartsWith("Apache-Coyote", StringComparison.OrdinalIgnoreCase)
                && !a.Says("could not verify that you are authorized"),
            ErrorKind.Other,
            "Apache keeps the Authorization header from PHP and Python programs, unless its configuration says “CGIPassAuth On” "
                + "or “WSGIPassAuthorization On”."),
    ];

    /// <summary>Why a test may be lost though the answer was 2xx.</summary>
    private static readonly (Func<EndpointAnswer, bool> Fits, string Warning)[] Doubts =
    [
        (IsFirewall, "A firewall or bot check answered, and not the program. Have it let POSTs to this URL pass."),
        (a => a.Says("<?php"),
            "The answer is the text of a PHP program, so it did not run. Turn on PHP for this URL."),
        (a => a.Says("Fatal error", "Parse error", "Traceback (most recent call last)", "function not found: doPost"),
            "The answer tells of an error in the program. Only the status counts, so the event would be lost: have the program "
                + "answer 500 then."),
        (a => !a.IsPage && Failure.IsMatch(a.Body),
            "The answer says that something failed. Only the status counts, so the event would be lost: have the program answer "
                + "4xx or 5xx then."),
        (a => a.IsPage,
            "The answer is a web page, so perhaps no program ran: home pages and sign-in pages answer like this to everything. "
                + "Make sure that the test arrived."),
    ];

    /// <summary>JSON that says "no" by a value.</summary>
    [GeneratedRegex(
        """
        "(success|ok)"\s*:\s*false|"(status|result)"\s*:\s*"(error|fail)
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Failure { get; }

    /// <summary>What an answer that is neither 2xx nor a redirect means; null when its status says all.</summary>
    public static (ErrorKind Kind, string Advice)? Explain(EndpointAnswer answer)
    {
        foreach (var (fits, kind, advice) in Failures)
        {
            if (fits(answer))
            {
                return (kind, advice);
            }
        }

        return null;
    }

    /// <summary>Why the 2xx that answered a test may mean nothing; null when it looks well.</summary>
    public static string? Doubt(EndpointAnswer answer) => Doubts.FirstOrDefault(doubt => doubt.Fits(answer)).Warning;

    /// <summary>
    /// Cloudflare, CloudFront, F5, Imperva, Sucuri, Wordfence, ModSecurity, and what wants to see that a person is there.
    /// </summary>
    private static bool IsFirewall(EndpointAnswer answer) =>
        answer.Header("cf-mitigated").Length > 0
        || answer.Says(
            "Attention Required! | Cloudflare", "you have been blocked", "error code: 1020", "Request blocked",
            "requested URL was rejected", "Incapsula incident", "Website Firewall", "Wordfence", "Mod_Security", "captcha");
}
