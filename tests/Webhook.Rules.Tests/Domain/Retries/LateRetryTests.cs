using System.Text.Json;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;

namespace Webhook.Tests.Domain;

/// <summary>What <c>Delivery:RetrySuspendedFor</c> does for a suspended subscription.</summary>
public class LateRetryTests
{
    private static readonly DeliveryPolicy ThreeDays =
        TestSubscription.Standard with { RetrySuspendedFor = TimeSpan.FromDays(3) };

    public static TheoryData<string> Errors => [.. ErrorsByName.Keys];

    private static Dictionary<string, End> ErrorsByName => new()
    {
        ["500"] = End.Broken,
        ["422"] = End.Refused,
        ["429"] = End.Busy(null),
        ["503 with Retry-After"] = End.Busy(TimeSpan.FromMinutes(1), 503),
        ["timeout"] = End.Timeout,
        ["unreached"] = End.Unreached,
        ["transformation"] = End.TransformationFailed,
    };

    [Fact]
    public void Without_the_setting_nothing_is_scheduled_stored_or_sent()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Pass(TimeSpan.FromDays(40));

        Assert.Equal(4, subscription.Posts.Count);
        Assert.All(subscription.Recorded<AttemptFailed>(), failure => Assert.Null(failure.LateRetries));
        Assert.True(subscription.View is { NextDueAt: null, Retry: { LateUntil: null, LateEndedAt: null } });
    }

    [Fact]
    public void Waits_grow_from_one_hour_to_twelve_and_the_first_failure_after_the_period_is_the_last()
    {
        var subscription = Suspended();
        var since = subscription.Now;
        var factor = (subscription.View.NextDueAt!.Value - since).TotalHours;
        Assert.InRange(factor, 0.75, 1.25);
        Assert.Equal(since.AddDays(3), subscription.View.Retry!.LateUntil);
        subscription.Endpoint = _ => End.Broken;
        subscription.Pass(TimeSpan.FromDays(40));

        List<double> hours = [0, .. subscription.Posts.Select(post => (post.StartedAt!.Value - since).TotalHours)];
        Assert.All(
            hours.Zip(hours.Skip(1)),
            pair => Assert.Equal(Math.Min(1 + pair.First, 12) * factor, pair.Second - pair.First, tolerance: 0.001));
        Assert.True(hours[^2] < 72 && hours[^1] >= 72);
        Assert.True(subscription.View is { Phase: Phase.Suspended, NextDueAt: null, Retry.LateUntil: null });
        Assert.Equal(subscription.Posts[^1].StartedAt, subscription.View.Retry!.LateEndedAt);
        Assert.Null(subscription.ListRows[^1].DueAt);
        Assert.Null(subscription.FiresAt);
    }

    [Theory]
    [InlineData(1, 12)]
    [InlineData(300, 3_600)]
    [InlineData(86_400, 3_600)]
    public void First_waits_are_spread_evenly_around_twelve_intervals_but_at_most_an_hour(int interval, int expected)
    {
        var policy = ThreeDays with { Interval = TimeSpan.FromSeconds(interval), Retries = 0 };
        var subscription = TestSubscription.Active(policy: policy);
        subscription.Accept("a");
        var (attempt, now) = (subscription.Posts[0].Attempt, subscription.Now);

        var factors = Enumerable.Range(0, 10_000)
            .Select(i => new AttemptOutcome($"customer-{i}", attempt, End.Broken.Result(now, TimeSpan.Zero)))
            .Select(failure => (AttemptFailed)SubscriptionRules.Decide(policy, subscription.Durable, failure, now).Events[0])
            .Select(record => (record.LateRetries!.Wait!.Until - now).TotalSeconds / expected)
            .ToList();

        Assert.All(factors, factor => Assert.InRange(factor, 0.75, 1.25));
        Assert.All(factors.CountBy(factor => (int)(factor * 20)), tenth => Assert.InRange(tenth.Value, 850, 1_150));
    }

    [Fact]
    public void A_delivered_late_retry_releases_the_queue_and_ends_one_outage()
    {
        var subscription = Suspended("a", "b", "c");
        subscription.Endpoint = _ => End.Unreached;
        subscription.Pass(TimeSpan.FromDays(2));
        subscription.Posts.Clear();
        subscription.Endpoint = _ => End.Ok;
        subscription.Pass(TimeSpan.FromHours(15));

        Assert.Equal(["a", "b", "c"], subscription.Posts.Select(post => post.EventId));
        Assert.True(subscription.View is { Phase: Phase.Idle, Retry: null, NextDueAt: null, Outages: [{ Suspended: true }] });
        Assert.Equal([NotificationTypes.Suspended, NotificationTypes.Recovered], NotifiedTypes(subscription));
    }

    [Theory]
    [MemberData(nameof(Errors))]
    public void Any_error_leaves_the_suspension_as_it_is_and_sending_ends(string error)
    {
        var subscription = Suspended("a", "b", "c");
        var before = subscription.View;
        subscription.Endpoint = _ => ErrorsByName[error];
        subscription.Pass(TimeSpan.FromDays(40));

        Assert.True(subscription.View is { Phase: Phase.Suspended, Undelivered: 3, Parked: 0, Deferred: 0, Outages: null });
        Assert.Equal((before.FailingSince, before.OutageSince), (subscription.View.FailingSince, subscription.View.OutageSince));
        Assert.Equal([NotificationTypes.Suspended], NotifiedTypes(subscription));
        var retries = subscription.Posts.Count(post => !post.Attempt.IsProbe);
        Assert.InRange(retries, 8, 13);
        Assert.Equal(error is "500" or "422" or "timeout" or "transformation" ? retries : 0, subscription.Posts.Count - retries);
        Assert.Null(subscription.FiresAt);
    }

    [Fact]
    public void A_late_retry_posts_the_oldest_event_alone_and_yields_to_other_attempts()
    {
        var subscription = Suspended("a", "b", "c");
        subscription.Put(maxInFlight: 32);
        PassToLateRetry(subscription);

        Assert.Equal(["a"], subscription.OpenIds);
        Assert.True(subscription.Posts[0].Attempt.DueAt > subscription.Now.AddDays(1));
        subscription.Finish("a", End.Ok);
        Assert.Equal(["b", "c"], subscription.OpenIds);
    }

    [Fact]
    public void A_delivered_probe_ends_the_suspension_with_all_retries_available()
    {
        var subscription = Suspended("a", "b", "c");
        subscription.Endpoint = post => post.EventId == "a" ? End.Broken : End.Ok;
        PassToLateRetry(subscription);
        subscription.Minutes(1);

        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Empty(subscription.ParkedIds);
        Assert.NotEqual(Phase.Suspended, subscription.Phase);
        Assert.Null(subscription.Durable.LateRetries);
    }

    [Fact]
    public void Probes_take_turns_although_the_actor_is_passivated_between_late_retries()
    {
        var subscription = Suspended("a", "b", "c", "d");
        subscription.Endpoint = _ => End.Broken;
        for (var i = 0; i < 6; i++)
        {
            subscription.Restart();
            PassToLateRetry(subscription);
        }

        Assert.Equal("dcbdcb", string.Concat(subscription.Posts.Where(p => p.Attempt.IsProbe).Select(p => p.EventId)));
    }

    [Fact]
    public void A_late_retry_waits_for_Retry_After_and_so_does_new_data()
    {
        var subscription = TestSubscription.Active(policy: ThreeDays with { Interval = TimeSpan.FromSeconds(1), Retries = 0 });
        subscription.Endpoint = _ => End.Busy(TimeSpan.FromMinutes(30), 503);
        subscription.Accept("a");
        Assert.Equal(subscription.Now.AddMinutes(30), subscription.View.NextDueAt);

        subscription.Minutes(40);
        subscription.Accept("b");
        subscription.Minutes(25);

        Assert.Equal(["a +0:00", "a +30:00", "a +60:00"], subscription.Started);
    }

    [Fact]
    public void A_late_retry_is_never_repeated_from_the_retry_budget()
    {
        var policy = ThreeDays with { Interval = TimeSpan.FromDays(1), Retries = 0 };
        var subscription = TestSubscription.Active(policy: policy);
        subscription.Endpoint = post => post.EventId == "a" ? End.Unreached : End.Ok;
        subscription.AcceptAll([.. Enumerable.Range(0, 30).Select(i => $"good-{i}"), "a"]);
        subscription.Minutes(1);
        subscription.Endpoint = _ => End.Broken;
        subscription.Posts.Clear();
        PassToLateRetry(subscription);

        Assert.Single(subscription.Posts);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pause_holds_even_if_the_late_retry_in_flight_is_delivered(bool isDelivered)
    {
        var subscription = Suspended("a", "b");
        PassToLateRetry(subscription);
        subscription.Pause();
        subscription.Finish("a", isDelivered ? End.Ok : End.Broken);
        subscription.Restart();
        subscription.Pass(TimeSpan.FromDays(40));

        Assert.Single(subscription.Posts);
        Assert.True(subscription.View is { Phase: Phase.Paused, NextDueAt: null });
        Assert.Null(subscription.ListRows[^1].DueAt);
    }

    [Fact]
    public void Whatever_ends_a_suspension_ends_the_schedule()
    {
        Action<TestSubscription>[] actions =
        [
            s => s.Accept("b"), s => s.Resume(), s => s.Pause(), s => s.Cancel(), s => s.Put(url: "https://example.com/other"),
            s => s.ReplayDelivered("old"),
        ];
        Assert.All(actions, action =>
        {
            var subscription = Suspended();
            action(subscription);
            Assert.Null(subscription.View.NextDueAt);
            Assert.Null(subscription.FiresAt);
        });
    }

    [Fact]
    public void An_empty_queue_has_no_late_retry()
    {
        var subscription = Suspended();
        subscription.Drop("a");

        Assert.True(subscription.View is { NextDueAt: null, Retry.LateUntil: null });
        Assert.Null(subscription.ListRows[^1].DueAt);
    }

    [Fact]
    public void A_new_suspension_starts_a_new_period()
    {
        var subscription = Suspended();
        subscription.Endpoint = _ => End.Unreached;
        subscription.Pass(TimeSpan.FromDays(10));
        subscription.Accept("b");
        subscription.Minutes(15);

        Assert.InRange(subscription.View.NextDueAt!.Value, subscription.Now.AddMinutes(45), subscription.Now.AddMinutes(75));
        Assert.Equal(subscription.Now.AddDays(3), subscription.View.Retry!.LateUntil);
        Assert.Null(subscription.View.Retry.LateEndedAt);
    }

    [Fact]
    public void Missed_retries_are_not_made_up()
    {
        var subscription = Suspended();
        subscription.Endpoint = _ => End.Unreached;
        subscription.JumpClock(TimeSpan.FromDays(1));
        subscription.Restart();

        Assert.Single(subscription.Posts);
        Assert.InRange(subscription.View.NextDueAt!.Value, subscription.Now.AddHours(9), subscription.Now.AddHours(15));
    }

    [Fact]
    public void Turning_the_setting_off_leaves_the_scheduled_retry_as_the_last()
    {
        var subscription = Suspended();
        var due = subscription.View.NextDueAt;
        subscription.Policy = TestSubscription.Standard;
        subscription.Endpoint = _ => End.Unreached;
        subscription.Restart();
        subscription.Pass(TimeSpan.FromDays(40));

        Assert.Equal(due, Assert.Single(subscription.Posts).StartedAt);
    }

    [Fact]
    public void An_earlier_suspension_gets_late_retries_after_a_resume()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Policy = ThreeDays;
        subscription.Restart();
        Assert.Null(subscription.View.NextDueAt);

        subscription.Endpoint = _ => End.Unreached;
        subscription.Resume();
        subscription.Minutes(15);
        Assert.True(subscription.View is { Phase: Phase.Suspended, NextDueAt: not null });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_clock_that_is_set_back_prolongs_neither_the_wait_nor_the_period(bool isPassivated)
    {
        var subscription = Suspended();
        subscription.Endpoint = _ => End.Unreached;
        subscription.JumpClock(TimeSpan.FromDays(-365));
        if (isPassivated)
        {
            subscription.Restart();
        }

        subscription.Minutes(isPassivated ? 0 : 75);

        Assert.Single(subscription.Posts);
        Assert.InRange(subscription.View.Retry!.LateUntil!.Value, subscription.Now, subscription.Now.AddDays(3));
    }

    [Fact]
    public void The_actor_may_passivate_until_shortly_before_the_time_in_its_list_row()
    {
        var subscription = Suspended();
        Assert.True(subscription.MayPassivate && subscription.Machine.IsIdle(subscription.Now));
        Assert.Equal(subscription.View.NextDueAt, subscription.ListRows[^1].DueAt);

        subscription.Pass(subscription.View.NextDueAt!.Value - subscription.Now - TimeSpan.FromSeconds(0.5));
        Assert.False(subscription.Machine.IsIdle(subscription.Now));
    }

    [Fact]
    public void With_delivery_off_a_due_late_retry_waits_and_keeps_no_actor_alive()
    {
        var subscription = Suspended();
        subscription.Policy = ThreeDays with { IsDeliveryEnabled = false };
        subscription.JumpClock(TimeSpan.FromDays(1));
        subscription.Restart();

        Assert.Empty(subscription.Posts);
        Assert.True(subscription.MayPassivate);
        Assert.NotNull(subscription.ListRows[^1].DueAt);
    }

    [Fact]
    public void The_notification_gives_the_first_late_retry()
    {
        var subscription = Suspended();
        var data = JsonDocument.Parse(Assert.Single(subscription.HandedOver).Payload).RootElement.GetProperty("data");

        Assert.Equal(subscription.View.NextDueAt, data.GetProperty("next_due_at").GetDateTimeOffset());
        Assert.Contains("retried", data.GetProperty("next").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(26)]
    [InlineData(8 * 24)]
    public void The_contact_gets_one_email_while_late_retries_last_and_one_reminder_afterwards(int? hourOfNewEvent)
    {
        var subscription = Suspended(ThreeDays with { RetrySuspendedFor = TimeSpan.FromDays(10) }, "a");
        subscription.Endpoint = _ => End.Unreached;
        var emails = new List<(CustomerNotice Notice, bool HasEnded)>();
        CustomerOutage? known = null;
        for (var hour = 0; hour < 20 * 24; hour++)
        {
            if (hour == hourOfNewEvent)
            {
                subscription.Accept("b");
            }

            var view = subscription.View;
            (var notice, known) = CustomerNotices.Next(known, StatusFacts.From(view), subscription.Now, subscription.Policy);
            if (notice is not null)
            {
                emails.Add((notice.Value, view.Retry!.LateEndedAt is not null));
            }

            subscription.Minutes(60);
        }

        Assert.Equal([(CustomerNotice.Outage, false), (CustomerNotice.OutageReminder, true)], emails);
    }

    private static TestSubscription Suspended(params string[] eventIds) => Suspended(ThreeDays, eventIds);

    /// <summary>A subscription that has just been suspended. The POSTs that led there are forgotten.</summary>
    private static TestSubscription Suspended(DeliveryPolicy policy, params string[] eventIds)
    {
        var subscription = TestSubscription.Active(policy: policy);
        subscription.Operators = TestSubscription.Taken;
        subscription.Endpoint = _ => End.Unreached;
        subscription.AcceptAll(eventIds.Length == 0 ? ["a"] : eventIds);
        subscription.Minutes(15);
        Assert.Equal(Phase.Suspended, subscription.Phase);
        subscription.Endpoint = _ => null;
        subscription.Posts.Clear();
        return subscription;
    }

    private static void PassToLateRetry(TestSubscription subscription) =>
        subscription.Pass(subscription.View.NextDueAt!.Value - subscription.Now);

    private static IEnumerable<string?> NotifiedTypes(TestSubscription subscription) =>
        subscription.HandedOver.Select(sent => JsonDocument.Parse(sent.Payload).RootElement.GetProperty("type").GetString());
}
