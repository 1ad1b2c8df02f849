using Webhook.Domain;

namespace Webhook.Tests.Domain;

public class InFlightAttemptsTests
{
    private static readonly DateTimeOffset Now = TestSubscription.Epoch;

    [Fact]
    public void Deliveries_that_end_out_of_order_are_not_repeated_and_are_as_old_as_the_first()
    {
        var subscription = TestSubscription.Active(maxInFlight: 3);
        subscription.AcceptAll("a", "b", "c");
        subscription.HoldsRecords = true;
        foreach (var post in subscription.Open.Reverse().ToList())
        {
            subscription.Finish(post, End.Ok);
            subscription.Pass(TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal((3, Now), (subscription.Posts.Count, subscription.InFlight.UnrecordedSince));
        subscription.Confirm(1);
        Assert.Equal(Now.AddMilliseconds(10), subscription.InFlight.UnrecordedSince);
    }

    [Fact]
    public void Attempts_start_only_up_to_the_limit_of_unrecorded_deliveries()
    {
        var subscription = TestSubscription.Active(maxInFlight: 8);
        subscription.AcceptAll([.. Enumerable.Range(0, 80).Select(i => $"e{i}")]);
        var state = subscription.Durable;
        var inFlight = state.Held.Queued.Values.Take(InFlightAttempts.MaxUnrecorded - 1)
            .Aggregate(InFlightAttempts.None, (all, queued) => all.EndDelivered(Attempt.Create(state, queued), Now));

        Assert.Single(DeliveryPlanner.Next(state, state, inFlight, Now).Start);
    }

    [Fact]
    public void A_deferral_ends_with_its_timer_after_the_clock_was_set_back_a_little()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.JumpClock(TimeSpan.FromMinutes(-1));
        subscription.Minutes(5);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Null(subscription.FiresAt);
    }

    [Fact]
    public void The_backoff_after_a_failed_write_ends_with_its_timer_after_the_clock_was_set_back()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Restart(writeFailureBackoff: new Backoff(Now, Now.AddSeconds(2)));
        subscription.JumpClock(TimeSpan.FromMinutes(-1));
        subscription.Seconds(2);
        Assert.Equal(["a"], subscription.OpenIds);
    }
}
