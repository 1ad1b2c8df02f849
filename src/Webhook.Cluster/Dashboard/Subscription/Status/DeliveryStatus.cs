using Webhook.Cluster.Dashboard.Layout;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The action that the status card recommends.</summary>
public enum Remedy
{
    None,
    RetryNow,
    Resume,
    Replay,
    ChangeUrl,
    ChangeAuthorization,
    SendTest,
}

/// <summary>A figure that the status text already contains, and that the card therefore leaves out of its list.</summary>
public enum StatedFact
{
    None,
    Queued,
    OldestQueued,
    Parked,
}

/// <summary>A subscription's delivery status, as shown on the status card.</summary>
/// <param name="Tone">The severity, as the suffix of a <c>tone-</c> CSS class.</param>
/// <param name="Headline">What is happening.</param>
/// <param name="Explanation">The cause, and advice on fixing it.</param>
/// <param name="Next">What happens next without user action; null if there is nothing to add.</param>
/// <param name="Remedy">The recommended action.</param>
/// <param name="ErrorKind">The kind of error that <paramref name="Explanation"/> describes.</param>
public sealed record DeliveryStatus(
    string Tone, string Headline, string Explanation, string? Next, Remedy Remedy, ErrorKind ErrorKind = ErrorKind.Other)
{
    /// <summary>Outages longer than this are shown in red, even if a retry is due soon.</summary>
    private static readonly TimeSpan LongFailing = TimeSpan.FromHours(1);

    /// <summary>Why events are deferred, parked or rejected, where <see cref="Explanation"/> is about something else.</summary>
    public IReadOnlyList<string> Reasons { get; init; } = [];

    public StatedFact Stated { get; init; }

    /// <summary>Describes a subscription's status, given its latest <paramref name="attempts"/> (newest first).</summary>
    public static DeliveryStatus From(
        SubscriptionView view, IEnumerable<AttemptRecord> attempts, DateTimeOffset now, bool isDeliveryEnabled = true)
    {
        // Find the most recent failure among events that have not been delivered since.
        var failure = attempts.DistinctBy(a => a.EventId).FirstOrDefault(a => a.Outcome != Outcome.Delivered);
        var isFailing =
            view is { Phase: Phase.Suspended or Phase.Waiting } or { Phase: Phase.Delivering, FailingSince: not null };
        var explained = isFailing ? failure
            : view is { Phase: Phase.Paused } or { Behind: true } ? null
            : view.DeferredReason ?? view.ParkedReason ?? failure;
        var status = Describe(view, explained, now, isDeliveryEnabled);
        if (view.Phase == Phase.Cancelled)
        {
            return status;
        }

        status = status with { Reasons = [.. Reason("refused", view.DeferredReason), .. Reason("parked", view.ParkedReason)] };
        return WithRejections(WithFullQueue(status, view), view);

        string[] Reason(string state, AttemptRecord? attempt) =>
            attempt is null || attempt == explained ? [] : [$"Latest {state} event: {Diagnose(view, attempt).Sentence}"];
    }

    /// <summary>While the queue is draining, as in a backfill, senders retry and nothing is lost.</summary>
    private static DeliveryStatus WithFullQueue(DeliveryStatus status, SubscriptionView view)
    {
        var isDraining = view is { Phase: Phase.Delivering, FailingSince: null, Rejected: null };
        var effect = isDraining
            ? "Senders are asked to retry new events."
            : "New events are being rejected and may never be delivered.";
        return !view.Full ? status : status with
        {
            Tone = isDraining ? "warn" : "bad",
            Headline = "The queue is full",
            Explanation = $"{effect} {status.Headline}. {status.Explanation}",
        };
    }

    /// <summary>Rejections replace good news. A delivery problem keeps the headline, because the customer can fix it.</summary>
    private static DeliveryStatus WithRejections(DeliveryStatus status, SubscriptionView view) =>
        (view, status.Tone) switch
        {
            ({ Rejected: { } rejected }, "good" or "info") => status with
            {
                Tone = rejected.Count == 0 ? "warn" : "bad",
                Headline = rejected.Describe(),
                Explanation = $"Rejected events are not queued or delivered. Latest reason: {rejected.Detail}",
                Next = AdviceFor(rejected),
                Remedy = Remedy.None,
            },
            ({ Rejected: { } rejected }, _) => status with
            {
                Reasons = [.. status.Reasons, $"{rejected.Describe()}. Latest reason: {rejected.Detail} {AdviceFor(rejected)}"],
            },
            ({ RejectionsUnchecked: true }, "good" or "info") => status with
            {
                Tone = "info",
                Headline = view.Phase == Phase.Idle ? "No events are queued" : status.Headline,
                Reasons = [.. status.Reasons, "Could not check for rejected events. Retrying …"],
            },
            _ => status,
        };

    private static string AdviceFor(RejectionSummary rejected)
    {
        const string byOperator = "until an operator marks them as resolved.";
        var resend = $"The platform must resend the events {rejected.DescribePeriod()}.";
        return rejected switch
        {
            { HasMore: true } =>
                $"{resend} Some rejections were not counted and may lie outside this period, so the warning stays {byOperator}",
            { Untracked: > 0 } =>
                $"{resend} The cluster cannot tell when {DisplayText.Format(rejected.Untracked, "untracked event")} "
                    + $"{(rejected.Untracked == 1 ? "is" : "are")} resent, so the rejections stay {byOperator}",
            { Reason: RejectReason.Conflict } =>
                $"{resend} A different event needs a new id, so conflicts stay {byOperator}",
            _ => $"{resend} This warning ends once they are accepted.",
        };
    }

    private static DeliveryStatus Describe(
        SubscriptionView view, AttemptRecord? attempt, DateTimeOffset now, bool isDeliveryEnabled)
    {
        var (problem, remedy) = Diagnose(view, attempt);
        var kind = attempt?.ErrorKind ?? view.Retry?.ErrorKind ?? ErrorKind.Other;
        var failing = view.FailingSince < now - LongFailing ? "bad" : "warn";
        return view switch
        {
            { Phase: Phase.Cancelled } => new(
                "quiet", "This subscription is cancelled", "Events are no longer accepted or delivered.",
                "Queued and parked events are kept for a limited time and will be delivered if the subscription is reactivated.",
                Remedy.None),
            { Phase: Phase.Paused } => new(
                "quiet", "Delivery is paused", "New events are queued until the queue is full.",
                "Nothing is sent until an operator of the platform resumes delivery.", Remedy.Resume),
            _ when !isDeliveryEnabled => new(
                "quiet", "Delivery is off", problem.Length > 0 ? $"Latest error: {problem}" : "New events are queued.",
                "Nothing is sent or retried until the platform turns delivery on.", Remedy.None, kind),
            { Phase: Phase.Suspended } => new(
                "bad", "Delivery is suspended", problem,
                $"{(view.Retry is { Of: > 0 } retry ? $"All {1 + retry.Of} attempts failed" : "The attempt failed")}. Delivery "
                    + "resumes when a new event arrives, the URL or credentials change, or you choose Retry now.",
                remedy, kind),
            { Phase: Phase.Waiting, Retry.Number: 0 } => new(
                failing, "Retrying shortly", problem, "The endpoint may just be busy, so this does not count as a retry.",
                Remedy.None, kind),
            { Phase: Phase.Waiting } => new(
                failing, "Delivery is failing", problem,
                "If the last retry fails, delivery is suspended until a new event arrives.",
                remedy, kind),
            { Phase: Phase.Delivering, FailingSince: not null } => new(
                failing, "Retrying", problem, null, Remedy.None, kind),
            { Behind: true, OldestQueuedAt: { } oldest } => new(
                "warn", $"Delivery is {TimeText.Format(now - oldest)} behind",
                "The endpoint is working, but has not caught up with the queue.",
                "To catch up sooner, respond to each request before processing it"
                    + (view.MaxInFlight == 1 ? ", or ask the platform to send several requests at a time." : "."),
                Remedy.None)
            {
                Stated = StatedFact.OldestQueued,
            },
            { Deferred: > 0 } or { Phase: Phase.Idle, Undelivered: > 0 } => new(
                failing,
                $"The endpoint refused {DisplayText.Format(view.Deferred > 0 ? view.Deferred : view.Undelivered, "event")}",
                problem,
                "Refused events are retried. Other events are not held up.", remedy, kind)
            {
                Stated = view.Deferred == 0 || view.Deferred == view.Undelivered ? StatedFact.Queued : StatedFact.None,
            },
            { Parked: > 0 } => new(
                "warn",
                $"{DisplayText.Format(view.Parked, "event")} could not be delivered",
                attempt?.Outcome == Outcome.TransformationFailed
                    ? problem
                    : $"The endpoint repeatedly refused {(view.Parked == 1 ? "this event" : "these events")} while accepting "
                        + $"others. {problem}",
                "Parked events are kept, but not retried until you replay them.",
                Remedy.Replay, kind)
            {
                Stated = StatedFact.Parked,
            },
            { Phase: Phase.Delivering } => new(
                "good", "Delivering events", "Events are delivered oldest first.", null, Remedy.None),
            { Delivered: 0, Filtered: > 0, Filter: not null } => new(
                "info", "All events were filtered", "The filter has left out every event so far. Check that it is correct.",
                "Filtered events can be replayed for a few days.", Remedy.None),
            { Delivered: > 0, Filter: not null } => new(
                "good", "All matching events delivered", "A filter is set, so only the events that pass it are delivered.", null,
                Remedy.None),
            { Delivered: 0 } => new(
                "info", "Ready for the first event", "Send a test to check your endpoint.",
                "Events are delivered as soon as they arrive.", Remedy.SendTest),
            _ => new("good", "All events delivered", "New events are delivered as soon as they arrive.", null, Remedy.None),
        };
    }

    /// <summary>Troubleshooting advice for a failed attempt. Empty if the error message already contains advice.</summary>
    /// <param name="status">The HTTP status code; null if there was no response.</param>
    /// <param name="kind">The kind of error.</param>
    /// <param name="view">The subscription, whose configured credentials determine the advice for a 401.</param>
    public static (string Advice, Remedy Remedy) AdviceFor(int? status, ErrorKind kind, SubscriptionView view) =>
        kind switch
        {
            ErrorKind.UnknownHost or ErrorKind.NoNameServer => ("Check the URL.", Remedy.ChangeUrl),
            ErrorKind.UndecryptableSecret or ErrorKind.WrongAuthorization => ("", Remedy.ChangeAuthorization),
            ErrorKind.PlainHttp or ErrorKind.ReservedAddress or ErrorKind.WrongUrl => ("", Remedy.ChangeUrl),
            ErrorKind.EndpointSetup => ("", Remedy.RetryNow),
            _ => AdviceFor(status, view),
        };

    private static (string Advice, Remedy Remedy) AdviceFor(int? status, SubscriptionView view) =>
        status switch
        {
            401 or 407 => (
                (view.AuthorizationSet, view.SecretSet) switch
                {
                    (true, true) =>
                        "Check that the signing secret and the Authorization header match what the endpoint expects.",
                    (true, false) => "Check that the Authorization header matches what the endpoint expects.",
                    (false, true) =>
                        "Check that the endpoint uses the same signing secret, and whether it also requires an Authorization "
                            + "header.",
                    _ => "The endpoint requires authentication. Set an Authorization header or a signing secret.",
                },
                Remedy.ChangeAuthorization),
            403 => (
                "Check the endpoint's firewall, its CSRF protection and the Authorization header.",
                Remedy.ChangeAuthorization),
            404 or 410 => ("Check the URL for typos.", Remedy.ChangeUrl),
            // Minimal servers return 501 for POST requests.
            405 or 501 => ("This URL does not accept POST requests. Check it for typos.", Remedy.ChangeUrl),
            415 => ("Configure the endpoint to accept the content type “application/json”.", Remedy.RetryNow),
            >= 300 and < 400 => ("", Remedy.ChangeUrl),
            429 => ("The endpoint is rate limiting requests.", Remedy.RetryNow),
            >= 400 and < 500 and not 408 => ("The endpoint did not accept the request.", Remedy.RetryNow),
            525 or 526 => (
                "The CDN cannot establish a TLS connection to the origin server. Renew the origin's certificate.",
                Remedy.RetryNow),
            // Codes from 520 up are specific to Cloudflare.
            408 or 502 or 503 or 504 or >= 520 => (
                "The application is down or overloaded. Check that it is running, then retry.", Remedy.RetryNow),
            >= 500 => ("Check the endpoint's logs for the error, then retry.", Remedy.RetryNow),
            _ => ("", Remedy.RetryNow),
        };

    /// <summary>Explains why <paramref name="attempt"/> failed, and recommends an action.</summary>
    private static (string Sentence, Remedy Remedy) Diagnose(SubscriptionView view, AttemptRecord? attempt)
    {
        if (attempt is not { Problem: { } problem })
        {
            return (view.Retry?.LastError ?? "", Remedy.RetryNow);
        }

        var (advice, remedy) = AdviceFor(attempt.Status, attempt.ErrorKind, view);
        var excerpt =
            attempt.Excerpt?.Trim() is { Length: > 0 } body && body[0] != '<'
                ? $"Response: “{body}”"
                : "";
        return (string.Join(' ', new[] { problem, advice, excerpt }.Where(part => part.Length > 0)), remedy);
    }
}
