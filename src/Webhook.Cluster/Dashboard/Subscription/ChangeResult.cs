using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The message shown to the user after an action.</summary>
public sealed record ChangeResult(Severity Severity, string Text, ErrorKind ErrorKind = ErrorKind.Other)
{
    /// <summary>A new instance each time, so that a second failure is announced too.</summary>
    internal static ChangeResult ReadFailed => new(Severity.Error, "Could not load the subscription's current state. Try again.");

    /// <summary>The rejection that the message describes, if any.</summary>
    internal CommandRejected? Rejection { get; private init; }

    /// <summary>The error to show at a form's input; null unless the error is about one of <paramref name="fields"/>.</summary>
    internal string? DetailFor(params string[] fields) => fields.Contains(Rejection?.Field) ? Rejection!.Detail : null;

    /// <summary>Describes a result. Pass the <c>From</c> overload for its reply type, which the compiler then requires.</summary>
    internal static ChangeResult From<T>(Result<T> result, Func<T, ChangeResult> describe)
        where T : class => result.IsRejected ? From(result.Rejection) : describe(result.Value);

    internal static ChangeResult From(CommandRejected rejected)
    {
        if (TestedTypes.IsNoExample(rejected))
        {
            return new(Severity.Info, rejected.Detail);
        }

        rejected = ExpressionErrors.Reword(rejected);
        // Only an invalid value needs its field, even if no form has a label for it.
        var label = LabelFor(rejected.Field) ?? (rejected.Reason == CommandError.Invalid ? rejected.Field : null);
        var text = label is null ? rejected.Detail : $"{label}: {rejected.Detail}";
        return new(Severity.Error, text, rejected.ErrorKind) { Rejection = rejected };
    }

    /// <summary>Describes why the facts for a dialog could not be read.</summary>
    internal static ChangeResult FromFailedRead(CommandRejected rejected) =>
        rejected.Reason == CommandError.Unavailable ? ReadFailed : From(rejected);

    internal static ChangeResult FromRetry(SubscriptionView resumed) => resumed switch
    {
        { Undelivered: 0 } => new(Severity.Warning, "No queued events are left to retry."),
        { Unchanged: true } => new(Severity.Info, "Nothing changed: delivery is already running."),
        _ => From(resumed, "Retry started."),
    };

    /// <summary>Describes a pause, a resume or a cancellation. <paramref name="done"/> is the verb, as in "paused".</summary>
    internal static ChangeResult FromAction(SubscriptionView view, string done) => view switch
    {
        // Only a resume has a warning, which says that the other pause still holds.
        { Warning: { } warning } => new(Severity.Warning, $"{(view.Unchanged ? "Nothing changed" : "Pause ended")}. {warning}"),
        { Unchanged: true } => new(Severity.Warning, $"Nothing changed: the subscription was already {done}."),
        _ => new(Severity.Success, $"Subscription {done}."),
    };

    /// <summary>Describes a change that returns the subscription. <paramref name="done"/> says what has happened.</summary>
    internal static ChangeResult From(SubscriptionView view, string done) =>
        view.Warning is { } warning
            ? new(Severity.Warning, $"{done} {warning}", view.ErrorKind)
            : new(Severity.Success, done);

    internal static ChangeResult From(VerificationEmailSent sent) => new(
        Severity.Success,
        $"Verification email sent to {sent.To}. Open its link in this browser. If it does not arrive, check the address for "
            + "typos.");

    internal static ChangeResult From(SettingsSaved saved) =>
        saved.Verification is { } email
            ? new(
                saved.View.Warning is null && !email.IsRejected ? Severity.Success : Severity.Warning,
                $"Settings saved. {From(email, From).Text} {saved.View.Warning}".TrimEnd(), saved.View.ErrorKind)
            : From(saved.View, "Changes saved.");

