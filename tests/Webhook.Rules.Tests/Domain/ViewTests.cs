using CsCheck;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>The subscription view: phase, retry state and next due time.</summary>
public class ViewTests
{
    [Fact]
    public void A_fresh_subscription_is_idle_and_has_nothing_due()
    {
        Assert.Equal(
            new SubscriptionView(TestSubscription.Id, 1, TestSubscription.Url, false, false, 1, Phase.Idle, 0, 0, 0, null, null, "node:4053"),
            TestSubscription.Active().View with { QueueLimit = 0 });
    }

    [Fact]
    public void The_phases_follow_an_event_through_failure_and_success()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        Assert.Equal(Phase.Delivering, subscription.Phase);
        subscription.Finish("a", End.Broken);
        Assert.Equal(Phase.Waiting, subscription.Phase);
        subscription.Minutes(5);
        Assert.Equal(Phase.Delivering, subscription.Phase);
        subscription.Finish("a", End.Ok);
        Assert.Equal(Phase.Idle, subscription.Phase);
        Assert.Equal(1, subscription.View.Delivered);
    }

    [Fact]
    public void The_retry_view_shows_number_total_due_time_and_last_error()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        for (var number = 1; number <= 3; number++)
        {
            subscription.Finish("a", number == 2 ? End.Timeout : End.Broken);
            Assert.Equal(
                new RetryView(
                    number,
                    3,
                    TestSubscription.Epoch.AddMinutes(5 * number),
                    number == 2 ? "No answer within 15 s." : "HTTP 500 Internal Server Error.")
                {
                    ErrorKind = number == 2 ? ErrorKind.NoResponse : ErrorKind.Other,
                },
                subscription.View.Retry);
            Assert.Equal(TestSubscription.Epoch.AddMinutes(5 * number), subscription.View.NextDueAt);
            subscription.Minutes(5);
        }

        subscription.Finish("a", End.Broken);
        Assert.Equal(new RetryView(3, 3, null, "HTTP 500 Internal Server Error."), subscription.View.Retry);
        Assert.Null(subscription.View.NextDueAt);
    }

    [Fact]
    public void A_deferred_event_leaves_the_subscription_idle_with_a_due_time()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        Assert.Equal(
            (Phase.Idle, 1, (DateTimeOffset?)TestSubscription.Epoch.AddMinutes(5)),
            (subscription.Phase, subscription.View.Undelivered, subscription.View.NextDueAt));
        Assert.Null(subscription.View.Retry);
    }

    [Fact]
    public void A_retry_with_only_deferred_events_waits_for_the_first_deferral()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.Accept("a");
        subscription.Minutes(4);
        subscription.Accept("b");
        subscription.Finish("b", End.Refused);
        subscription.Finish("a", End.Broken);
        Assert.Equal(TestSubscription.Epoch.AddMinutes(5), subscription.View.NextDueAt);
        subscription.Drop("a");
        Assert.Equal(TestSubscription.Epoch.AddMinutes(9), subscription.View.NextDueAt);
        subscription.Minutes(2);
        Assert.Equal(Phase.Idle, subscription.Phase);
        subscription.Minutes(3);
        Assert.Equal(["b +9:00"], subscription.Started.Skip(2));
    }

    [Fact]
    public void After_a_resume_the_last_error_stays_until_a_success()
    {
        var subscription = TestSubscription.Suspended();
        subscription.Resume();
        Assert.Equal(new RetryView(0, 3, null, "HTTP 500 Internal Server Error."), subscription.View.Retry);
        subscription.Finish("a", End.Ok);
        Assert.Null(subscription.View.Retry);
    }

    [Fact]
    public void A_view_shows_only_durable_state()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        var query = new GetSubscription(TestSubscription.Id);
        Assert.Equal(0, Assert.IsType<SubscriptionView>(subscription.Do(query)).Undelivered);
        subscription.Confirm();
        Assert.Equal(1, Assert.IsType<SubscriptionView>(subscription.Do(query)).Undelivered);
    }

    [Fact]
    public void Parked_and_queued_events_are_counted_separately()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.AcceptAll("a", "b", "c", "taken");
        subscription.Finish("a", End.Refused);
        subscription.Finish("taken", End.Ok);
        Assert.Equal((2, 1), (subscription.View.Undelivered, subscription.View.Parked));
    }

    [Fact]
    public void Only_the_last_20_attempts_of_a_large_batch_are_kept() =>
        Gen.Select(Gen.Int[0, 25], Gen.Int[1, 64]).Seeded().Sample((before, together) =>
        {
            var alone = Enumerable.Range(0, before).Select(i => new EventsDelivered([Delivery(i)], TestSubscription.Epoch));
            var all = new EventsDelivered([.. Enumerable.Range(before, together).Select(Delivery)], TestSubscription.Epoch);
            var state = alone.Append(all).Aggregate(SubscriptionState.Initial, SubscriptionRules.Apply);
            Assert.Equal(
                Enumerable.Range(0, before + together).TakeLast(20).Select(i => $"e{i}"), state.Attempts.Select(a => a.EventId));
            Assert.Equal(before + together, state.Delivered);

            static EventDelivered Delivery(int i) =>
                new(new AttemptRecord($"e{i}", i, TestSubscription.Epoch, 1, Outcome.Delivered, 200, null, "", false), true);
        });

    [Fact]
    public void The_latest_twenty_attempts_are_kept_whatever_their_outcome()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        for (var i = 0; i < 24; i++)
        {
            subscription.Accept($"e{i}");
        }

        subscription.Endpoint = _ => End.Timeout;
        subscription.Accept("late");
        Assert.Equal(20, subscription.Durable.Attempts.Length);
        Assert.Equal(("e5", "late"), (subscription.Durable.Attempts[0].EventId, subscription.Durable.Attempts[^1].EventId));
        Assert.True(subscription.Durable.LastTimedOut);
    }

    [Fact]
    public void Events_are_paged_by_position()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c");
        var first = Page(subscription, after: 0);
        Assert.Equal(["a", "b"], first.Events.Select(e => e.EventId));
        var second = Page(subscription, first.Next!.Value);
        Assert.Equal(["c"], second.Events.Select(e => e.EventId));
        Assert.Null(second.Next);
    }

    private static EventList Page(TestSubscription subscription, long after) =>
        Assert.IsType<EventList>(subscription.Do(new GetHeldEvents(TestSubscription.Id, Parked: false, after, Limit: 2)));
}
