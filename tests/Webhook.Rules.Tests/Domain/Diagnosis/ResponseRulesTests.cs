using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Diagnosing responses from gateways, automation services and frameworks.</summary>
public sealed class ResponseRulesTests
{
    [Theory]
    [InlineData(
        404,
        """{"code":404,"message":"The requested webhook \"a\" is not registered.","hint":"Click the 'Execute workflow' button on the canvas, then try again. (In test mode, the webhook only works for one call after you click this button)"}""",
        ErrorKind.WrongUrl,
        "production URL")]
    [InlineData(
        404,
        """{"code":404,"message":"The requested webhook \"POST a\" is not registered.","hint":"The workflow must be active for a production URL to run successfully."}""",
        ErrorKind.EndpointSetup,
        "disabled")]
    [InlineData(404, "This webhook is not registered for POST requests.", ErrorKind.EndpointSetup, "Allow POST")]
    [InlineData(500, """{"code":0,"message":"No item to return was found"}""", ErrorKind.EndpointSetup, "No Response Body")]
    [InlineData(410, "There is no scenario listening for this webhook.", ErrorKind.EndpointSetup, "disabled")]
    [InlineData(400, "Queue is full.", ErrorKind.EndpointSetup, "scenario")]
    [InlineData(404, "The endpoint a.ngrok-free.app is offline. ERR_NGROK_3200", ErrorKind.EndpointSetup, "tunnel")]
    [InlineData(
        401,
        """{"error":{"code":"DirectApiAuthorizationRequired","message":"The request must be authenticated only by Shared Access scheme."}}""",
        ErrorKind.WrongUrl,
        "sig=")]
    [InlineData(
        401,
        """{"error":{"code":"DirectApiAuthorizationRequired","message":"The request must be authenticated only by OAuth authorization scheme."}}""",
        ErrorKind.WrongUrl,
        "organization")]
    [InlineData(403, """{"message":"Missing Authentication Token"}""", ErrorKind.WrongUrl, "no route")]
    [InlineData(404, """{"message":"no Route matched with those values"}""", ErrorKind.WrongUrl, "no route")]
    [InlineData(
        401,
        """{ "statusCode": 401, "message": "Access denied due to missing subscription key. Make sure to include subscription key when making requests to an API." }""",
        ErrorKind.WrongAuthorization,
        "custom header")]
    [InlineData(400, "400 The plain HTTP request was sent to HTTPS port nginx", ErrorKind.WrongUrl, "https://")]
    [InlineData(400, "Client sent an HTTP request to an HTTPS server.\n", ErrorKind.WrongUrl, "https://")]
    [InlineData(400, "400 No required SSL certificate was sent nginx", ErrorKind.EndpointSetup, "client certificate")]
    [InlineData(
        400,
        "DisallowedHost at /hook Invalid HTTP_HOST header: 'a.example'. You may need to add 'a.example' to ALLOWED_HOSTS.",
        ErrorKind.EndpointSetup,
        "host name")]
    [InlineData(
        403,
        "Blocked request. This host (\"a.example\") is not allowed.\nTo allow this host, add \"a.example\" to `server.allowedHosts` in vite.config.js.",
        ErrorKind.EndpointSetup,
        "host name")]
    [InlineData(
        500,
        "RuntimeError at /hook You called this URL via POST, but the URL doesn't end in a slash and you have APPEND_SLASH set.",
        ErrorKind.WrongUrl,
        "trailing slash")]
    [InlineData(419, "", ErrorKind.EndpointSetup, "CSRF")]
    [InlineData(403, "403 Forbidden CSRF verification failed. Request aborted.", ErrorKind.EndpointSetup, "CSRF")]
    [InlineData(422, "The change you wanted was rejected (422)", ErrorKind.EndpointSetup, "CSRF")]
    [InlineData(
        403,
        "403 ERROR This distribution is not configured to allow the HTTP request method that was used for this request.",
        ErrorKind.EndpointSetup,
        "CDN")]
    [InlineData(403, "Attention Required! | Cloudflare: Sorry, you have been blocked", ErrorKind.EndpointSetup, "firewall")]
    [InlineData(403, "Error: Forbidden Your client does not have permission to get URL /hook from this server.", ErrorKind.EndpointSetup, "unauthenticated")]
    [InlineData(400, "no_text", ErrorKind.EndpointSetup, "transformation")]
    [InlineData(400, """{"message": "Cannot send an empty message", "code": 50006}""", ErrorKind.EndpointSetup, "transformation")]
    public void A_misleading_response_is_explained(int status, string body, ErrorKind kind, string advice) =>
        AssertExplains(new EndpointResponse(status, body, false, _ => "", null), kind, advice);

