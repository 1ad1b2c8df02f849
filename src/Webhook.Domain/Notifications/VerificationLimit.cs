namespace Webhook.Domain.Notifications;

/// <summary>Rate limit on a subscription's verification emails, which can be sent to any address.</summary>
/// <param name="SentTo">Identifies the recipient of the last email; empty if none was sent.</param>
/// <param name="SentAt">When the last email was sent, UTC.</param>
/// <param name="Count">The number of emails sent. Resets after a day without an email.</param>
public sealed record VerificationLimit(string SentTo, DateTimeOffset SentAt, int Count)
{
    /// <summary>The maximum number of emails, counted across addresses so that changing the address does not bypass it.</summary>
    public const int MaxEmails = 5;

    /// <summary>The state before the first email.</summary>
    public static readonly VerificationLimit Unused = new("", DateTimeOffset.MinValue, 0);

    /// <summary>The minimum time between two consecutive emails to the same address.</summary>
    public static readonly TimeSpan ResendDelay = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ResetDelay = TimeSpan.FromDays(1);

    /// <summary>
    /// The earliest time for the next email to <paramref name="contact"/>. The resend delay does not apply to a different
    /// address, so a typo can be corrected immediately.
    /// </summary>
    public DateTimeOffset AllowedAt(string contact) =>
        Count >= MaxEmails ? SentAt + ResetDelay
        : contact == SentTo ? SentAt + ResendDelay
        : DateTimeOffset.MinValue;

    /// <summary>Whether an email to <paramref name="contact"/> may be sent.</summary>
    public bool Allows(string contact, DateTimeOffset now) =>
        StoredTime.IsDue(AllowedAt(contact), Count >= MaxEmails ? ResetDelay : ResendDelay, now);

    /// <summary>Counts an email to <paramref name="contact"/>.</summary>
    public VerificationLimit Add(string contact, DateTimeOffset now) =>
        new(contact, now, now - SentAt >= ResetDelay ? 1 : Count + 1);
}
