using MimeKit;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Mail;

/// <summary>Sends verification emails to contact addresses, and lets operators mark an address as verified.</summary>
internal sealed partial class ContactVerification(
    ContactTable contacts, CustomerOutageTable outages, LinkIssuer links, MailWriter writer, MailOptions options,
    Func<MailServer> connect, TimeProvider clock, ILogger<ContactVerification> log)
{
    /// <summary>The timeout is short, because a user is waiting for the result.</summary>
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Resets outage notifications if the address has changed, so that a corrected address is also notified.</summary>
    public async Task ResetIfChangedAsync(SubscriptionView view, CancellationToken cancellationToken)
    {
        if (options.IsOn && await contacts.ResetIfChangedAsync(view, cancellationToken))
        {
            await outages.SaveAsync(view.Id, null, cancellationToken);
        }
    }

    /// <summary>
    /// Whether a verification email is needed: emails are enabled, and the contact address is set but unverified.
    /// </summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<bool> IsNeededAsync(SubscriptionView view) =>
        options.IsOn && view.ContactEmail is not null && await contacts.GetStatusAsync(view, default) != ContactStatus.Confirmed;

    /// <summary>Sends the email immediately, so that the user learns if the mail server rejects the address.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<Result<VerificationEmailSent>> SendEmailAsync(SubscriptionView view)
    {
        if (!await IsNeededAsync(view))
        {
            return Conflict("There is no contact address to verify.");
        }

        if (MailRules.ParseAddress(view.ContactEmail!) is not { } address)
        {
            return Conflict($"{view.ContactEmail} has unsupported characters, such as a curly apostrophe. Correct the address.");
        }

        if (await contacts.GetStatusAsync(view, default) == ContactStatus.Declined)
        {
            return Conflict($"The owner of {view.ContactEmail} has opted out of these emails. Use a different address.");
        }

        var (contact, now) = (CustomerLinks.HashContact(view)!, clock.GetUtcNow());
        var before = await contacts.ReadLimitAsync(view.Id, default);
        if (!before.Allows(contact, now))
        {
            var allowedAt = before.AllowedAt(contact);
            return Conflict($"Verification emails are rate-limited. You can request another {TimeText.Format(allowedAt, now)}.");
        }

        var issued = await links.IssueToContactAsync(view, MailWriter.LinkLifetime);
        if (issued.IsRejected)
        {
            return issued.Rejection;
        }

        var after = before.Add(contact, now);
        if (!await contacts.TryUpdateLimitAsync(view.Id, before, after, default))
        {
            return Conflict("Another verification email was just requested. Check your inbox.");
        }

        using var mail = writer.WriteVerification(view, address, issued.Value, now);
        var failure = await TrySendAsync(mail);
        if (failure is null)
        {
            return new VerificationEmailSent(view.ContactEmail!);
        }

        // Only the log gets the server's response, which may name internal hosts and settings.
        LogSendFailed(view.Id, failure.Message);
        if (failure is MailServerException { WasConnected: false })
        {
            // The connection failed, so no email can have been sent.
            await contacts.TryUpdateLimitAsync(view.Id, after, before, default);
        }

        return failure switch
        {
            MailRefusedException { IsPermanent: true, IsAboutRecipient: true } =>
                Conflict($"The mail server rejected {view.ContactEmail}. Check the address for typos."),
            MailRefusedException { IsPermanent: true, MayBeAboutRecipient: true } => Conflict(
                $"The mail server rejected the email to {view.ContactEmail}. Check the address for typos. If it is correct, "
                    + "try again later."),
            _ => new CommandRejected(
                CommandError.Unavailable, null, "The verification email could not be sent. Try again in a few minutes."),
        };
    }

    /// <summary>Marks the contact address as verified without asking its owner.</summary>
    /// <param name="view">The subscription's current state.</param>
    /// <param name="email">The address that the operator checked; the customer may have changed the contact since.</param>
    /// <param name="force">Whether to override the owner's opt-out.</param>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<Result<SubscriptionView>> MarkVerifiedAsync(SubscriptionView view, string email, bool force)
    {
        if (view.Phase == Phase.Cancelled)
        {
            return new CommandRejected(CommandError.Conflict, "id", "The subscription is cancelled. Reactivate it first.");
        }

        if (view.ContactEmail is null)
        {
            return Conflict("The subscription has no contact address. Set one first.");
        }

        if (!view.ContactEmail.Equals(InvisibleCharacters.Trim(email), StringComparison.OrdinalIgnoreCase))
        {
            return Conflict($"The address does not match the subscription's contact address, {view.ContactEmail}.");
        }

        if ((!force && await contacts.GetStatusAsync(view, default) == ContactStatus.Declined)
            || !await contacts.SaveStatusAsync(view.Id, CustomerLinks.HashContact(view)!, isVerified: true, force, default))
        {
            return Conflict(
                $"The owner of {view.ContactEmail} reported that this webhook is not theirs. Correct the address, or use the "
                    + "force option if the report was a mistake.");
        }

        return view;
    }

    private static CommandRejected Conflict(string detail) => new(CommandError.Conflict, null, detail);

    private async Task<Exception?> TrySendAsync(MimeMessage mail)
    {
        await using var server = connect();
        using var timeout = new CancellationTokenSource(SendTimeout);
        try
        {
            await server.SendAsync(mail, timeout.Token);
            return null;
        }
        catch (Exception e) when (timeout.IsCancellationRequested)
        {
            return new TimeoutException($"The mail server did not respond within {TimeText.Format(SendTimeout)}.", e);
        }
        catch (Exception e) when (e is MailRefusedException or MailServerException)
        {
            return e;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to send the verification email for subscription {Id}; not retrying: {Fault}")]
    private partial void LogSendFailed(string id, string fault);
}

/// <summary>The mail server accepted a verification email.</summary>
internal sealed record VerificationEmailSent(string To);
