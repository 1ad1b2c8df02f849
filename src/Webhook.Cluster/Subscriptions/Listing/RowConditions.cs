using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Notifications;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>A list row with the SQL conditions that the problems, the totals and the search share.</summary>
internal sealed class RowConditions
{
    public required SubscriptionListRecord Row { get; init; }

    /// <summary>Whether the <see cref="ListedFacts"/> are current.</summary>
    public bool HasFacts { get; init; }

    /// <summary>Whether the customer, the pauses and the event types are current.</summary>
    public bool HasDetails { get; init; }

    public bool IsPausedOnlyByCustomer { get; init; }

    public bool IsEndpointFailing { get; init; }

    public bool IsFull { get; init; }

    /// <summary>False once the queue is full.</summary>
    public bool IsNearlyFull { get; init; }

    /// <summary>Whether events are queued for an endpoint that has failed at most briefly, or is not being tried.</summary>
    public bool HasBacklog { get; init; }

    public bool IsBehind { get; init; }

    public static IQueryable<RowConditions> From(
        IQueryable<SubscriptionListRecord> rows, DeliveryOptions delivery, DateTimeOffset now)
    {
        var (queuedBefore, failingAfter) = BacklogRule.At(now, delivery.Interval, delivery.Retries);
        var fullAt = delivery.OutboxLimit;
        var nearlyFullAt = NearlyFullRules.EventThreshold(fullAt);
        return
            from r in rows
            let hasFacts = (r.FactsSequence ?? -1) == r.SequenceNumber
            let hasDetails = (r.DetailsSequence ?? -1) == r.SequenceNumber
            let events = r.Undelivered + r.Parked
            let bytes = hasFacts ? r.HeldBytes ?? 0 : 0
            let isFull = events >= fullAt || bytes > DeliveryPolicy.MaxBytes - Limits.PayloadBytes
            let hasBacklog = (r.Phase == nameof(Phase.Idle) || r.Phase == nameof(Phase.Waiting))
                && r.Undelivered > 0 && (r.FailingSince == null || r.FailingSince > failingAfter || r.DueAt < failingAfter)
            select new RowConditions
            {
                Row = r,
                HasFacts = hasFacts,
                HasDetails = hasDetails,
                IsPausedOnlyByCustomer = hasDetails && r.CustomerPausedAt != null && (r.IsPausedByOperator ?? 0) == 0,
                IsEndpointFailing = r.FailingSince != null && (!hasFacts || r.IsEndpointWorking == 0),
                IsFull = isFull,
                IsNearlyFull = !isFull && (events >= nearlyFullAt || bytes >= NearlyFullRules.ByteThreshold),
                HasBacklog = hasBacklog,
                IsBehind = hasBacklog && r.OldestQueuedAt < queuedBefore,
            };
    }
}
