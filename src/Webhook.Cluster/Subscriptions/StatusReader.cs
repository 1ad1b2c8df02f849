using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions;

/// <summary>Completes views and list rows with their unresolved rejections and stopped replays, and then their status.</summary>
public sealed class StatusReader(
    UnresolvedRejections rejections, IStoppedReplays replays, DeliveryPolicy policy, TimeProvider clock)
{
    /// <summary>A subscription's status stays available while the database hangs.</summary>
    private static readonly TimeSpan ViewTimeout = TimeSpan.FromSeconds(4);

    public async Task<SubscriptionView> AddToAsync(SubscriptionView view, CancellationToken cancellationToken)
    {
        if (view.Phase != Phase.Cancelled)
        {
            view = await AddStoredFactsAsync(view, cancellationToken);
        }

        return StatusRules.AddTo(view, policy, clock.GetUtcNow());
    }

    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    public async Task<List<SubscriptionListRow>> AddToAsync(
        IReadOnlyList<SubscriptionListRow> rows, CancellationToken cancellationToken)
    {
        var stopped = rows.Count == 0 ? [] : await replays.ReadAsync([.. rows.Select(row => row.Id)], cancellationToken);
        return (await rejections.AddToAsync(rows, cancellationToken)).ConvertAll(row => StatusRules.AddTo(
            row with { ReplayStoppedAt = stopped.TryGetValue((row.Id, row.Generation), out var at) ? at : null }, policy,
            clock.GetUtcNow()));
    }

    private async Task<SubscriptionView> AddStoredFactsAsync(SubscriptionView view, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ViewTimeout);
        try
        {
            view = await rejections.AddToAsync(view, timeout.Token).WaitAsync(timeout.Token);
            var stopped = await replays.ReadAsync([view.Id], timeout.Token).WaitAsync(timeout.Token);
            return view with { ReplayStoppedAt = stopped.TryGetValue((view.Id, view.Generation), out var at) ? at : null };
        }
        catch (Exception e) when (
            !cancellationToken.IsCancellationRequested && (e is OperationCanceledException || Database.IsFault(e)))
        {
            return view with { RejectionsUnchecked = true };
        }
    }
}
