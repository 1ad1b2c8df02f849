using System.Globalization;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Interprets an endpoint's response beyond its status code.</summary>
internal static class ResponseReader
{
    private const int MaxRedirectTargetLength = 256;

    /// <summary>How many characters of the body are diagnosed. Error messages appear near the start.</summary>
    private const int MaxDiagnosedLength = 4_096;

    /// <summary>
    /// Clock skew above this may make a receiver reject signatures. Receivers typically allow one to five minutes.
    /// </summary>
    private static readonly TimeSpan ToleratedSkew = TimeSpan.FromMinutes(1);

    /// <summary>A rate limiter rounds its headers to seconds, and so does <c>Date</c>.</summary>
    private const double ResetToleranceSeconds = 2;

    /// <summary>
    /// The delay that <c>Retry-After</c> requests, never negative and not capped. Null if the header is missing or invalid, or
    /// only reports a rate limiter's window.
    /// </summary>
    public static TimeSpan? RetryAfter(HttpResponseMessage response, DateTimeOffset now)
    {
        if (response.Headers.RetryAfter is not { } header)
        {
            return null;
        }

        // A date is relative to the endpoint's clock, which may be skewed.
        var sentAt = response.Headers.Date ?? now;
        var wait = header.Delta ?? header.Date!.Value - sentAt;
        // uvicorn and Apache set Date when the request arrives, so after a slow handler only our clock matches.
        if (ReportsOnlyWindow(response, sentAt, wait) || ReportsOnlyWindow(response, now, wait))
        {
            return null;
        }

        return wait < TimeSpan.Zero ? TimeSpan.Zero : wait;
    }

    /// <summary>
    /// Flask-Limiter and slowapi add the end of their window to every response, even far below the limit. Waiting for it would
    /// let one bad event hold up all others.
    /// </summary>
    private static bool ReportsOnlyWindow(HttpResponseMessage response, DateTimeOffset start, TimeSpan wait) =>
        (int)response.StatusCode is not (403 or 429 or 503)
        && response.NumberOf("X-RateLimit-Remaining") > 0
        && response.NumberOf("X-RateLimit-Reset") is { } reset
        && Math.Abs(reset - (start - DateTimeOffset.UnixEpoch + wait).TotalSeconds) <= ResetToleranceSeconds;

    private static double? NumberOf(this HttpResponseMessage response, string header) =>
        double.TryParse(response.HeaderOf(header), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    /// <summary>The name of the firewall that responded in place of the endpoint; null if none did.</summary>
    public static string? FindFirewall(HttpResponseMessage response) => FirewallChallenge.Find(response.HeaderOf);

    /// <summary>
    /// Diagnoses a non-2xx response. The message starts with the status, and is null if there is nothing to add to it.
    /// </summary>
    public static (ErrorKind Kind, string? Problem) Explain(
        HttpResponseMessage response, ResponseBody body, PostRequest request, DateTimeOffset now)
    {
        var summary = Summarize(response, body, request);
        var status = HttpStatusText.Describe(summary.Status);
        if (summary.Status / 100 == 3)
        {
            return summary.Header("Location") is { Length: > 0 } location
                ? ExplainRedirect(status, location, summary, request)
                : (ErrorKind.EndpointSetup,
                $"{status}. The redirect has no Location header. The endpoint must return 2xx directly.");
        }

        // Typical status codes for a failed signature check, including 500 for an unhandled verification error.
        if (summary.Status is 400 or 401 or 403 or 422 or 500
            && request.Settings.SigningSecret is not null
            && response.Headers.Date - now is { } skew
            && skew.Duration() > ToleratedSkew)
        {
            return (
                ErrorKind.Other,
                $"{status}. The clocks differ: the endpoint's is {Minutes(skew.Duration())} "
                + $"{(skew < TimeSpan.Zero ? "behind" : "ahead of")} ours, so it may treat signatures as expired. Either clock "
                + "may be wrong; check both.");
        }

        return ResponseRules.Explain(summary) is var (kind, advice) ? (kind, $"{status}. {advice}") : (ErrorKind.Other, null);
    }

    /// <summary>
    /// Rewords the error for a 401 or 403 to a newly fetched OAuth token. A diagnosis of another cause, such as a firewall, is
    /// kept.
    /// </summary>
    public static PostResult WithNewToken(PostResult result) =>
        result is { Error: not null, ErrorKind: not ErrorKind.WrongAuthorization }
            ? result
            : result with
            {
                Error = $"{HttpStatusText.Describe(result.Status ?? 0)}. A new OAuth token did not work either. Check that the "
                    + "token URL, client id, scope and audience are what the endpoint expects.",
                ErrorKind = ErrorKind.WrongAuthorization,
            };

    /// <summary>
    /// A warning if a test's 2xx response suggests that the endpoint did not process the event; otherwise null.
    /// </summary>
    public static string? WarningFor(HttpResponseMessage response, ResponseBody body, PostRequest request) =>
        ResponseRules.WarningFor(Summarize(response, body, request));

    private static EndpointResponse Summarize(HttpResponseMessage response, ResponseBody body, PostRequest request)
    {
        var value = request.Settings.Authorization?.Value.TrimStart();
        var scheme = value?.Split(' ') switch
        {
            null => null,
            [var first, _, ..] => first,
            _ => "",
        };
        return new EndpointResponse(
            (int)response.StatusCode, Truncation.Truncate(body.Text, MaxDiagnosedLength), body.IsPage, response.HeaderOf, scheme);
    }

    private static string HeaderOf(this HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values) ? string.Join(", ", values) : "";

    private static (ErrorKind Kind, string Problem) ExplainRedirect(
        string status, string location, EndpointResponse summary, PostRequest request)
    {
        var to = Uri.TryCreate(request.CallbackUrl, location, out var absolute) ? absolute : null;
        var (kind, advice) = to is null
            ? (ErrorKind.EndpointSetup, ". The endpoint must return 2xx directly.")
            : RedirectRules.Explain(
                new EndpointRedirect(summary.Status, request.CallbackUrl, to, summary.Header("Set-Cookie").Length > 0));
        // Redact before truncating, or the start of a truncated secret would remain.
        var target = Truncation.Shorten(
            ResponseBody.ToOneLine(SecretRedactor.For(request).Redact(to?.AbsoluteUri ?? location)), MaxRedirectTargetLength);
        return (kind, $"{status}. The endpoint redirects to {target}. Redirects are not followed{advice}");
    }

    private static string Minutes(TimeSpan time) =>
        time.TotalMinutes < 120 ? $"{time.TotalMinutes:0} min" : $"{time.TotalHours:0} h";
}
