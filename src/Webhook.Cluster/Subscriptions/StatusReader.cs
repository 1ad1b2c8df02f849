using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Completes views and list rows with their unresolved rejections, and then with their status.</summary>
public sealed class StatusReader(UnresolvedRejections rejections, DeliveryPolicy policy, TimeProvider clock)
{
    public async Task<SubscriptionView> AddToAsync(SubscriptionView view, CancellationToken cancellationToken) =>
        StatusRules.AddTo(await rejections.AddToAsync(view, cancellationToken), policy, clock.GetUtcNow());

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<List<SubscriptionListRow>> AddToAsync(
        IReadOnlyList<SubscriptionListRow> rows, CancellationToken cancellationToken) =>
        (await rejections.AddToAsync(rows, cancellationToken))
            .ConvertAll(row => StatusRules.AddTo(row, policy, clock.GetUtcNow()));
}
