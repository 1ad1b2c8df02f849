using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>The retry schedule, suspension and recovery.</summary>
public class RetryTests
{
    [Fact]
    public void A_failing_event_is_tried_at_0_5_10_and_15_minutes_and_then_never_again()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Pass(TimeSpan.FromDays(30));
        Assert.Equal(["a +0:00", "a +5:00", "a +10:00", "a +15:00"], subscription.Started);
        Assert.Equal(Phase.Suspended, subscription.Phase);
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Null(subscription.FiresAt);
    }

    [Fact]
    public void A_retry_is_due_five_minutes_after_the_start_of_the_attempt_however_long_it_took()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        for (var i = 0; i < 4; i++)
        {
            subscription.Seconds(15);
            subscription.Finish("a", End.Timeout);
            subscription.Seconds(285);
        }

        Assert.Equal(["a +0:00", "a +5:00", "a +10:00", "a +15:00"], subscription.Started);
    }

    [Fact]
    public void New_events_are_queued_during_the_wait_and_start_nothing()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.Minutes(1);
        subscription.AcceptAll("b", "c");
        Assert.Equal(Phase.Waiting, subscription.Phase);
        Assert.Empty(subscription.Open);
        subscription.Minutes(4);
        Assert.Equal(["a +0:00", "a +5:00"], subscription.Started);
    }

    [Fact]
    public void Retries_belong_to_the_subscription_and_not_to_an_event()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Unreached;
        subscription.AcceptAll("a", "b");
        subscription.Minutes(6);
        subscription.Drop("a");
        subscription.Minutes(60);
        Assert.Equal(["a +0:00", "a +5:00", "b +10:00", "b +15:00"], subscription.Started);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Fact]
    public void A_delivery_ends_the_wait_resets_retries_and_starts_the_next_event()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = p => p.EventId == "a" && subscription.Elapsed < TimeSpan.FromMinutes(15) ? End.Unreached : null;
        subscription.AcceptAll("a", "b");
        subscription.Minutes(15);
        subscription.Finish("a", End.Ok);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Null(subscription.View.Retry);
        subscription.Endpoint = _ => End.Broken;
        subscription.Finish("b", End.Broken);
        subscription.Minutes(60);
        Assert.Equal(["b +15:00", "b +15:02", "b +15:06", "b +20:00", "b +25:00", "b +30:00"], subscription.Started.Skip(4));
    }

    [Fact]
    public void A_refused_retry_also_ends_the_wait_and_resets_retries()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Unreached);
        subscription.Minutes(5);
        subscription.Finish("a", End.Refused);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Null(subscription.View.Retry);
        subscription.Finish("b", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void A_retry_sends_the_oldest_event_that_is_not_deferred()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.Endpoint = post => post.EventId == "a" ? End.Refused : null;
        subscription.Accept("a");
        subscription.Minutes(4);
        subscription.Accept("b");
        subscription.Minutes(1);
        subscription.Finish("b", End.Unreached);
        subscription.Accept("c");

        subscription.Minutes(4);

        Assert.Equal(["a +0:00", "b +4:00", "a +5:00", "b +9:00"], subscription.Started);
    }

    [Fact]
    public void Without_retries_the_first_failure_suspends()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Fact]
    public void A_stale_timer_has_no_effect()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        var early = subscription.InFlight.MarkDue(subscription.Durable, subscription.Now, subscription.Now);
        Assert.Empty(DeliveryPlanner.Next(subscription.Durable, subscription.Ahead, early, subscription.Now).Start);
    }

    [Fact]
    public void A_subscription_is_idle_only_without_a_scheduled_retry_or_a_running_deletion()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        Assert.False(subscription.Machine.IsIdle(subscription.Now));
        subscription.HoldsDeletions = true;
        subscription.Drop("a");
        Assert.False(subscription.Machine.IsIdle(subscription.Now));
        subscription.EndDeletion();
        Assert.True(subscription.Machine.IsIdle(subscription.Now));
    }
}
