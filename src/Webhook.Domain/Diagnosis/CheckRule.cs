using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>One expectation of an endpoint check, and the rules that evaluate a response against it.</summary>
/// <param name="Name">The name in the API, which must not change.</param>
/// <param name="Description">What the endpoint is expected to do.</param>
/// <param name="Fix">The advice if the check fails.</param>
internal sealed record CheckRule(string Name, string Description, string Fix)
{
    public const string BanWarning =
        "The forged requests can trigger a ban in a firewall or in fail2ban, which would also block real events.";

    private const string BodyFirewallAdvice =
        "A firewall that inspects the body, such as ModSecurity, AWS WAF or Cloudflare, may have blocked this event. Check its "
        + "log, and exempt this URL from the rule. If the request did reach your code:";

    private const string CharsetAdvice =
        "A large event with non-Latin text is sent with “Content-Type: application/json; charset=utf-8”. Accept that charset "
        + "parameter, instead of comparing the whole header with “application/json”.";

    public static readonly CheckRule MinimalEvent = new(
        "minimal_event", "Accepts an event with only the required fields",
        "Many real events have no score, start time or custom fields, and the email address can be empty. Treat these fields as "
            + "optional.");

    public static readonly CheckRule LargeEvent = new(
        "large_event", "Accepts a large event with non-Latin text and fractional values",
        "Allow bodies of up to 64 KiB, verify the signature over the raw body, read and store text as UTF-8, and accept decimal "
            + "scores such as 87.5 and timestamps with fractional seconds.");

    public static readonly CheckRule EscapedText = new(
        "escaped_text", "Accepts an event with accented letters",
        "Letters such as é are sent as JSON escapes. Verify the signature over the raw body, not over JSON that was parsed and "
            + "serialized again.");

    public static readonly CheckRule DuplicateEvent = new(
        "duplicate_event", "Accepts the same webhook-id twice",
        "Delivery is at-least-once, so an event can arrive twice. Return 2xx for a webhook-id that you already have, without "
            + "processing the event again.");

    public static readonly CheckRule SeveralSignatures = new(
        "several_signatures", "Accepts a request with several signatures",
        "During a secret rotation, webhook-signature has several signatures, so the next rotation would stop deliveries. Split "
            + "the header at spaces, and accept the request if any signature matches.");

    public static readonly CheckRule MissingAuthorization = new(
        "missing_authorization", "Refuses a request without the Authorization header",
        "The endpoint accepted a request without an Authorization header. Return 401 if the header is missing or wrong.");

    public static readonly CheckRule WrongAuthorization = new(
        "wrong_authorization", "Refuses a wrong Authorization value",
        "The endpoint accepted a made-up Authorization value. Compare the whole value or validate the token, and return 401 if "
            + "it is wrong.");

    public static readonly CheckRule WrongSignature = new(
        "wrong_signature", "Refuses a wrong signature",
        "The endpoint accepted a request that was signed with a different secret. Verify webhook-signature, and return 401 if no "
            + "signature matches.");

    public static readonly CheckRule MissingSignature = new(
        "missing_signature", "Refuses a request without a signature",
        "The endpoint accepted a request without a signature. Return 401 if webhook-signature is missing.");

    public static readonly CheckRule OldTimestamp = new(
        "old_timestamp", "Refuses a timestamp that is an hour old",
        "The endpoint accepted an hour-old request, so a captured request could be replayed. Return 401 if webhook-timestamp is "
            + "more than five minutes old.");

    public static readonly CheckRule MissingClientCertificate = new(
        "missing_client_certificate", "Refuses a request without the client certificate",
        "The endpoint accepted a request without a client certificate. Configure the server to require one for this URL.");

    /// <summary>Listed only if it is inconclusive. A failure is reported as <see cref="OpenEndpointWarning"/>.</summary>
    public static readonly CheckRule MissingCredentials = new(
        "missing_credentials", "Refuses a request without any valid credential or custom header", "");

    /// <summary>The type besides lessons that the rule is about, if any.</summary>
    public string? Type { get; private init; }

    public static CheckRule ForType(TestedType type)
    {
        var fix = "Check the event's type before you read its other fields, and return 2xx for every selected type."
            + (type.IsMadeUp ? " The platform has no example of this type, so the test had made-up data." : "");
        return new CheckRule("event_type", $"Accepts an event of type {type.Name}", fix) { Type = type.Name };
    }

    /// <summary>The warning for an endpoint that accepted a request without any valid credential.</summary>
    public static string OpenEndpointWarning(bool hasCredentials) =>
        "Anyone who knows this URL can submit a result: the endpoint accepted a request without any valid credential. "
        + (hasCredentials
            ? "Authenticate every request before processing it."
            : "Create a signing secret or set an Authorization header, and verify it in your endpoint.");

    /// <summary>Evaluates the response to a valid request.</summary>
    /// <param name="trial">The request's outcome.</param>
    /// <param name="acceptsOthers">Whether the endpoint accepted another request. If not, this event is not the cause.</param>
    public CheckResult MustAccept(Trial trial, bool acceptsOthers) => trial is not { Doubt: null, Result: { } result }
        ? Inconclusive(trial.Result, trial.Doubt)
        : result switch
        {
            { Outcome: Outcome.Delivered } => Result(true, result, result.Warning),
            { Outcome: Outcome.TransformationFailed } => Result(false, result, result.Error),
            { Status: 403 or 406 } when acceptsOthers && (this == LargeEvent || this == EscapedText) =>
                Result(false, result, $"{ProblemOf(result)} {BodyFirewallAdvice} {Fix}"),
            { Status: 415 } when acceptsOthers && this == LargeEvent =>
                Result(false, result, $"{ProblemOf(result)} {CharsetAdvice}"),
            _ when acceptsOthers => Result(false, result, $"{ProblemOf(result)} {Fix}"),
            { Status: null } => Result(false, result, result.Error),
            _ => Result(false, result, $"{ProblemOf(result)} No test event was accepted. Send a test to see the full response."),
        };

    /// <summary>
    /// Evaluates the response to a forged request. Closing the connection counts as refusing the request, but a timeout, a
    /// gateway's error or a request that never arrived does not.
    /// </summary>
    public CheckResult MustRefuse(Trial trial) => trial is not { Doubt: null, Result: { } result }
        ? Inconclusive(trial.Result, trial.Doubt)
        : result switch
        {
            { Outcome: Outcome.Delivered } => Result(false, result, Fix),
            { Status: null } and ({ TimedOut: true } or { Reached: false }) => Inconclusive(result, ProblemOf(result)),
            { Status: 408 or >= 502 } => Inconclusive(result, ProblemOf(result)),
            // A server's status for a missing certificate is rarely configurable.
            { Outcome: Outcome.Refused } when this != MissingClientCertificate => Result(
                true, result,
                $"Prefer 401 to {result.Status}, so that a misconfigured secret delays events instead of parking them."),
            _ => Result(true, result, null),
        };

    private CheckResult Inconclusive(PostResult? result, string? reason) =>
        new(Name, Description, Passed: false, Inconclusive: true, result?.Status, $"Not checked. {reason}") { Type = Type };

    private CheckResult Result(bool passed, PostResult result, string? advice) =>
        new(Name, Description, passed, Inconclusive: false, result.Status, advice) { Type = Type };

    private static string ProblemOf(PostResult result) =>
        result.Error ?? (result.Status is { } status ? $"{HttpStatusText.Describe(status)}." : "No response.");
}
