namespace Webhook.Domain.Notifications;

/// <summary>
/// Decides when a queue becomes nearly full (80%) and when it stops being so (below 50%). The gap prevents repeated notifications
/// for a queue that hovers near the threshold.
/// </summary>
public static class NearlyFullRules
{
    /// <summary>The smallest size of its payloads at which a queue is nearly full.</summary>
    public const long ByteThreshold = ((DeliveryPolicy.MaxBytes * NearlyFullPercent) + 99) / 100;

    private const int NearlyFullPercent = 80;
    private const int DrainedPercent = 50;

    /// <summary>
    /// Returns the event limit if another payload makes the queue nearly full for the first time; otherwise null.
    /// </summary>
    public static int? ReachedBy(DeliveryPolicy policy, SubscriptionState state, int payloadBytes) =>
        state.Notifications.NearlyFullOf is null
        && (state.Held.Count + 1 >= EventThreshold(policy.EventLimit) || state.Held.Bytes + payloadBytes >= ByteThreshold)
            ? policy.EventLimit
            : null;

    /// <summary>
    /// Whether a nearly full queue has drained enough. <paramref name="limit"/> is the event limit that applied when it became
    /// nearly full.
    /// </summary>
    public static bool HasDrained(EventQueue held, int limit) =>
        held.Count * 100L < (long)limit * DrainedPercent && held.Bytes * 100 < DeliveryPolicy.MaxBytes * DrainedPercent;

    /// <summary>The smallest number of events at which a queue with the given limit is nearly full.</summary>
    public static int EventThreshold(int eventLimit) => (int)((((long)eventLimit * NearlyFullPercent) + 99) / 100);
}