    internal static ChangeResult From(Replayed replayed)
    {
        if (replayed.HasMore)
        {
            // A count would be out of date within a second. RangeReplays shows the final count.
            return new(Severity.Info, "Replay started in the background. Its status and final count appear with the events.");
        }

        var missing = DescribeNotFound(replayed.NotFound) ?? ReplayProgress.DescribeExpired(replayed);
        string?[] sentences =
        [
            $"{DisplayText.Format(replayed.Queued, "event")} queued for replay.", ReplayProgress.DescribeAlreadyQueued(replayed),
            missing, ReplayProgress.DescribeFiltered(replayed), ReplayProgress.DescribeUnselected(replayed),
        ];
        return new(missing is null ? Severity.Success : Severity.Warning, string.Join(' ', sentences.OfType<string>()));
    }

    /// <summary>Describes a discard. <paramref name="confirmed"/> is the number of events that its question named.</summary>
    internal static ChangeResult From(EventsDropped dropped, int confirmed, string state = "parked")
    {
        var done = $"{DisplayText.Format(dropped.Dropped, "event")} discarded.";
        var gone = confirmed - dropped.Dropped;
        return gone > 0
            ? new(Severity.Warning, $"{done} {DisplayText.Format(gone, "event was", "events were")} no longer {state}.")
            : new(Severity.Success, done);
    }

    internal static ChangeResult From(RejectionsResolved done)
    {
        var remaining = done.Remaining > 0 ? $" {DisplayText.Format(done.Remaining)} still unresolved." : "";
        if (done.Resolved == 0)
        {
            return new(Severity.Warning, $"Nothing changed: already resolved, or rejected again in the meantime.{remaining}");
        }

        return new(Severity.Success, $"{DisplayText.Format(done.Resolved, "rejection")} marked as resolved.{remaining}");
    }

    internal static ChangeResult From(TestSent sent) => sent.Result switch
    {
        { Outcome: Outcome.Delivered, Warning: { } warning } result => new(
            Severity.Warning, $"{StatusOf(result)}, but the endpoint may have discarded the test event. {warning}"),
        { Outcome: Outcome.Delivered } result => new(
            Severity.Success, $"Test delivered: {StatusOf(result)} in {TimeText.Short(result.Duration)}."),
        // A token server's response is not in the transcript.
        { Status: null, Excerpt.Length: > 0 } result => new(
            Severity.Error, ResponseText.Append($"Test failed: {result.Error}", result.Excerpt), result.ErrorKind),
        var result => new(Severity.Error, $"Test failed: {result.Error ?? $"{StatusOf(result)}."}", result.ErrorKind),
    };

    private static string? DescribeNotFound(IReadOnlyList<string> ids) =>
        ids.Count == 0
            ? null
            : $"{DisplayText.Format(ids.Count, "event")} could not be replayed: {string.Join(", ", ids)}. Payloads are deleted "
                + "when an event is discarded, or a few days after delivery.";

    private static string StatusOf(PostResult result) =>
        result.Status is { } status ? HttpStatusText.Describe(status) : "No response";

    /// <summary>Maps an API field name to its form label.</summary>
    private static string? LabelFor(string? field) => field switch
    {
        null => null,
        "callback_url" => "Callback URL",
        "authorization" => "Authorization header",
        "oauth" => "OAuth",
        "oauth.token_url" => "Token URL",
        "oauth.client_id" => "Client ID",
        "oauth.client_secret" => "Client secret",
        "oauth.scope" => "Scope",
        "oauth.audience" => "Audience",
        "client_certificate" or "client_key" => "Client certificate",
        "trusted_ca" => "Trusted CA",
        "headers" => "Custom headers",
        "transformation" => "Transformation",
        "filter" => "Filter",
        "expressions" => "Filters and transformations",
        "event_types" => "Event types",
        "contact_email" => "Contact email",
        "customer" => "Customer ID",
        "name" => "Name",
        "max_in_flight" => "Max concurrent requests",
        _ => ExpressionErrors.LabelFor(field),
    };
}
