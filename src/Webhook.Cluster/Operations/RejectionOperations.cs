using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Operations;

/// <summary>
/// Marks rejections as resolved. Passing the time <c>until</c> keeps the warning for rejections that the operator has not seen.
/// </summary>
internal sealed class RejectionOperations(
    OperationRunner runner, RejectionTable table, SubscriptionDirectory directory, SubscriptionListSearch search)
{
    /// <summary>Subscriptions for one bulk request.</summary>
    private const int PageSize = 50;

    /// <summary>Event ids that an audit entry names.</summary>
    private const int MaxAuditedIds = 5;

    /// <summary>Resolves the rejections of the given events, or all if null.</summary>
    public Task<Result<RejectionsResolved>> ResolveAsync(
        Caller caller, OperationTarget target, IReadOnlyList<string>? eventIds, DateTimeOffset? until,
        CancellationToken cancellation = default) =>
        runner.RunAsync<RejectionsResolved>(
            caller, Operation.ResolveRejections, target,
            async () => await directory.ExistsAsync(target.Id, cancellation)
                ? await table.ResolveAsync(target.Id, eventIds, until, cancellation)
                : new CommandRejected(CommandError.NotFound, "id", SubscriptionRules.NoSubscription),
            done => Operation.ResolveRejections with
            {
                Detail = $"events: {done.Resolved}{Name(eventIds?.Except(done.NotFound).ToList())}"
                    + (until is { } time ? $", until {TimeText.Utc(time)}" : ""),
                ChangedNothing = done.Resolved == 0,
            });

    /// <summary>Resolves all rejections of a page of subscriptions. Each subscription gets its own audit entry.</summary>
    public async Task<Result<AllRejectionsResolved>> ResolveAllAsync(
        Caller caller, string? after, DateTimeOffset? until, CancellationToken cancellation)
    {
        var page = await search.PageAsync(new(Rejected: true), after, before: null, PageSize, cancellation);
        var total = new AllRejectionsResolved(page.Count, 0, 0, page.Count == PageSize ? page[^1].Id : null);
        foreach (var row in page)
        {
            var result = await ResolveAsync(caller, row.Id, eventIds: null, until, cancellation);
            if (result.Value is { } done)
            {
                total = total with { Resolved = total.Resolved + done.Resolved, Remaining = total.Remaining + done.Remaining };
            }
            else if (result.Rejection is { Reason: not CommandError.NotFound } error)
            {
                return error;
            }
        }

        return total;
    }

    private static string Name(List<string>? ids) =>
        ids is { Count: > 0 and <= MaxAuditedIds } ? $" ({string.Join(", ", ids)})" : "";
}

/// <summary>The result of marking the rejections of a page of subscriptions as resolved.</summary>
/// <param name="Subscriptions">The number of subscriptions on this page.</param>
/// <param name="Resolved">The number of rejections that this request resolved.</param>
/// <param name="Remaining">The number of their rejections that are still unresolved, because they are after <c>until</c>.</param>
/// <param name="Next">Pass this as <c>after</c> to continue; null on the last page.</param>
internal sealed record AllRejectionsResolved(int Subscriptions, long Resolved, long Remaining, string? Next);