    [Theory]
    [InlineData(
        401, "Bearer", "", """{"error":{"message":"The request must be authenticated only by Shared Access scheme."}}""",
        ErrorKind.WrongAuthorization, "Remove the Authorization header")]
    [InlineData(
        401, "Basic", "",
        "The request has SAS authentication scheme, 'Basic' authorization scheme or internal token scheme. Only one scheme should be used.",
        ErrorKind.WrongAuthorization, "Remove the Authorization header")]
    [InlineData(
        403, "Bearer", "",
        "'[secret]' not a valid key=value pair (missing equal-sign) in Authorization header: 'Bearer [secret]'.",
        ErrorKind.WrongUrl, "no route")]
    [InlineData(
        401, "Bearer",
        "WWW-Authenticate: Bearer error=\"invalid_token\", error_description=\"The token expired at '01/05/2026 10:00:00'\"", "",
        ErrorKind.WrongAuthorization, "expired")]
    [InlineData(401, "Bearer", "WWW-Authenticate: Basic realm=\"Restricted\"", "", ErrorKind.WrongAuthorization, "base64")]
    [InlineData(401, "", "WWW-Authenticate: Bearer", "", ErrorKind.WrongAuthorization, "“Bearer”")]
    [InlineData(401, null, "WWW-Authenticate: Basic realm=\"Restricted\"", "", ErrorKind.WrongAuthorization, "user name and password")]
    [InlineData(401, null, "WWW-Authenticate: Negotiate, NTLM", "", ErrorKind.EndpointSetup, "anonymous")]
    [InlineData(405, null, "x-amzn-waf-action: captcha", "", ErrorKind.EndpointSetup, "bot check")]
    [InlineData(403, null, "cf-mitigated: challenge", "", ErrorKind.EndpointSetup, "bot check")]
    [InlineData(403, "Basic", "X-CSRF-Token: Required", "", ErrorKind.EndpointSetup, "CSRF")]
    [InlineData(401, "Bearer", "Server: Apache/2.4.62 (Debian)", "No token", ErrorKind.Other, "CGIPassAuth On")]
    [InlineData(403, "Bearer", "Server: Apache", "Authentication credentials were not provided.", ErrorKind.Other, "WSGIPassAuthorization On")]
    public void The_diagnosis_considers_the_auth_scheme_and_response_headers(
        int status, string? scheme, string header, string body, ErrorKind kind, string advice) =>
        AssertExplains(
            new EndpointResponse(
                status,
                body,
                false,
                name => header.StartsWith($"{name}: ", StringComparison.Ordinal) ? header[(name.Length + 2)..] : "",
                scheme),
            kind,
            advice);

    [Theory]
    [InlineData(401, "Bearer", "Server: nginx", "invalid signature")]
    [InlineData(401, "Basic", "Server: Apache", "This server could not verify that you are authorized to access the document requested.")]
    [InlineData(401, "Bearer", "WWW-Authenticate: Basic realm=\"a\", Bearer", "")]
    [InlineData(403, "Bearer", "Server: Apache", "You don't have permission to access this resource.")]
    [InlineData(404, null, "Set-Cookie: csrftoken=a", "Not Found")]
    [InlineData(500, null, "", "MIDDLEWARE ['django.middleware.csrf.CsrfViewMiddleware']")]
    [InlineData(422, null, "", "ext_uid is unknown")]
    public void An_ordinary_error_response_gets_no_advice(int status, string? scheme, string header, string body) =>
        Assert.Null(ResponseRules.Explain(new EndpointResponse(
            status,
            body,
            false,
            name => header.StartsWith($"{name}: ", StringComparison.Ordinal) ? header[(name.Length + 2)..] : "",
            scheme)));

    [Theory]
    [InlineData(true, "Sign in", "web page")]
    [InlineData(true, "Request Rejected: The requested URL was rejected. Please consult with your administrator. Your support ID is: 1", "firewall")]
    [InlineData(true, "Fatal error : Uncaught TypeError in hook.php", "application error")]
    [InlineData(false, "<?php require 'vendor/autoload.php';", "Enable PHP")]
    [InlineData(false, """{"success": false, "error": "no such learner"}""", "reports a failure")]
    [InlineData(false, """{"status":"error"}""", "reports a failure")]
    [InlineData(false, """{"status":"success"}""", null)]
    [InlineData(true, "n8n is starting up. Please wait", "/healthz/readiness")]
    [InlineData(false, """{"message":"Workflow was started"}""", "When Last Node Finishes")]
    [InlineData(false, """{"message":"Workflow was started"}""", "No Response Body")]
    [InlineData(true, "We will be back soon", "503")]
    [InlineData(false, "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 413 with ContextId tcid=0", "Teams")]
    [InlineData(false, "Delivery failed", "reports a failure")]
    [InlineData(false, "1", null)]
    [InlineData(false, "Accepted", null)]
    [InlineData(false, "", null)]
    public void A_suspicious_2xx_response_to_a_test_causes_a_warning(bool isPage, string body, string? warning)
    {
        var doubt = ResponseRules.WarningFor(new EndpointResponse(200, body, isPage, _ => "", null));
        Assert.Equal(warning is null, doubt is null);
        Assert.Contains(warning ?? "", doubt ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_chat_service_gets_the_guides_recipe_instead_of_an_expression_that_allows_markup()
    {
        var response = new EndpointResponse(400, "no_text", false, _ => "", null);

        AssertExplains(response, ErrorKind.EndpointSetup, "Post a chat message");
        Assert.DoesNotContain("user.name", ResponseRules.Explain(response)?.Advice, StringComparison.Ordinal);
    }

    private static void AssertExplains(EndpointResponse answer, ErrorKind kind, string advice)
    {
        var explained = ResponseRules.Explain(answer);
        Assert.Equal(kind, explained?.Kind);
        Assert.Contains(advice, explained?.Advice, StringComparison.Ordinal);
    }
}
