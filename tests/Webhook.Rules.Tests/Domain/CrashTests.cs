using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Recovery from a crash at any point.</summary>
public class CrashTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    [InlineData(10)]
    [InlineData(12)]
    [InlineData(15)]
    public void A_restart_between_any_two_attempts_changes_neither_number_nor_due_time(double minutes)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(minutes);
        subscription.Restart();
        subscription.Minutes(60);
        Assert.Equal(["a +0:00", "a +5:00", "a +10:00", "a +15:00"], subscription.Started);
        Assert.Equal(Phase.Suspended, subscription.Phase);
    }

    [Fact]
    public void A_retry_that_became_due_during_downtime_starts_immediately()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.JumpClock(TimeSpan.FromHours(2));
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(1, subscription.Open.Single().Retry!.Number);
    }

    [Fact]
    public void An_attempt_without_an_outcome_is_repeated_and_does_not_count()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        for (var crash = 0; crash < 10; crash++)
        {
            subscription.Restart();
            Assert.Equal(["a"], subscription.OpenIds);
        }

        Assert.Null(subscription.View.Retry);
        Assert.Empty(subscription.Durable.Attempts);
    }

    [Fact]
    public void An_event_whose_success_was_not_recorded_is_POSTed_again()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Restart();
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_record_committed_just_before_the_crash_is_recovered()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Accept("a"));
        subscription.Restart(surviving: 1);
        subscription.HoldsRecords = false;
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.IsType<Duplicate>(subscription.Accept("a"));
    }

    [Fact]
    public void The_outcome_of_an_attempt_from_before_the_crash_is_ignored()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        var lost = subscription.Open.Single();
        subscription.Restart();
        subscription.Finish(lost, End.Ok);
        subscription.Finish(lost, End.Broken);
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Equal(Phase.Delivering, subscription.Phase);
        Assert.Empty(subscription.Recorded<EventsDelivered>());
    }

    [Fact]
    public void Every_attempt_of_an_event_carries_its_id()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Broken;
        subscription.Accept("a");
        subscription.Minutes(7);
        subscription.Restart();
        subscription.Minutes(60);
        Assert.All(subscription.Posts, p => Assert.Equal("a", p.EventId));
        Assert.All(subscription.Posts, p => Assert.Equal(2, p.Attempt.Event.PayloadRecord));
    }

    [Fact]
    public void An_event_accepted_by_two_nodes_is_queued_once()
    {
        var at = DateTimeOffset.UnixEpoch;
        var settings = new SubscriptionSettings("https://example.com/hook", null, 1, null, null, null);
        SubscriptionEvent[] history =
        [
            new SubscriptionCreated(1, settings, at),
            new EventAccepted("a", at, "{}"u8.ToArray()),
            new EventAccepted("a", at, "{}"u8.ToArray())
        ];
        var state = history.Aggregate(SubscriptionState.Initial, SubscriptionRules.Apply);
        Assert.Equal((1, 2L, 3L), (state.Held.Count, state.Held.Find("a")!.Position, state.LastRecord));
    }
}
