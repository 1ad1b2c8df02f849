using Webhook.Cluster.Clustering;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Operations;

/// <summary>Removes a former customer's subscription, portal links and contact. Every step can be repeated.</summary>
internal sealed class RemovalOperation(
    OperationRunner runner, SubscriptionClient client, LinkIssuer links, ContactTable contacts, MemberVersions versions)
{
    private static readonly Version FirstVersion = new(0, 21, 0);

    private static readonly CommandRejected Unfinished = new(
        CommandError.Unavailable, null, "The database is unavailable, so the removal is incomplete. Repeat it shortly.");

    /// <summary>Cannot be cancelled, because the audit entry needs the reply's list of discarded events.</summary>
    public Task<Result<SubscriptionView>> RunAsync(Caller caller, OperationTarget target)
    {
        string? discarded = null;
        return runner.RunAsync(caller, Operation.Remove with { ListDiscarded = () => discarded }, target, RemoveAsync);

        async Task<Result<SubscriptionView>> RemoveAsync()
        {
            if (versions.FindOlderThan(FirstVersion) is not null)
            {
                return new CommandRejected(
                    CommandError.Conflict, null, "An older node cannot remove subscriptions. Retry after the upgrade.");
            }

            var removed = await client.AskAsync(new RemoveSubscription(target.Id), CancellationToken.None);
            if (removed.IsRejected)
            {
                return removed.Rejection;
            }

            discarded = removed.Value.Discarded;
            try
            {
                await contacts.ClearAsync(target.Id, CancellationToken.None);
            }
            catch (Exception e) when (Database.IsFault(e))
            {
                return Unfinished;
            }

            var revoked = await links.RevokeAsync(target.Id, CancellationToken.None);
            return revoked.IsRejected ? Unfinished : removed.Value.View;
        }
    }
}
