using Webhook.Messages;

namespace Webhook.Domain.Notifications;

/// <summary>
/// Tracks the operator notifications that the actor has sent, one at a time, since it started. After a crash, notifications
/// without a recorded acknowledgement are sent again with the same event id.
/// </summary>
/// <param name="HandledUpTo">The record number up to which all notifications are handled.</param>
/// <param name="InFlight">The notification that is awaiting its receipt; null if there is none.</param>
/// <param name="NewestAtSend">
/// The record number of the newest notification at the time that <paramref name="InFlight"/> was sent.
/// </param>
/// <param name="Failures">The number of consecutive failed sends.</param>
/// <param name="IsBackingOff">Whether the next send is waiting for the retry timer.</param>
public sealed record NotificationProgress(
    long HandledUpTo, OperatorNotification? InFlight, long NewestAtSend, int Failures, bool IsBackingOff)
{
    public static readonly NotificationProgress Idle = new(0, null, 0, 0, false);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(5);

    /// <summary>The retry delay: exponential backoff from one second up to five minutes.</summary>
    public TimeSpan RetryDelay => Failures > 9 ? MaxRetryDelay : TimeSpan.FromSeconds(1 << Math.Max(0, Failures - 1));

    /// <summary>Whether a notification is unsent or awaiting its receipt.</summary>
    public bool HasWork(SubscriptionState durable) => InFlight is not null || Oldest(durable) is not null;

    /// <summary>The notification to send now; null if there is none.</summary>
    public OperatorNotification? Next(SubscriptionState durable) => InFlight is null && !IsBackingOff ? Oldest(durable) : null;

    public NotificationProgress Begin(SubscriptionState durable, OperatorNotification notification) =>
        this with { InFlight = notification, NewestAtSend = durable.Notifications.Waiting[^1].Sequence };

    /// <summary>
    /// Handles a receipt, which is null if none arrived. <paramref name="isAcknowledged"/> is set if the acknowledgement must be
    /// recorded in the journal.
    /// </summary>
    public NotificationProgress End(Receipt? receipt, out bool isAcknowledged)
    {
        isAcknowledged = false;
        if (InFlight is null)
        {
            // The receipt is for a notification that a previous incarnation sent.
            return this;
        }

        switch (receipt)
        {
            case null or Rejected { IsTemporary: true }:
                return this with { InFlight = null, Failures = Failures + 1, IsBackingOff = true };
            case Rejected { Reason: RejectReason.NoSubscription }:
                // There is no operators' subscription. If it is created later, it does not need old notifications.
                return Idle with { HandledUpTo = NewestAtSend };
            default:
                isAcknowledged = true;
                return Idle with { HandledUpTo = InFlight.Sequence };
        }
    }

    /// <summary>Allows the next send, because the retry timer has fired.</summary>
    public NotificationProgress EndBackoff() => this with { IsBackingOff = false };

    private OperatorNotification? Oldest(SubscriptionState durable)
    {
        foreach (var notification in durable.Notifications.Waiting)
        {
            if (notification.Sequence > HandledUpTo)
            {
                return notification;
            }
        }

        return null;
    }
}
