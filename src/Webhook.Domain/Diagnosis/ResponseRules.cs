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
public sealed record EndpointResponse(int Status, string Body, bool IsPage, Func<string, string> Header, string? Scheme)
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

    /// <summary>
    /// Whether the response is a 401 whose challenge starts with <paramref name="scheme"/>, and the request used none of the
    /// authentication schemes in that challenge.
    /// </summary>
    internal bool LacksScheme(string scheme) =>
        Status == 401
        && _challenge.StartsWith(scheme, StringComparison.OrdinalIgnoreCase)
        && (string.IsNullOrEmpty(Scheme) || !_challenge.Contains(Scheme, StringComparison.OrdinalIgnoreCase));
}

/// <summary>
/// Recognizes responses from gateways, automation services and frameworks whose status code alone is misleading, and says what to
/// change. The first matching rule wins.
/// </summary>
public static partial class ResponseRules
{
    private static readonly (Func<EndpointResponse, bool> Matches, ErrorKind Kind, string Advice)[] Failures =
    [
        // n8n returns 404 instead of 405, and its webhooks accept only GET by default.
        (response => response.Status == 404 && response.Contains("not registered for POST"), ErrorKind.EndpointSetup,
            "This URL does not accept POST requests. Allow POST: in n8n, set the Webhook node's HTTP Method to POST."),
        // n8n has separate test and production URLs for each workflow.
        (response => response.Contains("In test mode, the webhook only works"), ErrorKind.WrongUrl,
            "This is a test URL, which accepts one request after a click in the editor. Activate the workflow and use its "
            + "production URL."),
        (response => response.Contains("No item to return was found"), ErrorKind.EndpointSetup,
            "The n8n workflow ran, but its last node had no output. If the workflow skips events on purpose, set the Webhook "
            + "node's Response Data to “No Response Body”."),
        // Returned by n8n, Make, Power Automate, ngrok and Azure.
        (response => response.Contains(
                "workflow must be active", "no scenario listening", "WorkflowTriggerIsNotEnabled", "ERR_NGROK_3200",
                "web app is stopped"),
            ErrorKind.EndpointSetup,
            "The workflow, tunnel or app at this URL is disabled or deleted. Enable it, or enter its current URL."),
        // Returned by Make, whose webhooks queue requests while the scenario is not running.
        (response => response.Status == 400 && response.Contains("Queue is full"), ErrorKind.EndpointSetup,
            "The endpoint's own queue is full. In Make, activate the scenario so that it processes the queue, and check that the "
            + "plan has credits left."),
        // Returned by Power Automate and Logic Apps, whose URLs are signed.
        (response => response.Scheme is not null && response.Contains("Shared Access scheme", "Only one scheme should be used"),
            ErrorKind.WrongAuthorization,
            "This workflow authenticates only with the signature in its URL. Remove the Authorization header."),
        (response => response.Contains("Shared Access scheme"), ErrorKind.WrongUrl,
            "The URL's signature is missing or invalid. Copy the full URL from the workflow again, including “sig=”."),
        (response => response.Contains("OAuth authorization scheme", "MisMatchingOAuthClaims", "access control policy"),
            ErrorKind.WrongUrl,
            "The workflow accepts requests only from its own organization. Allow anyone to trigger it, then copy its URL again."),
        // Returned by AWS API Gateway and Kong.
        (response => response.Contains(
                "Missing Authentication Token", "not a valid key=value pair", "requires 'Credential' parameter",
                "no Route matched with those values"),
            ErrorKind.WrongUrl,
            "The API gateway has no route for a POST to this URL. Check the URL for typos, including the stage in its path."),
        (response => response.Contains("No API key found", "missing subscription key", "invalid subscription key"),
            ErrorKind.WrongAuthorization,
            "The API gateway requires an API key. Add it as a custom header in the settings."),
        // Returned by nginx, Apache and Go.
        (response => response.Contains(
                "plain HTTP request was sent to HTTPS port", "speaking plain HTTP to an SSL-enabled server port",
                "HTTP request to an HTTPS server"),
            ErrorKind.WrongUrl, "This port accepts only HTTPS. Start the URL with https://."),
        // Returned by nginx, and by Apache with TLS 1.3.
        (response => response.Contains("No required SSL certificate was sent", "Cannot perform Post-Handshake Authentication"),
            ErrorKind.EndpointSetup, $"The endpoint requires a {ErrorPhrase.ClientCertificate}. Add one in the settings."),
        // Returned by nginx and Azure Application Gateway, which complete the handshake first.
        (response => response.Status == 495 || response.Contains("The SSL certificate error"), ErrorKind.EndpointSetup,
            $"The endpoint refused the {ErrorPhrase.ClientCertificate}. Check that the certificate has not expired, that it "
            + "includes any intermediate certificates, and that the server trusts its CA."),
        // Returned by Django in debug mode.
        (response => response.Contains("doesn't end in a slash"), ErrorKind.WrongUrl, "The URL needs a trailing slash."),
        // Returned by Django, Rails, Vite, webpack and IIS.
        (response => response.Contains(
                "Invalid HTTP_HOST header", "Blocked host", "allowedHosts", "Invalid Host header", "Invalid Hostname"),
            ErrorKind.EndpointSetup,
            "The application does not recognize this host name. Add it to the application's allowed hosts."),
        // Returned by Laravel, Django, Rails, ASP.NET, Yii, SAP and others.
        (response => response.Status == 419
                || (response.Status is 400 or 403 or 422
                    && (response.Header("X-CSRF-Token").Equals("Required", StringComparison.OrdinalIgnoreCase)
                        || response.Contains(
                            "CSRF", "XSRF", "antiforgery", "authenticity token", "InvalidAuthenticityToken",
                            "change you wanted was rejected", "verify your data submission"))),
            ErrorKind.EndpointSetup,
            "The application's CSRF protection blocked the request. Exempt this URL from CSRF protection."),
        (response => response.Contains("not configured to allow the HTTP request method"), ErrorKind.EndpointSetup,
            "The CDN in front of the endpoint blocks POST requests. Allow POST in the CDN's configuration."),
        (IsFirewall, ErrorKind.EndpointSetup, FirewallChallenge.Advice),
        // Returned by Google Cloud Run and Cloud Functions.
        (response => response.Contains("Your client does not have permission to get URL"), ErrorKind.EndpointSetup,
            "The service requires cloud IAM authentication. Allow unauthenticated requests, and verify webhook signatures "
            + "instead."),
        // Suggests no expression: in a service's usual text field, a learner's name could mention everyone or plant a link.
        (ExpectsChatMessage, ErrorKind.EndpointSetup,
            "The endpoint expects its own message format. Add a payload transformation, as shown under “Post a chat message” "
            + "in the docs."),
        (response => response.Scheme is not null && response.Contains(
                "token expired", "token has expired", "token is expired", "jwt expired", "TokenExpired", "ExpiredToken"),
            ErrorKind.WrongAuthorization, "The token in the Authorization header has expired. Use a long-lived token."),
        (response => response.LacksScheme("Basic"), ErrorKind.WrongAuthorization,
            "The endpoint requires a user name and password. Set the Authorization header to “Basic”, a space and the base64 of "
            + "name:password."),
        (response => response.LacksScheme("Bearer"), ErrorKind.WrongAuthorization,
            "The endpoint requires a token. Set the Authorization header to “Bearer”, a space and the token."),
        (response => response.LacksScheme("Negotiate") || response.LacksScheme("NTLM") || response.LacksScheme("Digest"),
            ErrorKind.EndpointSetup,
            "The endpoint requires an unsupported authentication scheme. Allow anonymous requests to this URL, and verify "
            + "webhook signatures instead."),
        // The Authorization value could also be wrong, so this gets no specific error kind.
        (response => response.Scheme is not null
                && (response.Status == 401
                    || (response.Status is 400 or 403 && response.Contains("authorization", "credentials")))
                && response.Header("Server") is var server
                && server.StartsWith("Apache", StringComparison.OrdinalIgnoreCase)
                && !server.StartsWith("Apache-Coyote", StringComparison.OrdinalIgnoreCase)
                && !response.Contains("could not verify that you are authorized"),
            ErrorKind.Other,
            "Apache hides the Authorization header from PHP and Python applications unless “CGIPassAuth On” or "
            + "“WSGIPassAuthorization On” is set."),
    ];

