namespace Webhook.Domain.Notifications;

/// <summary>
/// A notification for operators about a subscription. It is derived from a journal record, and stays in the state until the
/// operators' subscription acknowledges it.
/// </summary>
/// <param name="Sequence">The number of the record that caused the notification. Each record causes at most one.</param>
/// <param name="Type">One of <see cref="NotificationTypes"/>.</param>
/// <param name="At">When the reported change happened.</param>
/// <param name="Host">The host name of the callback URL. The rest of the URL is never included.</param>
/// <param name="Undelivered">The number of queued events at that time.</param>
/// <param name="Parked">The number of parked events at that time.</param>
public sealed record OperatorNotification(long Sequence, string Type, DateTimeOffset At, string Host, int Undelivered, int Parked)
{
    /// <summary>The maximum length of <see cref="Reason"/>.</summary>
    public const int ReasonLength = 256;

    /// <summary>The event that the notification is about.</summary>
    public string? EventId { get; init; }

    /// <summary>The HTTP status code of the last attempt; null if there was no response.</summary>
    public int? Status { get; init; }

    /// <summary>The error message of the last attempt.</summary>
    public string? Reason { get; init; }

    /// <summary>The number of consecutive failed attempts, or of the event's refusals.</summary>
    public int? Attempts { get; init; }

    /// <summary>The outage that the notification belongs to.</summary>
    public Outage? Outage { get; init; }

    /// <summary>When a suspension's first late retry is due; null without late retries.</summary>
    public DateTimeOffset? NextDueAt { get; init; }

    /// <summary>The queue's event limit.</summary>
    public int? Limit { get; init; }

    /// <summary>The total payload size of the queued and parked events.</summary>
    public long? Bytes { get; init; }
}

/// <summary>The period from a suspension to the next delivery.</summary>
/// <param name="Since">The time of the first suspension.</param>
/// <param name="Suspensions">
/// The number of suspensions so far. New events and operators can end a suspension without ending the outage.
/// </param>
public sealed record Outage(DateTimeOffset Since, int Suspensions)
{
    /// <summary>When operators were last reminded; null if they have only had the first notification.</summary>
    public DateTimeOffset? ToldAt { get; init; }
}

/// <summary>
/// The types of operator notification. The values are stored and are part of the public contract. They are strings so that older
/// nodes can read types added later.
/// </summary>
public static class NotificationTypes
{
    /// <summary>The last regular retry failed.</summary>
    public const string Suspended = "subscription.suspended";

    /// <summary>The first event was delivered after a suspension.</summary>
    public const string Recovered = "subscription.recovered";

    /// <summary>The queue is close to its event or byte limit.</summary>
    public const string NearlyFull = "subscription.nearly_full";

    /// <summary>An event was refused too often or failed its transformation.</summary>
    public const string Parked = "event.parked";
}
