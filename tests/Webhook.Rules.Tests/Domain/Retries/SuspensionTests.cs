using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>What wakes a suspended subscription, and what does not.</summary>
public class SuspensionTests
{
    [Fact]
    public void A_new_event_wakes_it_oldest_first_with_a_fresh_budget()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Minutes(45);
        subscription.Endpoint = _ => End.Unreached;
        subscription.Accept("b");
        subscription.Minutes(60);
        Assert.Equal(["a +60:00", "a +65:00", "a +70:00", "a +75:00"], subscription.Started.Skip(4));
    }

    [Fact]
    public void A_duplicate_does_not()
    {
        var subscription = TestSubscription.Suspended();
        Assert.IsType<Duplicate>(subscription.Accept("a"));
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void An_event_turned_away_for_another_reason_does_not()
    {
        var subscription = TestSubscription.Suspended();
        Assert.IsType<Rejected>(subscription.Accept("a", "another payload"));
        Assert.IsType<Rejected>(subscription.Accept("b", new byte[Limits.PayloadBytes + 1]));
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void An_event_turned_away_because_the_outbox_is_full_does()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        var rejected = Assert.IsType<Rejected>(subscription.Accept("b"));
        Assert.Equal(RejectReason.OutboxFull, rejected.Reason);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(Phase.Delivering, subscription.Phase);
    }

    [Fact]
    public void Being_woken_by_an_event_that_found_no_room_outlives_a_crash()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("b");
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Theory]
    [InlineData("https://example.com/other", null, null)]
    [InlineData(null, "Bearer new", null)]
    [InlineData(null, null, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    public void A_change_of_url_header_value_or_secret_wakes_it(string? url, string? authorization, string? secret)
    {
        var subscription = TestSubscription.Suspended();
        subscription.Put(url, authorization, secret: secret);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void A_change_of_max_in_flight_alone_or_of_nothing_does_not()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Put(maxInFlight: 8);
        subscription.Put(url: TestSubscription.Url, authorization: "");
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void Resume_wakes_it_with_a_fresh_budget()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Resume();
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void Replay_wakes_it_even_if_it_finds_nothing()
    {
        var subscription = TestSubscription.Suspended();
        Assert.Equal(0, Assert.IsType<Replayed>(subscription.Replay()).Queued);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Replay_of_a_delivered_event_wakes_it_oldest_first()
    {
        var subscription = TestSubscription.Suspended();
        subscription.ReplayDelivered("x");
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(["a", "x"], subscription.OutboxIds);
    }

    [Fact]
    public void Replay_that_finds_no_room_wakes_it_too()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        Assert.Equal(CommandFault.Full, Assert.IsType<CommandRejected>(subscription.ReplayDelivered("x")).Reason);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void An_event_accepted_before_the_last_failure_is_no_new_data()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(14);
        subscription.Accept("b");
        subscription.Minutes(60);
        AssertStillSuspended(subscription);
    }

    [Fact]
    public void It_stays_suspended_over_a_restart_and_shows_why()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Restart();
        AssertStillSuspended(subscription);
        Assert.Equal(new RetryView(3, 3, null, "The endpoint answered 500."), subscription.View.Retry);
    }

    [Fact]
    public void A_drop_does_not_wake_it()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.AcceptAll("a", "b");
        subscription.Minutes(15);
        subscription.Drop("a");
        AssertStillSuspended(subscription);
    }

    private static void AssertStillSuspended(TestSubscription subscription)
    {
        Assert.Equal(Phase.Suspended, subscription.Phase);
        Assert.Empty(subscription.Open);
        Assert.Null(subscription.FiresAt);
    }
}
