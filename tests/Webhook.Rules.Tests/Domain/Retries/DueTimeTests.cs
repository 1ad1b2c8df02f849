using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>When retries are due, including after clock jumps.</summary>
public class DueTimeTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData(0, 0, 300)] // start + interval
    [InlineData(12, 0, 300)]
    [InlineData(400, 0, 400)] // its end
    [InlineData(10, 60, 300)] // the endpoint asks for less
    [InlineData(10, 600, 610)] // its end + Retry-After
    [InlineData(10, 3600, 3610)]
    [InlineData(10, 999_999, 3610)] // at most an hour
    [InlineData(10, -60, 300)]
    public void Due_is_the_latest_of_start_plus_interval_end_and_end_plus_retry_after(int took, int retryAfter, int due)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Seconds(took);
        subscription.Finish("a", End.Busy(TimeSpan.FromSeconds(retryAfter), status: 503));
        Assert.Equal(TestSubscription.Epoch.AddSeconds(due), subscription.View.Retry!.DueAt);
        subscription.Pass(TimeSpan.FromHours(2));
        Assert.Equal(TimeSpan.FromSeconds(due), subscription.Posts[1].StartedAfter);
    }

    [Fact]
    public void A_late_record_does_not_move_the_due_time()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.HoldsRecords = true;
        subscription.Seconds(2);
        subscription.Finish("a", End.Broken);
        subscription.Seconds(30);
        subscription.Confirm();
        Assert.Equal(TestSubscription.Epoch + Interval, subscription.View.Retry!.DueAt);
        subscription.Minutes(10);
        Assert.Equal(["a +0:00", "a +5:00"], subscription.Started);
    }

    [Fact]
    public void Setting_the_clock_back_does_not_lengthen_a_running_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Accept("b");
        subscription.Pass(Interval);
        Assert.Equal(["a +0:00", "a +5:00"], subscription.Started);
    }

    [Fact]
    public void Setting_the_clock_back_does_not_make_deferrals_expire_one_after_another()
    {
        var subscription = TestSubscription.Active();
        foreach (var eventId in new[] { "a", "b", "c" })
        {
            subscription.Accept(eventId);
            subscription.Finish(eventId, End.Refused);
            subscription.Seconds(1);
        }

        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Endpoint = _ => End.Ok;
        subscription.Pass(Interval);
        Assert.Empty(subscription.QueuedIds);
    }

    [Fact]
    public void A_clock_set_back_does_not_lengthen_a_wait_found_at_recovery()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Restart();
        Assert.Equal(Interval, subscription.FiresAt);
        subscription.Pass(Interval);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_clock_set_back_during_an_attempt_does_not_lengthen_the_wait_after_it(bool refused)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Seconds(1);
        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Finish("a", refused ? End.Refused : End.Broken);
        Assert.InRange(subscription.FiresAt!.Value, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1) + Interval);
        subscription.Seconds(301);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Setting_the_clock_back_during_an_attempt_does_not_lengthen_Retry_After()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(20)));
        Assert.Equal(TimeSpan.FromMinutes(20), subscription.FiresAt);
    }

    [Fact]
    public void A_clock_set_forward_may_shorten_a_wait_and_breaks_nothing()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.JumpClock(TimeSpan.FromHours(3));
        subscription.Accept("b");
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Unreached);
        Assert.Equal(2, subscription.View.Retry!.Number);
        subscription.Pass(Interval);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Clock_jumps_do_not_lengthen_a_deferral()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Accept("b");
        subscription.Finish("b", End.Ok);
        subscription.Minutes(2);
        subscription.JumpClock(TimeSpan.FromHours(2));
        subscription.Accept("c");
        subscription.Finish("c", End.Ok);
        subscription.Minutes(3);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Dropping_an_event_after_a_clock_jump_does_not_restart_the_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Unreached);
        subscription.JumpClock(TimeSpan.FromHours(-3));
        subscription.Minutes(4);
        subscription.Drop("b");
        Assert.Equal(Interval, subscription.FiresAt);
        subscription.Minutes(1);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void The_remaining_wait_is_between_zero_and_the_full_duration()
    {
        var wait = new Backoff(TestSubscription.Epoch, TestSubscription.Epoch + Interval);
        Assert.Equal(Interval, wait.Remaining(TestSubscription.Epoch.AddYears(-1)));
        Assert.Equal(TimeSpan.FromMinutes(1), wait.Remaining(TestSubscription.Epoch.AddMinutes(4)));
        Assert.Equal(TimeSpan.Zero, wait.Remaining(TestSubscription.Epoch.AddYears(1)));
        Assert.True(wait.IsOver(TestSubscription.Epoch + Interval));
        Assert.False(wait.IsOver(TestSubscription.Epoch + Interval - TimeSpan.FromTicks(1)));
    }

    [Fact]
    public void Setting_the_clock_back_to_between_two_refusals_does_not_lengthen_the_second_deferral()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.Accept("a");
        subscription.Minutes(3);
        subscription.Accept("b");
        subscription.Endpoint = _ => End.Ok;
        subscription.JumpClock(TimeSpan.FromMinutes(-3));
        subscription.Minutes(5);
        Assert.Empty(subscription.QueuedIds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_unloaded_subscription_retries_once_its_timer_has_fired_even_if_the_clock_was_set_back(bool hasFired)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        var kept = subscription.Machine.CreateUnloadedState(subscription.Now + Interval);
        subscription.JumpClock(TimeSpan.FromHours(-1));
        subscription.Restart(unloaded: kept with { IsDue = hasFired });
        Assert.Equal(hasFired, subscription.Open.Any());
    }
}
