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

    /// <summary>The filter is leaving out every event, and those events will expire.</summary>
    FilterPassesNothing,

    /// <summary>The client certificate or a trusted CA expires soon.</summary>
    CertificateExpiring,

    /// <summary>The customer's own pause has lasted a day or a week, and events are queued.</summary>
    PauseReminder,
}

/// <summary>Tracks the emails sent to a customer about an outage.</summary>
/// <param name="NotifiedAt">When the first email was sent.</param>
/// <param name="Messages">The number of outage emails sent, including reminders and skipped reminders.</param>
public sealed record CustomerOutage(DateTimeOffset NotifiedAt, int Messages)
{
    /// <summary>When deliveries were first seen to succeed again; null while the endpoint is down.</summary>
    public DateTimeOffset? RecoveringSince { get; init; }

    /// <summary>When the recovery email was sent; null while the outage lasts.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The number of recent recoveries. The count resets after a day without an outage.</summary>
    public int Recoveries { get; init; }
}

/// <summary>What the contact has been told about problems other than outages. Null stands for nothing.</summary>
/// <param name="ParkedAt">When an email last mentioned parked events.</param>
/// <param name="FilterAt">When the contact was last told that a filter passes nothing.</param>
/// <param name="CertificateExpiry">The latest expiry date that the contact was told about.</param>
/// <param name="PauseReminderDueAt">When the latest reminder of a customer's pause was due.</param>
public readonly record struct SentNotices(
    DateTimeOffset? ParkedAt, DateTimeOffset? FilterAt, DateTimeOffset? CertificateExpiry,
    DateTimeOffset? PauseReminderDueAt = null);

/// <summary>
/// Decides which email a customer is due. Repeated suspensions with no recovery in between count as one outage.
/// </summary>
public static class CustomerNotices
{
    /// <summary>How often customers are reminded of parked events.</summary>
    public static readonly TimeSpan ParkedInterval = TimeSpan.FromDays(1);

    /// <summary>How long before a certificate expires the customer is told.</summary>
    public static readonly TimeSpan CertificateNoticePeriod = TimeSpan.FromDays(14);

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>When reminders are sent, measured from an outage's first email, or from the start of a pause.</summary>
    private static readonly TimeSpan[] Reminders = [Day, TimeSpan.FromDays(7)];

    public static TimeSpan FirstReminder => Reminders[0];

    /// <summary>Decides whether an outage, reminder or recovery email is due.</summary>
    /// <param name="known">The outage that the customer was notified of; null if there is none.</param>
    /// <param name="facts">The subscription's current state.</param>
    /// <param name="now">The current time.</param>
    /// <param name="policy">The retry schedule.</param>
    /// <returns>The email that is due, if any, and the state to store once it is sent.</returns>
    public static (CustomerNotice? Notice, CustomerOutage? After) Next(
        CustomerOutage? known, StatusFacts facts, DateTimeOffset now, DeliveryPolicy policy)
    {
        if (facts.Phase == Phase.Cancelled)
        {
            return (null, null);
        }

        var isDown = StatusRules.IsEndpointDown(facts, policy, now);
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
            // Reminders wait for the last late retry. New events can restart the retries for ever, so those postpone a reminder
            // only during the first period.
            var down = known with { RecoveringSince = null };
            var isPostponed = facts.Phase == Phase.Suspended
                ? facts.DueAt is not null
                : now - known.NotifiedAt < policy.RetrySuspendedFor;
            return isPostponed ? (null, down) : Remind(down, now);
        }

        if (facts.FailingSince is not null)
        {
            return (null, known);
        }

        var recovering = known with { RecoveringSince = known.RecoveringSince ?? now };
        return now - recovering.RecoveringSince >= RecoveryDelay(known.Recoveries, policy.Interval)
            ? (CustomerNotice.Recovered, recovering with { EndedAt = now, Recoveries = known.Recoveries + 1 })
            : (null, recovering);
    }

    /// <summary>
    /// Decides whether an email about another problem is due: daily for parked events, once for each filter that passes nothing,
    /// once for each expiry date, and twice for a customer's pause.
    /// </summary>
    public static CustomerNotice? NextForProblems(SentNotices sent, StatusFacts facts, DateTimeOffset now, DeliveryPolicy policy)
    {
        if (facts.Queued > 0 && PauseReminderDueAt(facts, now) > (sent.PauseReminderDueAt ?? DateTimeOffset.MinValue))
        {
            return CustomerNotice.PauseReminder;
        }

        return StatusRules.FindProblems(facts, policy, now).Select(NoticeFor).FirstOrDefault(notice => notice is not null);

        CustomerNotice? NoticeFor(SubscriptionProblem problem) => problem.Kind switch
        {
            ProblemKind.Parked when sent.ParkedAt is not { } at || StoredTime.HasElapsed(at, ParkedInterval, now) =>
                CustomerNotice.Parked,
            ProblemKind.FilterPassesNothing when !(problem.Since <= sent.FilterAt) => CustomerNotice.FilterPassesNothing,
            ProblemKind.CertificateExpiring when LastExpiry(facts, now) is { } expiry && !(expiry <= sent.CertificateExpiry) =>
                CustomerNotice.CertificateExpiring,
            _ => null,
        };
    }

    /// <summary>What the contact has been told once <paramref name="notice"/> is sent. Each email lists parked events.</summary>
    public static SentNotices After(SentNotices sent, CustomerNotice notice, StatusFacts facts, DateTimeOffset now)
    {
        sent = facts.Parked > 0 ? sent with { ParkedAt = now } : sent;
        return notice switch
        {
            // The subscription's node may have a clock that is ahead.
            CustomerNotice.FilterPassesNothing => sent with { FilterAt = new[] { now, facts.Filter.LeftOutSince }.Max() },
            CustomerNotice.CertificateExpiring => sent with { CertificateExpiry = LastExpiry(facts, now) },
            CustomerNotice.PauseReminder => sent with { PauseReminderDueAt = PauseReminderDueAt(facts, now) },
            _ => sent,
        };
    }

    /// <summary>The time of the latest reminder that the customer's pause has reached; null if there is none.</summary>
    private static DateTimeOffset? PauseReminderDueAt(StatusFacts facts, DateTimeOffset now) =>
        Reminders.Select(delay => facts.CustomerPausedAt + delay).LastOrDefault(due => due <= now);

    private static DateTimeOffset? LastExpiry(StatusFacts facts, DateTimeOffset now)
    {
        var (client, trusted) = facts.Certificates.Until(now + CertificateNoticePeriod);
        return new[] { client, trusted }.Max();
    }

    /// <summary>If both reminders are due, one email stands for both.</summary>
    private static (CustomerNotice? Notice, CustomerOutage? After) Remind(CustomerOutage known, DateTimeOffset now)
    {
        var due = 1 + Reminders.Count(delay => now - known.NotifiedAt >= delay);
        return due > known.Messages ? (CustomerNotice.OutageReminder, known with { Messages = due }) : (null, known);
    }

    /// <summary>
    /// How long deliveries must succeed before the outage counts as over. The time quadruples after each brief recovery, so that
    /// a flapping endpoint does not cause a flood of emails.
    /// </summary>
    private static TimeSpan RecoveryDelay(int recoveries, TimeSpan interval) =>
        TimeSpan.FromTicks((long)Math.Min(Day.Ticks, interval.Ticks * Math.Pow(4, recoveries)));
}
