using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Mail;

/// <summary>
/// Resets the outage notifications when the contact address changes, so that a corrected address is also notified.
/// </summary>
internal sealed class ContactChangeHandler(MailOptions options, ContactTable contacts, CustomerOutageTable outages)
{
    /// <summary>Call after a settings change that may have replaced the contact address.</summary>
    public async Task HandleAsync(SubscriptionView view, CancellationToken cancellationToken)
    {
        try
        {
            if (options.IsOn && await contacts.ResetIfChangedAsync(view, cancellationToken))
            {
                await outages.SaveAsync(view.Id, null, cancellationToken);
            }
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            // The settings are already saved. The new contact will get the next reminder instead.
        }
    }
}