    /// <summary>Signs that the endpoint did not process a test although it returned 2xx.</summary>
    private static readonly (Func<EndpointResponse, bool> Matches, string Warning)[] Warnings =
    [
        (IsFirewall,
            "The response came from a firewall or bot check, not from the application. Allow POST requests to this URL."),
        (response => response.Contains("<?php"),
            "The response is PHP source code, so the script did not run. Enable PHP for this URL."),
        (response => response.Contains(
                "Fatal error", "Parse error", "Traceback (most recent call last)", "function not found: doPost"),
            "The response contains an application error. A 2xx status counts as delivered, so events would be lost. Return 500 "
            + "on errors."),
        (response => response.Contains("n8n is starting up"),
            "n8n is starting, and did not run the workflow. A 2xx status counts as delivered, so events would be lost. Let a "
            + "proxy return 503 until n8n's /healthz/readiness returns 200."),
        (response => response.Contains("Workflow was started"),
            "n8n responded before the workflow finished, so an event is lost if the workflow fails. Set the Webhook node's "
            + "Respond option to “When Last Node Finishes”, and its Response Data to “No Response Body”."),
        // Teams connectors return 200 with the error in the body.
        (response => response.Contains("Webhook message delivery failed", "Teams endpoint returned HTTP error"),
            "Microsoft Teams reports that the message was not posted. A 2xx status counts as delivered, so events would be lost. "
            + "Check that the channel and its webhook still exist, and that the transformation yields a valid, small message."),
        (response => !response.IsPage && (Failure.IsMatch(response.Body) || response.Contains("delivery failed")),
            "The response body reports a failure. A 2xx status counts as delivered, so events would be lost. Return 4xx or 5xx "
            + "on errors."),
        (response => response.IsPage,
            "The response is a web page, so your handler may not have run: home and sign-in pages return 200 to any request. "
            + "Check that the test arrived. A maintenance page must return 503."),
    ];

