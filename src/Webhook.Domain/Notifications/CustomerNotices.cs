namespace Webhook.Domain.Notifications;

/// <summary>The kinds of notification email that a customer receives.</summary>
public enum CustomerNotice
{
    /// <summary>The subscription is suspended, or has been failing for as long as its retries take.</summary>
    Outage,

    /// <summary>The outage has lasted a day or a week.</summary>
    OutageReminder,

    /// <summary>Delivery has recovered.</summary>
    Recovered,

    /// <summary>Events are parked and need attention.</summary>
    Parked,
}

/// <summary>Tracks the emails sent to a customer about an outage.</summary>
/// <param name="NotifiedAt">When the first email was sent.</param>
/// <param name="Messages">The number of outage emails sent, including reminders.</param>
public sealed record CustomerOutage(DateTimeOffset NotifiedAt, int Messages)
{
    /// <summary>When deliveries were first seen to succeed again; null while the endpoint is down.</summary>
    public DateTimeOffset? RecoveringSince { get; init; }

    /// <summary>When the recovery email was sent; null while the outage lasts.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The number of recent recoveries. The count resets after a day without an outage.</summary>
    public int Recoveries { get; init; }
}

/// <summary>The part of a subscription's state that decides which email is due.</summary>
/// <param name="Phase">The current phase.</param>
/// <param name="FailingSince">The first failure since the last delivery, UTC; null if there was none.</param>
/// <param name="Queued">The number of queued events.</param>
/// <param name="Parked">The number of parked events.</param>
public readonly record struct DeliveryHealth(Phase Phase, DateTimeOffset? FailingSince, int Queued, int Parked);

/// <summary>
/// Decides which email a customer is due. Repeated suspensions with no recovery in between count as one outage.
/// </summary>
public static class CustomerNotices
{
    /// <summary>How often customers are reminded of parked events.</summary>
    public static readonly TimeSpan ParkedInterval = TimeSpan.FromDays(1);

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>When reminders are sent, measured from the first email.</summary>
    private static readonly TimeSpan[] Reminders = [Day, TimeSpan.FromDays(7)];

    /// <summary>Decides whether an outage, reminder or recovery email is due.</summary>
    /// <param name="known">The outage that the customer was notified of; null if there is none.</param>
    /// <param name="health">The subscription's current state.</param>
    /// <param name="now">The current time.</param>
    /// <param name="policy">The retry schedule.</param>
    /// <returns>The email that is due, if any, and the state to store once it is sent.</returns>
    public static (CustomerNotice? Notice, CustomerOutage? After) Next(
        CustomerOutage? known, DeliveryHealth health, DateTimeOffset now, DeliveryPolicy policy)
    {
        if (health.Phase == Phase.Cancelled)
        {
            return (null, null);
        }

        var isDown = IsDown(health, now, policy);
        if (known is null or { EndedAt: not null })
        {
            return isDown ? (CustomerNotice.Outage, new CustomerOutage(now, 1) { Recoveries = known?.Recoveries ?? 0 })
                : now - known?.EndedAt < Day ? (null, known)
                : (null, null);
        }

        // If the clock was set back, the waits for a reminder and for the recovery email start again.
        known = known with
        {
            NotifiedAt = known.NotifiedAt > now ? now : known.NotifiedAt,
            RecoveringSince = known.RecoveringSince > now ? now : known.RecoveringSince,
        };
        if (isDown)
        {
            return Remind(known with { RecoveringSince = null }, now);
        }

        if (health.FailingSince is not null)
        {
            return (null, known);
        }

        var recovering = known with { RecoveringSince = known.RecoveringSince ?? now };
        return now - recovering.RecoveringSince >= RecoveryDelay(known.Recoveries, policy.Interval)
            ? (CustomerNotice.Recovered, recovering with { EndedAt = now, Recoveries = known.Recoveries + 1 })
            : (null, recovering);
    }

    /// <summary>
    /// Whether an email about parked events is due. <paramref name="notifiedAt"/> is the time of the last email that mentioned
    /// them, if any.
    /// </summary>
    public static bool IsParkedDue(int parked, Phase phase, DateTimeOffset? notifiedAt, DateTimeOffset now) =>
        parked > 0 && phase != Phase.Cancelled && (notifiedAt is not { } at || StoredTime.HasElapsed(at, ParkedInterval, now));

    /// <summary>
    /// The phase alone is not enough: under steady traffic, the next event ends each suspension before a sweep sees it.
    /// </summary>
    private static bool IsDown(DeliveryHealth health, DateTimeOffset now, DeliveryPolicy policy) =>
        health.Phase == Phase.Suspended
        || (health is { Phase: not Phase.Paused, Queued: > 0, FailingSince: { } since }
            && StoredTime.HasElapsed(since, policy.Interval * Math.Max(1, policy.Retries), now));

    private static (CustomerNotice? Notice, CustomerOutage? After) Remind(CustomerOutage known, DateTimeOffset now) =>
        known.Messages <= Reminders.Length && now - known.NotifiedAt >= Reminders[known.Messages - 1]
            ? (CustomerNotice.OutageReminder, known with { Messages = known.Messages + 1 })
            : (null, known);

    /// <summary>
    /// How long deliveries must succeed before the outage counts as over. The time quadruples after each brief recovery, so that
    /// a flapping endpoint does not cause a flood of emails.
    /// </summary>
    private static TimeSpan RecoveryDelay(int recoveries, TimeSpan interval) =>
        TimeSpan.FromTicks((long)Math.Min(Day.Ticks, interval.Ticks * Math.Pow(4, recoveries)));
}
