using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

public sealed class PostBackoffsTests
{
    private static readonly Backoff TwoSeconds = new(TestSubscription.Epoch, TestSubscription.Epoch.AddSeconds(2));

    private readonly PostBackoffs _backoffs = new(TimeSpan.FromMinutes(5));

    [Fact]
    public void No_attempt_starts_until_the_backoff_ends()
    {
        var state = Holding("a");
        var flight = InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds };
        var plan = DeliveryPlanner.Next(state, state, flight, TestSubscription.Epoch.AddSeconds(1.9));
        Assert.Equal((0, TwoSeconds), (plan.Start.Count, plan.NextRetry));
        Assert.Equal("a", Assert.Single(DeliveryPlanner.Next(state, state, flight, TestSubscription.Epoch.AddSeconds(2)).Start).EventId);
    }

    [Fact]
    public void The_timer_ends_the_backoff_even_if_the_clock_was_set_back()
    {
        var state = Holding("a");
        var flight = (InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds }).MarkDue(state, TwoSeconds.Until, TwoSeconds.Until);
        Assert.Single(DeliveryPlanner.Next(state, state, flight, TestSubscription.Epoch.AddDays(-1)).Start);
    }

    [Fact]
    public void A_retry_keeps_its_own_time_though_a_backoff_ends_before_it()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        var plan = DeliveryPlanner.Next(
            subscription.Durable,
            subscription.Durable,
            InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds },
            TestSubscription.Epoch.AddSeconds(3));
        Assert.Equal(subscription.Durable.Retry!.Wait, plan.NextRetry);
        Assert.Empty(plan.Start);
    }

    [Fact]
    public void A_subscription_that_holds_nothing_does_not_wait_for_anything()
    {
        var state = TestSubscription.Active().Durable;
        Assert.Same(
            DeliveryPlan.Nothing,
            DeliveryPlanner.Next(
                state, state, InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds }, TestSubscription.Epoch));
    }

    [Fact]
    public void Each_failure_doubles_the_backoff_up_to_the_interval_and_a_successful_write_resets_it()
    {
        var seconds = new List<double>();
        for (var failure = 0; failure < 9; failure++)
        {
            Fail(TestSubscription.Epoch);
            seconds.Add(WaitOf("a")!.Remaining(TestSubscription.Epoch).TotalSeconds);
        }

        Assert.Equal([2, 4, 8, 16, 32, 64, 128, 256, 300], seconds);
        Assert.Null(WaitOf("b"));
        _backoffs.Remove("a");
        Assert.Null(WaitOf("a"));
        Fail(TestSubscription.Epoch);
        Assert.Equal(TwoSeconds, WaitOf("a"));
        // A failure long after the previous one starts the backoff again.
        var later = TestSubscription.Epoch.AddDays(1);
        Fail(later);
        Assert.Equal(new Backoff(later, later.AddSeconds(2)), WaitOf("a"));
    }

    [Fact]
    public void A_backoff_expires_and_is_then_removed_by_another_subscriptions_failure()
    {
        Fail(TestSubscription.Epoch);
        Assert.NotNull(_backoffs.Find("a", TestSubscription.Epoch.AddMinutes(1)));
        Assert.Null(_backoffs.Find("a", TestSubscription.Epoch.AddDays(2)));

        _backoffs.Add("b", TestSubscription.Epoch.AddDays(2));

        Assert.Null(WaitOf("a"));
    }

    private void Fail(DateTimeOffset now) => _backoffs.Add("a", now);

    private Backoff? WaitOf(string id) => _backoffs.Find(id, TestSubscription.Epoch);

    private static SubscriptionState Holding(string eventId)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept(eventId);
        return subscription.Durable;
    }
}
