namespace Webhook.Domain.Notifications;

/// <summary>What a customer is told by mail.</summary>
public enum CustomerNotice
{
    /// <summary>The subscription is suspended, or has been failing for as long as its retries take.</summary>
    Outage,

    /// <summary>The outage has lasted a day, or a week.</summary>
    OutageReminder,

    /// <summary>Data flows again.</summary>
    Recovered,

    /// <summary>Events are parked, so somebody has to look at them.</summary>
    Parked,
}

/// <summary>What a customer has been told of an outage.</summary>
/// <param name="ToldAt">When it was told of first, UTC.</param>
/// <param name="Messages">How many messages said so.</param>
public sealed record CustomerOutage(DateTimeOffset ToldAt, int Messages)
{
    /// <summary>When data was first seen to flow again, UTC; null while it does not.</summary>
    public DateTimeOffset? FlowsSince { get; init; }

    /// <summary>When the customer was told that data flows again, UTC; null while the outage lasts.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>How many outages ended lately, each less than a day before the next.</summary>
    public int Recoveries { get; init; }
}

/// <summary>The part of a subscription's state that decides which email is due.</summary>
/// <param name="Phase">The current phase.</param>
/// <param name="FailingSince">The first failure since the last delivery, UTC; null if there was none.</param>
/// <param name="Queued">The number of queued events.</param>
/// <param name="Parked">The number of parked events.</param>
public readonly record struct DeliveryHealth(Phase Phase, DateTimeOffset? FailingSince, int Queued, int Parked);

/// <summary>
/// When a customer is told what. An endpoint that is suspended, woken by new data and suspended again has one outage.
/// </summary>
public static class CustomerNotices
{
    /// <summary>How often customers are told that events are parked, as long as any is.</summary>
    public static readonly TimeSpan ParkedInterval = TimeSpan.FromDays(1);

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>How long after the first message the next ones follow.</summary>
    private static readonly TimeSpan[] Reminders = [Day, TimeSpan.FromDays(7)];

    /// <summary>What to tell now, and what is known afterwards.</summary>
    /// <param name="known">What the customer was told; null for nothing.</param>
    /// <param name="health">The subscription's current state.</param>
    /// <param name="now">UTC.</param>
    /// <param name="policy">The retry schedule.</param>
    /// <returns>The message, if one is due, and what to remember once it is sent; null for nothing.</returns>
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

        if (isDown)
        {
            return Remind(known with { FlowsSince = null }, now);
        }

        if (health.FailingSince is not null)
        {
            return (null, known);
        }

        var flowing = known with { FlowsSince = known.FlowsSince ?? now };
        return now - flowing.FlowsSince >= ProvedAfter(known.Recoveries, policy.Interval)
            ? (CustomerNotice.Recovered, flowing with { EndedAt = now, Recoveries = known.Recoveries + 1 })
            : (null, flowing);
    }

    /// <summary>Whether to tell that events are parked.</summary>
    /// <param name="parked">How many.</param>
    /// <param name="phase">Where the subscription stands.</param>
    /// <param name="toldAt">When a message last said how many, UTC; null for never.</param>
    /// <param name="now">UTC.</param>
    public static bool IsParkedDue(int parked, Phase phase, DateTimeOffset? toldAt, DateTimeOffset now) =>
        parked > 0 && phase != Phase.Cancelled && !(now - toldAt < ParkedInterval);

    /// <summary>
    /// The phase alone is not enough: under steady traffic, the next event ends each suspension before a sweep sees it.
    /// </summary>
    private static bool IsDown(DeliveryHealth health, DateTimeOffset now, DeliveryPolicy policy) =>
        health.Phase == Phase.Suspended
        || (health is { Phase: not Phase.Paused, Queued: > 0 }
            && now - health.FailingSince >= policy.Interval * Math.Max(1, policy.Retries));

    private static (CustomerNotice? Notice, CustomerOutage? After) Remind(CustomerOutage known, DateTimeOffset now) =>
        known.Messages <= Reminders.Length && now - known.ToldAt >= Reminders[known.Messages - 1]
            ? (CustomerNotice.OutageReminder, known with { Messages = known.Messages + 1 })
            : (null, known);

    /// <summary>
    /// How long data must flow until the outage is over. It grows fourfold after each short recovery, so that an unstable
    /// endpoint does not cause many mails.
    /// </summary>
    private static TimeSpan ProvedAfter(int recoveries, TimeSpan interval) =>
        TimeSpan.FromTicks((long)Math.Min(Day.Ticks, interval.Ticks * Math.Pow(4, recoveries)));
}
