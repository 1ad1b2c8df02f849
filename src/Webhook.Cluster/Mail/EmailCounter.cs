using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Counts the sweep's emails, and tells a broken mail server from one bad mailbox. A quota or a dropped connection can be either,
/// so such an error counts as a failure only if the previous email, to another mailbox, could not be sent either.
/// </summary>
internal sealed class EmailCounter(WebhookMeter meter)
{
    /// <summary>The recipient of the last email with such an error; null if an email has been sent since.</summary>
    private string? _suspect;

    public void CountSent()
    {
        _suspect = null;
        meter.CountEmail(EmailOutcome.Sent);
    }

    public void CountError(string recipient, Exception error)
    {
        switch (error)
        {
            case MailServerException { AffectsAllEmails: true }:
                meter.CountEmail(EmailOutcome.Failed);
                break;
            case MailRefusedException { Refusal: MailRefusal.Recipient }:
                meter.CountEmail(EmailOutcome.Refused);
                break;
            default:
                var isOnlyMailbox = _suspect is null || _suspect.Equals(recipient, StringComparison.OrdinalIgnoreCase);
                _suspect = recipient;
                meter.CountEmail(isOnlyMailbox ? EmailOutcome.Refused : EmailOutcome.Failed);
                break;
        }
    }
}
