using System.Linq.Expressions;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>The columns by which the subscription list can be sorted.</summary>
public enum SubscriptionListColumn
{
    Id,
    Host,

    /// <summary>Ascending order starts with the worst problems.</summary>
    Status,

    /// <summary>The duration of the outage.</summary>
    Failing,
    Queued,

    /// <summary>The age of the oldest queued event.</summary>
    Oldest,
    Parked,

    /// <summary>The time since the last delivery.</summary>
    Delivery,

    /// <summary>The time until the next attempt.</summary>
    Due,
}

/// <summary>Sorts the subscription list. Rows without a value come last, and ties are sorted by id.</summary>
public sealed record SubscriptionListOrder(SubscriptionListColumn Column, bool IsDescending)
{
    public static readonly SubscriptionListOrder ById = new(SubscriptionListColumn.Id, IsDescending: false);

    /// <summary>A row keeps its first failure until the next delivery, although the list may no longer show an outage.</summary>
    private static readonly Expression<Func<SubscriptionListRecord, int>> HasNoOutage = r =>
        r.FailingSince == null
        || r.Phase == nameof(Phase.Paused)
        || r.Phase == nameof(Phase.Cancelled)
        || (r.FactsSequence == r.SequenceNumber && r.IsEndpointWorking == 1)
            ? 1
            : 0;

    /// <summary>A column's default direction: alphabetical for names, otherwise worst first.</summary>
    public static SubscriptionListOrder By(SubscriptionListColumn column) => new(
        column,
        column is SubscriptionListColumn.Failing or SubscriptionListColumn.Queued or SubscriptionListColumn.Oldest
            or SubscriptionListColumn.Parked or SubscriptionListColumn.Delivery);

    internal IQueryable<SubscriptionListRecord> Apply(IQueryable<SubscriptionListRecord> rows, IQueryable<MaskedRow> masked) =>
        Column switch
        {
            SubscriptionListColumn.Host => Sort(rows, r => r.Host),
            SubscriptionListColumn.Status => (IsDescending ? masked.OrderBy(r => r.Mask) : masked.OrderByDescending(r => r.Mask))
                .ThenBy(r => r.Row.Id).Select(r => r.Row),
            SubscriptionListColumn.Failing => SortTimes(rows, HasNoOutage, r => r.FailingSince, IsDescending),
            SubscriptionListColumn.Queued => Sort(rows, r => r.Undelivered),
            SubscriptionListColumn.Oldest =>
                SortTimes(rows, r => r.OldestQueuedAt == null || r.Undelivered == 0 ? 1 : 0, r => r.OldestQueuedAt, IsDescending),
            SubscriptionListColumn.Parked => Sort(rows, r => r.Parked),
            SubscriptionListColumn.Delivery =>
                SortTimes(rows, r => r.LastDeliveredAt == null ? 1 : 0, r => r.LastDeliveredAt, IsDescending),
            SubscriptionListColumn.Due => SortTimes(rows, r => r.DueAt == null ? 1 : 0, r => r.DueAt, !IsDescending),
            _ => IsDescending ? rows.OrderByDescending(r => r.Id) : rows.OrderBy(r => r.Id),
        };

    private IQueryable<SubscriptionListRecord> Sort<T>(
        IQueryable<SubscriptionListRecord> rows, Expression<Func<SubscriptionListRecord, T>> key) =>
        (IsDescending ? rows.OrderByDescending(key) : rows.OrderBy(key)).ThenBy(r => r.Id);

    /// <summary>Sorts missing values explicitly, because databases disagree on where null belongs.</summary>
    private static IQueryable<SubscriptionListRecord> SortTimes(
        IQueryable<SubscriptionListRecord> rows, Expression<Func<SubscriptionListRecord, int>> isMissing,
        Expression<Func<SubscriptionListRecord, DateTimeOffset?>> time, bool earliestFirst) =>
        (earliestFirst ? rows.OrderBy(isMissing).ThenBy(time) : rows.OrderBy(isMissing).ThenByDescending(time)).ThenBy(r => r.Id);
}
