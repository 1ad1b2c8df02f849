using Webhook.Cluster.Dashboard.Layout;
using Webhook.Domain;
using Webhook.Domain.Commands;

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

    /// <summary>Describes a subscription's status, given its latest <paramref name="attempts"/> (newest first).</summary>
    public static DeliveryStatus From(SubscriptionView view, IEnumerable<AttemptRecord> attempts, DateTimeOffset now)
    {
        // Find the most recent failure among events that have not been delivered since.
        var attempt = attempts.DistinctBy(a => a.EventId).FirstOrDefault(a => a.Outcome != Outcome.Delivered);
        var (problem, remedy) = Diagnose(view, attempt);
        var kind = attempt?.ErrorKind ?? view.Retry?.ErrorKind ?? ErrorKind.Other;
        var failing = view.FailingSince < now - LongFailing ? "bad" : "warn";
        return view switch
        {
            { Phase: Phase.Cancelled } => new(
                "quiet", "This subscription is cancelled", "Nothing is accepted or sent any more.",
                "What it holds is kept for a while, and goes on if it is created again.", Remedy.None),
            { Phase: Phase.Paused } => new(
                "quiet", "Delivery is paused", "The platform paused delivery. Events are still accepted and queued.",
                "Nothing is sent until the platform's support team resumes delivery.", Remedy.Resume),
            { Phase: Phase.Suspended } => new(
                "bad", "Delivery has stopped", problem,
                $"{(view.Retry is { Of: > 0 } retry ? $"All {1 + retry.Of} attempts failed" : "The attempt failed")}, so nothing "
                    + "is sent now. Delivery starts again with a new event, with changed settings, or when you try now.",
                remedy, kind),
            { Phase: Phase.Waiting, Retry.Number: 0 } => new(
                failing, "Trying again soon", problem, "The endpoint may only be busy, so no retry is used up.",
                Remedy.None, kind),
            { Phase: Phase.Waiting } => new(
                failing, "Delivery fails", problem, "If the last retry fails too, delivery stops until there is a new event.",
                remedy, kind),
            { Phase: Phase.Delivering, FailingSince: not null } => new(
                failing, "Trying again", problem, "An attempt is under way.", Remedy.None, kind),
            { Phase: Phase.Delivering } => new(
                "good", "Events are being delivered", "They are sent oldest first.", null, Remedy.None),
            { Undelivered: > 0 } => new(
                failing, $"The endpoint refused {DisplayText.Format(view.Undelivered, "event")}", problem,
                "Then they are sent again. Others are tried meanwhile.", remedy, kind),
            { Parked: > 0 } => new(
                "warn",
                $"{DisplayText.Format(view.Parked, "event")} could not be delivered",
                attempt?.Outcome == Outcome.TransformationFailed
                    ? problem
                    : $"The endpoint refused {(view.Parked == 1 ? "it" : "them")} again and again, and took others. "
                        + problem,
                $"{(view.Parked == 1 ? "It is" : "They are")} kept, and sent again only when you "
                    + $"replay {(view.Parked == 1 ? "it" : "them")}.",
                Remedy.Replay, kind),
            { Delivered: 0 } => new(
                "info", "Ready for the first event", "Send a test to see whether the endpoint takes it.",
                "The first event is sent as soon as there is one.", Remedy.SendTest),
            _ => new("good", "Everything is delivered", "The next event is sent as soon as there is one.", null, Remedy.None),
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
                        "It does not accept the signature or the Authorization value. Compare the signing secret and that value "
                            + "with what it expects.",
                    (true, false) => "It does not accept the Authorization value. Compare that with the one it expects.",
                    (false, true) =>
                        "It does not accept the signature, or expects an Authorization value too. Compare the signing secret "
                            + "with the one that it uses.",
                    _ => "It expects a signature or an Authorization value, and neither is set.",
                },
                Remedy.ChangeAuthorization),
            403 => (
                "It does not let this request in. Check its firewall, its protection of web forms (CSRF), and the Authorization "
                    + "value.",
                Remedy.ChangeAuthorization),
            404 or 410 => ("Nothing takes events at this URL. Check it letter by letter.", Remedy.ChangeUrl),
            // Minimal servers return 501 for POST requests.
            405 or 501 => ("This URL does not take POST requests. Check it letter by letter.", Remedy.ChangeUrl),
            415 => ("It does not take JSON at this URL. Have it accept the Content-Type “application/json”.", Remedy.RetryNow),
            >= 300 and < 400 => ("", Remedy.ChangeUrl),
            429 => ("It asks for fewer requests.", Remedy.RetryNow),
            >= 400 and < 500 and not 408 => ("It does not accept what was sent.", Remedy.RetryNow),
            525 or 526 => (
                "The network in front of it cannot make a secure connection to its server. Renew the certificate there.",
                Remedy.RetryNow),
            // Codes from 520 up are specific to Cloudflare.
            408 or 502 or 503 or 504 or >= 520 => (
                "The program behind it is down or busy. Start it, then try again.", Remedy.RetryNow),
            >= 500 => ("That is an error in the endpoint's own program. Look into its log, then try again.", Remedy.RetryNow),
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
                ? $"It says: “{body}”"
                : "";
        return (string.Join(' ', new[] { problem, advice, excerpt }.Where(part => part.Length > 0)), remedy);
    }
}
