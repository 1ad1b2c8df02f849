using Webhook.Domain.Events;

namespace Webhook.Domain.Notifications;

/// <summary>
/// Derives operator notifications from journal records. The operators' own subscription causes none, which prevents a loop.
/// </summary>
internal static class NotificationRules
{
    /// <summary>The maximum number of pending notifications. Beyond this, the oldest are dropped.</summary>
    public const int MaxPending = 64;

    /// <summary>The minimum time between suspension notifications for the same outage.</summary>
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromDays(1);

    /// <summary>Adds the notification that <paramref name="record"/> causes, if any, to the state.</summary>
    public static SubscriptionState Note(SubscriptionState before, SubscriptionState after, SubscriptionEvent record) =>
        record switch
        {
            EventAccepted { NearlyFullOf: { } limit } => NearlyFull(after, limit, record.At),
            EventAccepted => after,
            EventsDelivered e => ResetIfDrained(after.Notifications.Outage is { } outage ? Recovered(after, outage, e) : after),
            AttemptFailed { Consequence: FailureConsequence.Suspend } e => Suspended(before, after, e),
            EventRefused { Deferral: null } e
                when after.Held.IsParked(e.Attempt.EventId) && !before.Held.IsParked(e.Attempt.EventId) => Parked(
                after, e.At, e.Attempt, after.Held.Find(e.Attempt.EventId)!.Refusals),
            TransformationFailed e when after.Held.IsParked(e.Attempt.EventId) && !before.Held.IsParked(e.Attempt.EventId) =>
                Parked(after, e.At, e.Attempt, attempts: 1),
            EventDropped or EventsErased => ResetIfDrained(after),
            DeliveredEventReplayed { NearlyFullOf: { } limit } => NearlyFull(after, limit, record.At),
            SubscriptionCreated e => after with
            {
                Notifications = OperatorNotifications.None with
                {
                    Waiting = before.Notifications.Waiting,
                    OperatorsSince = e.ForOperators == true ? e.At : null,
                },
            },
            SubscriptionRecreated e when after.Notifications.OperatorsSince is not null => after with
            {
                Notifications = after.Notifications with { OperatorsSince = e.At },
            },
            OperatorsNotified e => Acknowledge(after, e.UpTo),
            SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused or SubscriptionResumed
                or CustomerPauseBegan or CustomerPauseEnded or EventsAccepted or EventRefused or TransformationFailed
                or AttemptFailed or ParkedEventReplayed or DeliveredEventReplayed or EventsNumbered or EventsSummarized => after,
        };

    private static SubscriptionState Acknowledge(SubscriptionState after, long upTo) =>
        after with
        {
            Notifications = after.Notifications with { Waiting = after.Notifications.Waiting.RemoveAll(a => a.Sequence <= upTo) },
        };

    private static SubscriptionState Suspended(SubscriptionState before, SubscriptionState after, AttemptFailed e)
    {
        var earlier = before.Notifications.Outage;
        var outage = earlier is null ? new Outage(e.At, 1) : earlier with { Suspensions = earlier.Suspensions + 1 };
        if (earlier is not null && e.At - (earlier.ToldAt ?? earlier.Since) < RepeatAfter)
        {
            // A dead endpoint's subscription is resumed by each new event and then suspended again. Don't notify every time.
            return after with { Notifications = after.Notifications with { Outage = outage } };
        }

        outage = earlier is null ? outage : outage with { ToldAt = e.At };
        var notification = CreateForAttempt(after, NotificationTypes.Suspended, e.At, e.Attempt) with
        {
            Attempts = (before.Retry?.Number ?? 0) + 1,
            NextDueAt = e.LateRetries?.Wait?.Until,
            Outage = outage,
        };
        return Enqueue(after, after.Notifications with { Outage = outage }, notification);
    }

    private static SubscriptionState Recovered(SubscriptionState after, Outage outage, EventsDelivered e) =>
        e.Deliveries.Any(d => d.ResetsRetries)
            ? Enqueue(
                after,
                after.Notifications with
                {
                    Outage = null,
                },
                Create(after, NotificationTypes.Recovered, e.At) with
                {
                    Outage = outage,
                })
            : after;

    private static SubscriptionState NearlyFull(SubscriptionState after, int limit, DateTimeOffset at) =>
        Enqueue(
            after,
            after.Notifications with
            {
                NearlyFullOf = limit,
            },
            Create(after, NotificationTypes.NearlyFull, at) with
            {
                Limit = limit,
                Bytes = after.Held.Bytes,
            });

    private static SubscriptionState ResetIfDrained(SubscriptionState after) =>
        after.Notifications.NearlyFullOf is { } limit && NearlyFullRules.HasDrained(after.Held, limit)
            ? after with
            {
                Notifications = after.Notifications with { NearlyFullOf = null },
            }
            : after;

    private static SubscriptionState Parked(SubscriptionState after, DateTimeOffset at, AttemptRecord attempt, int attempts) =>
        Enqueue(
            after,
            after.Notifications,
            CreateForAttempt(after, NotificationTypes.Parked, at, attempt) with { Attempts = attempts });

    private static OperatorNotification CreateForAttempt(
        SubscriptionState after,
        string type,
        DateTimeOffset at,
        AttemptRecord attempt
    ) =>
        Create(after, type, at) with
        {
            EventId = attempt.EventId,
            Status = attempt.Status,
            Reason = attempt.Summary is { } problem ? Truncation.Truncate(problem, OperatorNotification.ReasonLength) : null,
        };

    private static OperatorNotification Create(SubscriptionState after, string type, DateTimeOffset at) =>
        new(after.LastRecord, type, at, after.Settings!.Host, after.Held.Queued.Count, after.Held.Parked.Count);

    private static SubscriptionState Enqueue(
        SubscriptionState after, OperatorNotifications notifications, OperatorNotification notification)
    {
        if (notifications.OperatorsSince is not null)
        {
            return after;
        }

        var waiting = notifications.Waiting.Length < MaxPending ? notifications.Waiting : notifications.Waiting.RemoveAt(0);
        return after with { Notifications = notifications with { Waiting = waiting.Add(notification) } };
    }
}
