using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Operations;

/// <summary>Removes a former customer's subscription, portal links and contact. Every step can be repeated.</summary>
internal sealed class RemovalOperation(OperationRunner runner, SubscriptionClient client, LinkIssuer links, ContactTable contacts)
{
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(20);

    private static readonly CommandRejected Unfinished = new(
        CommandError.Unavailable, null, "The database is unavailable, so the removal is incomplete. Repeat it shortly.");

    private static readonly CommandRejected StillDeleting = new(
        CommandError.Unavailable, null,
        "The subscription's events are still being deleted, so the removal is incomplete. Repeat it shortly.");

    /// <summary>Cannot be cancelled, because the audit entry needs the reply's list of discarded events.</summary>
    public Task<Result<SubscriptionView>> RunAsync(Caller caller, OperationTarget target)
    {
        string? discarded = null;
        return runner.RunAsync(caller, Operation.Remove with { ListDiscarded = () => discarded }, target, RemoveAsync);

        async Task<Result<SubscriptionView>> RemoveAsync()
        {
            var removed = await client.AskAsync(new RemoveSubscription(target.Id), CancellationToken.None);
            if (removed.IsRejected)
            {
                return removed.Rejection;
            }

            discarded = removed.Value.Discarded;
            var deleted = await client.AskAsync(new RemoveSubscription(target.Id), CancellationToken.None, DeletionTimeout);
            if (deleted.Rejection is { Reason: not CommandError.Unavailable } reactivated)
            {
                return reactivated;
            }

            try
            {
                await contacts.ClearAsync(target.Id, CancellationToken.None);
            }
            catch (Exception e) when (Database.IsFault(e))
            {
                return Unfinished;
            }

            var revoked = await links.RevokeAsync(target.Id, byApplication: false, CancellationToken.None);
            if (deleted.IsRejected)
            {
                return StillDeleting;
            }

            // A failover that loses a part of the deletion also loses this commit, so the node notices and deletes again.
            var isConfirmed = !revoked.IsRejected && await client.ConfirmStateAsync(target.Id, CancellationToken.None) is null;
            return isConfirmed ? removed.Value.View : Unfinished;
        }
    }
}
