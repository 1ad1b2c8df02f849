namespace Webhook.Domain;

/// <summary>
/// Decides whether a subscription is behind: its queued events are late, and its endpoint is working or is not being tried.
/// </summary>
/// <param name="QueuedBefore">An event that was queued before this time is late.</param>
/// <param name="FailingAfter">
/// Failures that began after this time are ignored, because a throttled endpoint often fails briefly. Older failures are
/// ignored if an attempt has been overdue since before this time, as when a backlog is waiting for memory after an outage.
/// </param>
public sealed record BacklogRule(DateTimeOffset QueuedBefore, DateTimeOffset FailingAfter)
{
    /// <summary>The subscription list can overstate the oldest event's age by about a minute.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(2);

    /// <summary>The rule at <paramref name="now"/>. Deferred events are not late while they still have retries.</summary>
    public static BacklogRule At(DateTimeOffset now, TimeSpan interval, int retries) =>
        new(now - (interval * (retries + 1) is var age && age > MinAge ? age : MinAge), now - interval);

    public bool IsBehind(Phase phase, DateTimeOffset? oldestQueuedAt, DateTimeOffset? failingSince, DateTimeOffset? dueAt) =>
        phase is Phase.Idle or Phase.Delivering or Phase.Waiting
        && oldestQueuedAt < QueuedBefore
        && (failingSince is null || failingSince > FailingAfter || dueAt < FailingAfter);
}
