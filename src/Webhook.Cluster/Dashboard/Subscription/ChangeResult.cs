using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Mail;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The message shown to the user after an action.</summary>
/// <param name="Severity">The alert's severity.</param>
/// <param name="Text">The message text.</param>
/// <param name="ErrorKind">The kind of error that the message reports, if any.</param>
internal sealed record ChangeResult(Severity Severity, string Text, ErrorKind ErrorKind = ErrorKind.Other)
{
    /// <summary>Describes a reply from <see cref="SubscriptionPageService"/>.</summary>
    public static ChangeResult From(object reply) =>
        reply switch
        {
            CommandRejected { Field: { } field } rejected => new(
                Severity.Error, $"{LabelFor(field)}: {rejected.Detail}", rejected.ErrorKind),
            CommandRejected rejected => new(Severity.Error, rejected.Detail, rejected.ErrorKind),
            SubscriptionView { Warning: { } warning } view => new(Severity.Warning, $"Changed. {warning}", view.ErrorKind),
            SubscriptionView => new(Severity.Success, "Done."),
            VerificationEmailSent sent => new(
                Severity.Success,
                $"Verification email sent to {sent.To}. Open its link in this browser. If it does not arrive, check the address "
                    + "for typos."),
            ContactSaved saved => new(
                saved is { View.Warning: null, Verification: VerificationEmailSent } ? Severity.Success : Severity.Warning,
                string.Join(' ', new[] { "Settings saved.", From(saved.Verification).Text, saved.View.Warning }.OfType<string>()),
                saved.View.ErrorKind),
            Replayed { NotFound: { Count: > 0 } gone } replayed => new(
                Severity.Warning,
                $"{DisplayText.Format(replayed.Queued, "event")} queued again. {DisplayText.Format(gone.Count, "other")} could "
                    + "not be "
                    + "sent: payloads are deleted some days after the delivery."),
            Replayed { Detail: not null } replayed => new(
                Severity.Info,
                $"{DisplayText.Format(replayed.Queued, "event")} queued again so far. The rest follows in the background. If "
                    + "some "
                    + "are still missing later, repeat this."),
            Replayed replayed => new(Severity.Success, $"{DisplayText.Format(replayed.Queued, "event")} queued again."),
            TestSent { Result: { Outcome: Outcome.Delivered, Warning: { } warning } result } => new(
                Severity.Warning, $"The endpoint answered {result.Status}, but may have lost the test. {warning}"),
            TestSent { Result: { Outcome: Outcome.Delivered } result } => new(
                Severity.Success, $"The test was delivered: {result.Status} within {TimeText.Short(result.Duration)}."),
            TestSent { Result: var result } => new(
                Severity.Error, $"The test was not delivered: {result.Error ?? $"the endpoint answered {result.Status}."}",
                result.ErrorKind),
            _ => throw new ArgumentOutOfRangeException(nameof(reply), reply.GetType().Name, "No words for this answer."),
        };

    /// <summary>Maps an API field name to its form label.</summary>
    private static string LabelFor(string field) => field switch
    {
        "callback_url" => "Callback URL",
        "authorization" => "Authorization value",
        "oauth" => "OAuth",
        "oauth.token_url" => "Token URL",
        "oauth.client_id" => "Client id",
        "oauth.client_secret" => "Client secret",
        "oauth.scope" => "Scope",
        "headers" => "Further headers",
        "transformation" => "Transformation",
        "contact_email" => "Contact e-mail address",
        "max_in_flight" => "POSTs at once",
        _ => field,
    };
}
