using Webhook.Domain;
using Webhook.Domain.Notifications;

namespace Webhook.Tests.Domain;

public sealed class CustomerNoticesTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);
    private static readonly DeliveryPolicy Policy = new(Interval, Retries: 3, EventLimit: 10_000, Retention: TimeSpan.FromDays(3), AllowHttp: false);
    private static readonly StatusFacts Healthy = new(Phase.Idle, null, 0, 0);

    [Fact]
    public void A_customer_gets_an_outage_email_reminders_after_a_day_and_a_week_and_a_recovery_email()
    {
        // Suspended for two minutes, then a new event resumes delivery and three retries fail.
        var told = Tell(
            TimeSpan.FromDays(10),
            at => at < TimeSpan.FromDays(9)
                ? (at.Minutes % 17 < 2 ? Phase.Suspended : Phase.Waiting, Start)
                : (Phase.Idle, null));
        Assert.Equal(
            [
                (CustomerNotice.Outage, TimeSpan.Zero),
                (CustomerNotice.OutageReminder, TimeSpan.FromDays(1)),
                (CustomerNotice.OutageReminder, TimeSpan.FromDays(7)),
                (CustomerNotice.Recovered, TimeSpan.FromDays(9) + Interval),
            ],
            told);
    }

    [Theory]
    [InlineData(Phase.Waiting)]
    [InlineData(Phase.Delivering)]
    // The subscription list shows Delivering as Idle.
    [InlineData(Phase.Idle)]
    public void A_busy_customer_gets_every_outage_email_even_if_no_sweep_sees_a_suspension(Phase phase)
    {
        var retries = Interval * Policy.Retries;
        Assert.Equal(
            [
                (CustomerNotice.Outage, retries),
                (CustomerNotice.OutageReminder, retries + TimeSpan.FromDays(1)),
                (CustomerNotice.OutageReminder, retries + TimeSpan.FromDays(7)),
                (CustomerNotice.Recovered, TimeSpan.FromDays(9) + Interval),
            ],
            Tell(TimeSpan.FromDays(10), at => at < TimeSpan.FromDays(9) ? (phase, Start) : (Phase.Idle, null)));
    }

    [Theory]
    [InlineData(Phase.Delivering, 1, false)]
    [InlineData(Phase.Idle, 600, false)]
    [InlineData(Phase.Waiting, 899, false)]
    [InlineData(Phase.Waiting, 900, true)]
    [InlineData(Phase.Delivering, 3_000, true)]
    [InlineData(Phase.Suspended, 1, true)]
    public void Failing_time_counts_only_until_the_overdue_attempt_was_due(Phase phase, int dueAfterSeconds, bool isDown)
    {
        var waiting = new StatusFacts(phase, Start, 1, 0) { DueAt = Start.AddSeconds(dueAfterSeconds) };
        var (first, known) = CustomerNotices.Next(null, waiting, Start.AddHours(1), Policy);
        var (second, _) = CustomerNotices.Next(known, waiting, Start.AddDays(2), Policy);
        Assert.Equal(isDown ? CustomerNotice.Outage : null, first);
        // A suspension has a due time only for a late retry, which postpones the reminders.
        Assert.Equal(isDown && phase != Phase.Suspended ? CustomerNotice.OutageReminder : null, second);
    }

    [Fact]
    public void A_hanging_endpoint_gets_its_email_and_reminder_even_if_every_sweep_sees_an_attempt_in_flight()
    {
        var subscription = TestSubscription.Active();
        var notices = new List<CustomerNotice?>();
        CustomerOutage? known = null;
        subscription.Accept("first");
        while (subscription.Elapsed < TimeSpan.FromHours(25))
        {
            subscription.Seconds(15);
            if (subscription.Open.FirstOrDefault() is { } post)
            {
                (var notice, known) = CustomerNotices.Next(known, StatusFacts.From(subscription.View), subscription.Now, Policy);
                notices.Add(notice);
                subscription.Finish(post, End.Timeout);
                subscription.Accept($"event-{notices.Count}");
            }
        }

        Assert.Equal([CustomerNotice.Outage, CustomerNotice.OutageReminder], notices.OfType<CustomerNotice>());
    }

    [Fact]
    public void Failures_that_end_before_the_last_retry_send_no_email() => Assert.Empty(
        Tell(TimeSpan.FromDays(1), at => at.Minutes < 15 ? (Phase.Waiting, Start.AddHours(at.Hours)) : (Phase.Idle, null)));

    [Fact]
    public void Without_retries_a_busy_customer_gets_the_outage_email_after_one_interval()
    {
        var failing = new StatusFacts(Phase.Delivering, Start, 1, 0);
        Assert.Null(CustomerNotices.Next(null, failing, Start.AddSeconds(1), Policy with { Retries = 0 }).Notice);
        Assert.Equal(CustomerNotice.Outage, CustomerNotices.Next(null, failing, Start + Interval, Policy with { Retries = 0 }).Notice);
    }

    [Fact]
    public void A_clock_that_is_set_back_does_not_delay_emails_by_as_much()
    {
        var future = Start.AddYears(1);
        var failing = new StatusFacts(Phase.Delivering, future, 1, 0);
        Assert.Equal(CustomerNotice.Outage, CustomerNotices.Next(null, failing, Start, Policy).Notice);
        Assert.True(IsParkedDue(1, Phase.Idle, future, Start));

        var (_, down) = CustomerNotices.Next(new CustomerOutage(future, 1), failing, Start, Policy);
        Assert.Equal(CustomerNotice.OutageReminder, CustomerNotices.Next(down, failing, Start.AddDays(1), Policy).Notice);

        var (_, recovering) = CustomerNotices.Next(new CustomerOutage(future, 1) { RecoveringSince = future }, Healthy, Start, Policy);
        Assert.Equal(CustomerNotice.Recovered, CustomerNotices.Next(recovering, Healthy, Start + Interval, Policy).Notice);
    }

    [Fact]
    public void One_delivery_an_hour_is_no_recovery_for_a_busy_customer() => Assert.Single(
        Tell(TimeSpan.FromHours(12), at => at.Minutes == 59 ? (Phase.Idle, null) : (Phase.Waiting, Start.AddHours(at.Hours))));

    [Fact]
    public void A_flapping_endpoint_does_not_cause_a_flood_of_emails()
    {
        // Each hour, the endpoint works for 30 minutes and the subscription is suspended for the other 30.
        var told = Tell(TimeSpan.FromDays(30), at => at.Minutes < 30 ? (Phase.Suspended, Start + at) : (Phase.Idle, null));
        Assert.Equal(
            [
                CustomerNotice.Outage, CustomerNotice.Recovered, CustomerNotice.Outage, CustomerNotice.Recovered,
                CustomerNotice.Outage
            ],
            told.Take(5).Select(t => t.Notice));
        Assert.Equal(7, told.Count);
    }

    [Fact]
    public void A_single_delivery_between_two_suspensions_is_no_recovery() => Assert.Single(
        Tell(TimeSpan.FromHours(12), at => at.Minutes == 30 ? (Phase.Idle, null) : (at.Minutes < 30 ? Phase.Suspended : Phase.Waiting, Start + at)));

    [Theory]
    [InlineData(Phase.Paused, 1)]
    [InlineData(Phase.Cancelled, 1)]
    [InlineData(Phase.Idle, 0)]
    public void No_reminder_is_sent_for_a_paused_cancelled_or_empty_subscription(Phase phase, int queued) =>
        Assert.Single(Tell(TimeSpan.FromDays(8), at => (at == TimeSpan.Zero ? Phase.Suspended : phase, Start), queued));

    [Fact]
    public void Outage_history_resets_after_a_quiet_day()
    {
        var ended = new CustomerOutage(Start, 1) { EndedAt = Start, Recoveries = 3 };
        Assert.Equal((null, ended), CustomerNotices.Next(ended, Healthy, Start.AddHours(23), Policy));
        Assert.Equal((null, null), CustomerNotices.Next(ended, Healthy, Start.AddHours(25), Policy));
    }

    [Fact]
    public void Parked_events_cause_one_email_a_day()
    {
        Assert.True(IsParkedDue(1, Phase.Idle, null, Start));
        Assert.False(IsParkedDue(2, Phase.Idle, Start, Start.AddHours(23)));
        Assert.True(IsParkedDue(2, Phase.Waiting, Start, Start.AddHours(24)));
        Assert.False(IsParkedDue(0, Phase.Idle, Start, Start.AddHours(48)));
        Assert.False(IsParkedDue(1, Phase.Cancelled, null, Start));
    }

    [Fact]
    public void Each_filter_that_passes_nothing_causes_one_email()
    {
        var facts = Healthy with { Filter = new(10, Start, null) };
        SentNotices sent = default;
        Assert.Null(Notify(ref sent, facts with { Filter = facts.Filter with { LeftOut = 9 } }, days: 0));
        Assert.Equal(CustomerNotice.FilterPassesNothing, Notify(ref sent, facts, days: 0));
        Assert.Null(Notify(ref sent, facts, days: 30));
        Assert.Equal(CustomerNotice.FilterPassesNothing, Notify(ref sent, Healthy with { Filter = new(20, Start.AddDays(31), null) }, days: 32));
    }

    [Fact]
    public void Each_certificate_causes_one_email_14_days_before_it_expires()
    {
        var facts = Healthy with { Certificates = new(Client: Start.AddDays(60), TrustedCa: Start.AddDays(20)) };
        SentNotices sent = default;
        Assert.Equal([6, 46], Enumerable.Range(0, 90).Where(day => Notify(ref sent, facts, day) == CustomerNotice.CertificateExpiring).ToList());
    }

    private static CustomerNotice? Notify(ref SentNotices sent, StatusFacts facts, int days)
    {
        var notice = CustomerNotices.NextForProblems(sent, facts, Start.AddDays(days), Policy);
        sent = notice is { } due ? CustomerNotices.After(sent, due, facts, Start.AddDays(days)) : sent;
        return notice;
    }

    private static bool IsParkedDue(int parked, Phase phase, DateTimeOffset? notifiedAt, DateTimeOffset now) =>
        CustomerNotices.NextForProblems(new(notifiedAt, null, null), new(phase, null, 0, parked), now, Policy) == CustomerNotice.Parked;

    /// <summary>The emails that a customer gets if the sweep runs every minute.</summary>
    private static List<(CustomerNotice Notice, TimeSpan At)> Tell(
        TimeSpan length, Func<TimeSpan, (Phase Phase, DateTimeOffset? FailingSince)> endpoint, int queued = 1)
    {
        var told = new List<(CustomerNotice, TimeSpan)>();
        CustomerOutage? known = null;
        for (var at = TimeSpan.Zero; at < length; at += TimeSpan.FromMinutes(1))
        {
            var (phase, failingSince) = endpoint(at);
            (var notice, known) = CustomerNotices.Next(known, new StatusFacts(phase, failingSince, queued, 0), Start + at, Policy);
            if (notice is { } due)
            {
                told.Add((due, at));
            }
        }

        return told;
    }
}
