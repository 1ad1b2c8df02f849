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
    ChangeFilter,
    ChangeTransformation,
    ChangeEventTypes,
    ChangeCertificate,
    ChangeTrustedCa,
    ViewQueue,
    ViewRejections,
    ViewReplay,
}

/// <summary>An entry on the status card: one of the subscription's problems with its advice, or its state otherwise.</summary>
/// <param name="Tone">The severity, as the suffix of a <c>tone-</c> CSS class.</param>
/// <param name="Headline">What is happening.</param>
/// <param name="Explanation">The cause, and advice on fixing it.</param>
/// <param name="Next">What happens next without user action; null if there is nothing to add.</param>
/// <param name="Remedy">The recommended action.</param>
/// <param name="ErrorKind">The kind of error that <paramref name="Explanation"/> describes.</param>
public sealed record DeliveryStatus(
    string Tone, string Headline, string Explanation, string? Next, Remedy Remedy, ErrorKind ErrorKind = ErrorKind.Other)
{
    private const string TestsAreNotStored = "You can send a test at any time. Only real events change this status.";

    private const string PlatformIsBusy = "The platform is busy, and will deliver this queue when its turn comes.";

    private static readonly DeliveryStatus Unchecked = new(
        "info", "The status is incomplete", "Could not check for rejected events and stopped replays. Retrying …", null,
        Remedy.None);

    /// <summary>The problem that this entry describes, if any.</summary>
    public ProblemKind? Kind { get; init; }

    /// <summary>The recommended action, and any that must follow it.</summary>
    public IReadOnlyList<Remedy> Remedies =>
        Remedy is Remedy.ChangeTransformation or Remedy.ChangeEventTypes ? [Remedy, Remedy.Replay] : [Remedy];

    /// <summary>
    /// Describes a view that has its problems, given its latest <paramref name="attempts"/> (newest first). There is always a
    /// first entry, which leads the card. Without <paramref name="isStaff"/>, the texts address the customer.
    /// </summary>
    public static IReadOnlyList<DeliveryStatus> From(
        SubscriptionView view, IEnumerable<AttemptRecord> attempts, DeliveryPolicy policy, DateTimeOffset now,
        bool isStaff = false)
    {
        var next = EventReasons.Next(EventFilter.Undelivered, view, policy);
        if (view.Phase == Phase.Cancelled)
        {
            next = DescribeKept(view, now) ?? next;
            return [new("quiet", "This subscription is cancelled", "New events are rejected.", next, Remedy.None)];
        }

        // Find the most recent failure among events that have not been delivered since.
        var failure = attempts.DistinctBy(a => a.EventId).FirstOrDefault(a => a.Outcome != Outcome.Delivered);
        var entries = view.Problems!.Select(problem => Describe(problem, view, failure, policy, now)).ToList();
        if (view.Phase == Phase.Paused || !policy.IsDeliveryEnabled)
        {
            // A pause comes first, because it explains the queue.
            var intake = view.Full ? "" : "New events are queued until the queue is full.";
            DeliveryStatus stopped = view.Phase == Phase.Paused
                ? NamePause(new("quiet", "Delivery is paused", intake, next, Remedy.Resume), view, isStaff)
                : new("quiet", "Delivery is off", intake, next, Remedy.None);
            entries = [stopped, .. entries.Select(WithoutDelivery)];
        }
        else if (StatusRules.IsWaitingForPlatform(view, attempts, policy, now))
        {
            var isEndpointDown = StatusRules.IsEndpointDown(StatusFacts.From(view, attempts), policy, now);
            entries = entries.ConvertAll(entry => WhilePlatformIsBusy(entry, failure, isEndpointDown));
        }
        else if (entries is [{ Kind: ProblemKind.Suspended or ProblemKind.Failing } outage, ..])
        {
            entries = [outage, .. entries.Skip(1).Select(WithoutDelivery)];
        }

        if (view.RejectionsUnchecked)
        {
            entries.Add(Unchecked);
        }

        return entries.Count > 0 ? entries : [Healthy(view)];
    }

    /// <summary>Says when a cancelled subscription's events expire; null if that is unknown.</summary>
    internal static string? DescribeKept(SubscriptionView view, DateTimeOffset now) => view.KeptUntil switch
    {
        null => null,
        { } until when until <= now =>
            $"Any queued and parked events expired on {TimeText.Utc(until)}. A reactivation does not deliver them.",
        { } until =>
            $"Queued and parked events are kept until {TimeText.Utc(until)}. They expire unless the subscription is reactivated "
                + "by then.",
    };

    /// <summary>Says whose pause it is. Without a customer, a pause can only be an operator's.</summary>
    private static DeliveryStatus NamePause(DeliveryStatus entry, SubscriptionView view, bool isStaff)
    {
        if (view.Customer is null)
        {
            return entry;
        }

        var (platform, customer) = isStaff ? ("an operator", "the customer") : ("the platform", "your organization");
        return view.PausedBy switch
        {
            [PauseOwner.Operator] => entry with { Headline = $"{entry.Headline} by {platform}" },
            [PauseOwner.Customer] => entry with
            {
                Headline = $"{entry.Headline} by {customer}",
                Next = isStaff ? entry.Next : "Nothing is sent until you resume.",
                Remedy = Remedy.None,
            },
            _ => entry with
            {
                Headline = $"{entry.Headline} by {customer} and by {platform}",
                Next = isStaff ? entry.Next : "Nothing is sent until you resume, and the platform ends its own pause.",
            },
        };
    }

    /// <summary>Removes promises and advice that hold only while events are being delivered.</summary>
    private static DeliveryStatus WithoutDelivery(DeliveryStatus entry) => entry.Kind switch
    {
        ProblemKind.Suspended or ProblemKind.Failing =>
            entry with { Next = null, Remedy = entry.Remedy is Remedy.RetryNow or Remedy.SendTest ? Remedy.None : entry.Remedy },
        ProblemKind.Deferred => entry with { Remedy = Remedy.ViewQueue },
        ProblemKind.Behind => entry with { Explanation = "The queue cannot drain until deliveries continue.", Next = null },
        _ => entry,
    };

    /// <summary>Keeps advice about an outage only if the endpoint was down before the platform made it wait.</summary>
    private static DeliveryStatus WhilePlatformIsBusy(DeliveryStatus entry, AttemptRecord? failure, bool isEndpointDown) =>
        entry.Kind switch
        {
            ProblemKind.Failing when isEndpointDown => WithoutDelivery(entry) with { Next = PlatformIsBusy },
            ProblemKind.Failing => entry with
            {
                Explanation = PlatformIsBusy,
                Next = failure is null ? null : $"Last attempt: {failure.Summary}",
                Remedy = Remedy.ViewQueue,
                ErrorKind = ErrorKind.Other,
            },
            ProblemKind.Behind => entry with { Explanation = PlatformIsBusy, Next = null },
            _ => WithoutDelivery(entry),
        };

    private static DeliveryStatus Healthy(SubscriptionView view)
    {
        var filtered = StatusFacts.From(view).Filter is { LeftOut: > 0 } facts ? $"{facts.DescribeLeftOut()} so far." : "";
        return view switch
        {
            { Delivered: > 0, FailingSince: not null } => new(
                "info", "Nothing has been delivered since the last failure", TestsAreNotStored, null, Remedy.SendTest),
            { Delivered: > 0 } => new("good", "Deliveries are working", filtered, null, Remedy.None),
            { Undelivered: > 0 } => new("info", "Delivering the first events", "", null, Remedy.None),
            { Filtered: > 0 } => new("info", "No events have been delivered yet", filtered, null, Remedy.None),
            _ => new("info", "Ready for the first event", TestsAreNotStored, null, Remedy.SendTest),
        };
    }

    private static DeliveryStatus Describe(
        SubscriptionProblem problem, SubscriptionView view, AttemptRecord? failure, DeliveryPolicy policy, DateTimeOffset now)
    {
        var entry = new DeliveryStatus(StatusText.ToneOf(problem), problem.Message.TrimEnd('.'), "", null, Remedy.None)
        {
            Kind = problem.Kind,
        };
        return problem.Kind switch
        {
            ProblemKind.Suspended => Diagnose(entry, view, failure) with
            {
                Next = (view is { Retry.Of: > 0, NextDueAt: null } ? "All retries failed. " : "")
                    + EventReasons.Next(EventFilter.Undelivered, view, policy),
            },
            ProblemKind.Failing =>
                DescribeFailing(Diagnose(entry, view, failure), view, EventReasons.Next(EventFilter.Undelivered, view, policy)),
            ProblemKind.QueueFull => entry with
            {
                Explanation = problem.IsSevere
                    ? "New events are being rejected and may never be delivered."
                    : "Senders are asked to retry new events.",
                Remedy = view.Undelivered > 0 ? Remedy.ViewQueue : Remedy.Replay,
            },
            ProblemKind.Rejected => entry with
            {
                Explanation = $"Rejected events are not queued or delivered. Latest reason: {view.Rejected!.Detail}",
                Next = AdviceFor(view.Rejected),
                Remedy = Remedy.ViewRejections,
            },
            ProblemKind.Parked => Diagnose(entry, view, view.ParkedReason) with
            {
                Next = EventReasons.Next(EventFilter.Parked, view, policy),
                Remedy = RemedyForParked(view),
            },
            ProblemKind.ReplayStopped => entry with
            {
                Explanation = $"Delivered events expire after {TimeText.Format(policy.Retention)}, so continue the replay soon.",
                Next = "This warning ends when the replay is continued or dismissed.",
                Remedy = Remedy.ViewReplay,
            },
            ProblemKind.Deferred => Diagnose(entry, view, view.DeferredReason) with
            {
                Next = EventReasons.Next(EventFilter.Deferred, view, policy),
            },
            ProblemKind.Behind => entry with
            {
                Explanation = "The endpoint is working, but has not caught up with the queue.",
                Next = "To catch up sooner, respond to each request before processing it"
                    + (view.MaxInFlight == 1 ? ", or ask the platform to send several requests at a time." : "."),
                Remedy = Remedy.ViewQueue,
            },
            ProblemKind.FilterPassesNothing => entry with
            {
                Explanation = "If that is not what you intended, correct the filter, and then replay the filtered events.",
                Next = RetentionRules.DescribeReplayPeriod(FilterResults.NothingPassedIn(view), policy.Retention, now),
                Remedy = Remedy.ChangeFilter,
            },
            ProblemKind.FilterFails => entry with
            {
                Explanation = "An event is queued if the filter fails, so you may receive events that you do not want.",
                Next = "The filter's preview shows the error.",
                Remedy = Remedy.ChangeFilter,
            },
            _ => entry with
            {
                Explanation = "Deliveries that need an expired certificate fail. Replace it, or remove it if it is unused.",
                Remedy = view.ClientCertificate?.ExpiresAt == StatusFacts.From(view).Certificates.First
                    ? Remedy.ChangeCertificate
                    : Remedy.ChangeTrustedCa,
            },
        };
    }

    private static Remedy RemedyForParked(SubscriptionView view)
    {
        var selection = view.Selection;
        if (view.ParkedReason is not { Outcome: Outcome.TransformationFailed } attempt || !selection.HasTransformation)
        {
            return Remedy.Replay;
        }

        if (attempt.ErrorKind != ErrorKind.UnselectedType)
        {
            return Remedy.ChangeTransformation;
        }

        return selection.Types.Contains(attempt.Type ?? EventType.Lesson) ? Remedy.Replay : Remedy.ChangeEventTypes;
    }

    private static DeliveryStatus DescribeFailing(DeliveryStatus entry, SubscriptionView view, string? next) => view switch
    {
        { Undelivered: 0 } => entry with
        {
            Next = "No events are queued. This warning ends with the next delivery.",
            Remedy = entry.Remedy == Remedy.RetryNow ? Remedy.SendTest : entry.Remedy,
        },
        { Phase: Phase.Waiting, Retry.Number: 0 } when entry.Remedy == Remedy.RetryNow => entry with
        {
            Next = "The endpoint may just be busy, so this does not count as a retry.",
            Remedy = Remedy.None,
        },
        _ => entry with { Next = next },
    };

    private static string AdviceFor(RejectionSummary rejected)
    {
        const string byOperator = "until an operator marks them as resolved.";
        var resend = rejected.Reason == RejectReason.NoSubscription
            ? "The platform's outbox keeps these events for 30 days."
            : $"The platform must resend the events {rejected.DescribePeriod()}.";
        return rejected switch
        {
            { HasMore: true } =>
                $"{resend} Some rejections were not counted and may lie outside this period, so the warning stays {byOperator}",
            { Untracked: > 0 } =>
                $"{resend} The cluster cannot tell when {DisplayText.Format(rejected.Untracked, "untracked event")} "
                    + $"{(rejected.Untracked == 1 ? "is" : "are")} resent, so the rejections stay {byOperator}",
            { Reason: RejectReason.Conflict } =>
                $"{resend} A regraded result or a different event needs a new id, so conflicts stay {byOperator}",
            // The summary has only the latest reason.
            { Count: > 1 } =>
                $"{resend} This warning ends once they are accepted, but any conflicts among them stay {byOperator}",
            _ => $"{resend} This warning ends once the event is accepted.",
        };
    }

    /// <summary>Troubleshooting advice for a failed attempt. Empty if the error message already contains advice.</summary>
    /// <param name="status">The HTTP status code; null if there was no response.</param>
    /// <param name="kind">The kind of error.</param>
    /// <param name="view">The subscription, whose configured credentials determine the advice for a 401.</param>
    /// <param name="type">The event's type, if known.</param>
    public static (string Advice, Remedy Remedy) AdviceFor(
        int? status, ErrorKind kind, SubscriptionView view, string? type = null) =>
        kind switch
        {
            // Only some types have failed. The others may not have been tried since the URL or a credential changed.
            _ when view.Delivered > 0 && UndeliveredTypes.MayConcernType(status, kind)
                && view.UndeliveredTypes?.ListAll().Contains(type) == true => (
                $"Check how the endpoint {(status == 403 ? "and its firewall handle" : "handles")} events of type {type}. "
                    + $"To compare, test this type and another.{AdviceIfEveryTypeFails(status)}",
                Remedy.SendTest),
            ErrorKind.UnknownHost or ErrorKind.NoNameServer => ("Check the URL.", Remedy.ChangeUrl),
            ErrorKind.UndecryptableSecret or ErrorKind.WrongAuthorization => ("", Remedy.ChangeAuthorization),
            ErrorKind.PlainHttp or ErrorKind.ReservedAddress or ErrorKind.WrongUrl => ("", Remedy.ChangeUrl),
            ErrorKind.EndpointSetup => ("", Remedy.RetryNow),
            _ => AdviceFor(status, view),
        };

    private static string AdviceIfEveryTypeFails(int? status) => status switch
    {
        403 => " If both fail, check the credentials.",
        404 or 405 or 410 => " If both fail, check the URL for typos.",
        _ => "",
    };

    private static (string Advice, Remedy Remedy) AdviceFor(int? status, SubscriptionView view) =>
        status switch
        {
            401 or 407 => (AdviceForUnauthorized(view), Remedy.ChangeAuthorization),
            403 => (
                $"Check the endpoint's firewall, its CSRF protection and {CredentialsOf(view) ?? "whether it needs a key"}.",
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
            // Codes from 520 up are specific to Cloudflare. A serverless gateway also returns 502 when the function throws.
            408 or 502 or 503 or 504 or >= 520 => (
                "The application is down, overloaded or failing. Check that it is running, read its logs, then retry.",
                Remedy.RetryNow),
            >= 500 => ("Check the endpoint's logs for the error, then retry.", Remedy.RetryNow),
            _ => ("", Remedy.RetryNow),
        };

    private static string AdviceForUnauthorized(SubscriptionView view) => (CredentialsOf(view), view.SecretSet) switch
    {
        (null, false) => "The endpoint requires authentication. Set an Authorization header or a signing secret.",
        (null, true) =>
            "Check that the endpoint uses the same signing secret, and whether it also requires an Authorization header.",
        (var credentials, false) => $"Check that the endpoint accepts {credentials}.",
        (var credentials, true) => $"Check that the endpoint accepts {credentials}, and uses the same signing secret.",
    };

    /// <summary>Names what the requests may authenticate with, apart from a signature; null if there is nothing.</summary>
    private static string? CredentialsOf(SubscriptionView view) => view switch
    {
        { OAuth: not null, HeadersSet: null } => "the OAuth client's tokens",
        { OAuth: not null } => "the OAuth client's tokens and the custom headers",
        { AuthorizationSet: true, HeadersSet: null } => "the Authorization header",
        { AuthorizationSet: true } => "the Authorization header and the custom headers",
        { HeadersSet: [var name] } => $"the {name} header",
        { HeadersSet: not null } => "the custom headers",
        _ => null,
    };

    /// <summary>Adds why <paramref name="attempt"/> failed, and the recommended action.</summary>
    private static DeliveryStatus Diagnose(DeliveryStatus entry, SubscriptionView view, AttemptRecord? attempt)
    {
        if (attempt is not { Problem: { } problem })
        {
            var retry = entry.Kind is ProblemKind.Suspended or ProblemKind.Failing ? view.Retry : null;
            return entry with
            {
                Explanation = retry?.LastError ?? "",
                Remedy = Remedy.RetryNow,
                ErrorKind = retry?.ErrorKind ?? ErrorKind.Other,
            };
        }

        if (attempt is { Outcome: Outcome.TransformationFailed, EventId.Length: > 0 })
        {
            // The stored error's advice speaks of "this event".
            problem = $"Event {attempt.EventId} was not sent. {problem}";
        }

        var (advice, remedy) = CertificateAdvice(view, attempt, problem)
            ?? AdviceFor(attempt.Status, attempt.ErrorKind, view, attempt.Type);
        var excerpt = attempt.Excerpt?.Trim() is { Length: > 0 } body && body[0] != '<' ? body : null;
        return entry with
        {
            Explanation = ResponseText.Append($"{problem} {advice}".TrimEnd(), excerpt),
            Remedy = remedy,
            ErrorKind = attempt.ErrorKind,
        };
    }

    /// <summary>Goes by the error's words, because stored attempts share their kinds with other errors.</summary>
    private static (string Advice, Remedy Remedy)? CertificateAdvice(SubscriptionView view, AttemptRecord attempt, string error)
    {
        var mentionsCertificate = Mentions(ErrorPhrase.ClientCertificate);
        var expired = CertificateExpiries.From(view.ClientCertificate, view.TrustedCa).Until(attempt.StartedAt);
        // Gateways often refuse an expired certificate without saying why.
        var isUnexplained = attempt is { Status: 400 or 401 or 403, ErrorKind: ErrorKind.Other }
            && (view.LastDeliveredAt is null || view.LastDeliveredAt < expired.Client);
        if (expired.Client is not null && (mentionsCertificate || isUnexplained))
        {
            return (Mentions(ErrorPhrase.HasExpired) ? "" : "The client certificate has expired.", Remedy.ChangeCertificate);
        }

        if (expired.TrustedCa is not null && Mentions(ErrorPhrase.TlsCertificate))
        {
            return ("A trusted CA has expired.", Remedy.ChangeTrustedCa);
        }

        if (Mentions(ErrorPhrase.ConnectionClosed))
        {
            // With TLS 1.3, some servers demand a certificate this way. An endpoint that used to work has more likely crashed.
            return view is { ClientCertificate: null, Delivered: 0 }
                && view.CallbackUrl.StartsWith("https:", StringComparison.OrdinalIgnoreCase)
                ? (mentionsCertificate ? "" : "The endpoint may require a client certificate.", Remedy.ChangeCertificate)
                : null;
        }

        if (mentionsCertificate && (view.ClientCertificate is null || Mentions(ErrorPhrase.ReplaceIt)))
        {
            return ("", Remedy.ChangeCertificate);
        }

        return Mentions(ErrorPhrase.TrustedCa) && view.TrustedCa is null ? ("", Remedy.ChangeTrustedCa) : null;

        bool Mentions(string words) => error.Contains(words, StringComparison.Ordinal);
    }
}