    /// <summary>Matches JSON that reports a failure, such as <c>"success": false</c>.</summary>
    [GeneratedRegex(
        """
        "(success|ok)"\s*:\s*false|"(status|result)"\s*:\s*"(error|fail)
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Failure { get; }

    /// <summary>Diagnoses an error response other than a redirect. Returns null if no rule matches.</summary>
    public static (ErrorKind Kind, string Advice)? Explain(EndpointResponse response)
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
    public static string? WarningFor(EndpointResponse response) =>
        Warnings.FirstOrDefault(rule => rule.Matches(response)).Warning;

    /// <summary>Detects the errors of Slack, Teams, Discord and Google Chat.</summary>
    private static bool ExpectsChatMessage(EndpointResponse response) => response.Contains(
        "no_text", "Summary or Text is required", "Cannot send an empty message", "Invalid JSON payload received");

    /// <summary>
    /// Detects block pages from Cloudflare, CloudFront, F5, Imperva, Sucuri, Wordfence and ModSecurity, and CAPTCHAs.
    /// This reads the body, so it only gives advice, and never decides an outcome.
    /// </summary>
    private static bool IsFirewall(EndpointResponse response) =>
        response.Header("cf-mitigated").Length > 0
        || FirewallChallenge.Find(response.Header) is not null
        || response.Contains(
            "Attention Required! | Cloudflare", "you have been blocked", "error code: 1020", "Request blocked",
            "requested URL was rejected", "Incapsula incident", "Website Firewall", "Wordfence", "Mod_Security", "captcha");
}
