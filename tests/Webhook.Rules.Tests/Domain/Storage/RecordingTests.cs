using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>What must be durable before the next POST starts.</summary>
public class RecordingTests
{
    [Fact]
    public void The_next_POST_may_start_before_the_record_of_a_success_is_durable()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.Equal(["a", "b"], subscription.QueuedIds);
    }

    [Fact]
    public void At_most_64_successes_may_be_unrecorded()
    {
        var subscription = TestSubscription.Active();
        for (var i = 0; i < 70; i++)
        {
            subscription.Accept($"e{i}");
        }

        subscription.HoldsRecords = true;
        for (var i = 0; i < 64; i++)
        {
            subscription.Finish($"e{i}", End.Ok);
        }

        Assert.Empty(subscription.Open);
        subscription.Confirm(1);
        Assert.Equal(["e64"], subscription.OpenIds);
    }

    [Fact]
    public void A_success_may_be_unrecorded_for_at_most_100_ms()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Pass(TimeSpan.FromMilliseconds(100));
        subscription.Finish("b", End.Ok);
        Assert.Equal(["c", "d"], subscription.OpenIds);
        subscription.Pass(TimeSpan.FromMilliseconds(1));
        subscription.Finish("c", End.Ok);
        Assert.Equal(["d"], subscription.OpenIds);
        subscription.AcceptAll("e");
        subscription.Confirm();
        Assert.Equal(["d", "e"], subscription.OpenIds);
    }

    [Fact]
    public void Successes_that_come_in_while_one_is_being_written_share_a_record()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.Finish("c", End.Ok);
        subscription.Confirm();
        Assert.Equal([1, 2], subscription.Recorded<EventsDelivered>().Select(e => e.Deliveries.Count));
    }

    [Fact]
    public void A_delivery_shares_a_record_with_an_event_that_follows_quickly()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        Assert.Equal(["a", "b"], subscription.QueuedIds);
        subscription.Pass(TimeSpan.FromMilliseconds(79));
        subscription.Accept("c");
        var shared = Assert.IsType<EventsAccepted>(subscription.Journal[^1]);
        Assert.Equal(["a", "b"], shared.Delivered!.Deliveries.Select(d => d.Attempt.EventId));
        Assert.Equal(["c"], subscription.QueuedIds);
        Assert.Equal(["c"], subscription.OpenIds);
        Assert.Equal((2, subscription.Journal.Count), (subscription.Durable.Delivered, subscription.Durable.LastRecord));
        Assert.Empty(subscription.InFlight.Unrecorded);
    }

    [Fact]
    public void A_lone_delivery_is_recorded_after_80_ms()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.Pass(TimeSpan.FromMilliseconds(79));
        Assert.Empty(subscription.Recorded<EventsDelivered>());
        subscription.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Equal(2, Assert.Single(subscription.Recorded<EventsDelivered>()).Deliveries.Count);
        Assert.Empty(subscription.QueuedIds);
    }

    [Fact]
    public void A_search_for_a_learner_does_not_report_a_buffered_delivery_as_queued()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Coalescing);
        var search = new GetHeldEvents(TestSubscription.Id, Parked: false, After: 0, 10)
        {
            Learner = new LearnerKey("ann@example.com", null),
        };
        subscription.Accept("a", """{"user":{"email":"ann@example.com"}}""");
        Assert.Single(Assert.IsType<EventList>(subscription.Do(search)).Events);

        subscription.Finish("a", End.Ok);

        Assert.Empty(Assert.IsType<EventList>(subscription.Do(search)).Events);
        Assert.Equal(1, subscription.Durable.Delivered);
    }

    [Fact]
    public void At_every_spacing_receipts_and_POSTs_are_immediate_and_deliveries_are_recorded_within_the_window()
    {
        var window = TestSubscription.Coalescing.CoalescingDelay;
        for (var gap = TimeSpan.Zero; gap <= 3 * window; gap += window / 8)
        {
            var subscription = TestSubscription.Active(policy: TestSubscription.Coalescing);
            for (var sent = 0; sent < 4; sent++)
            {
                Assert.IsType<Accepted>(subscription.Accept($"e{sent}"));
                subscription.Finish($"e{sent}", End.Ok);
                Assert.Equal(sent, subscription.Durable.Delivered);
                subscription.Pass(gap);
                Assert.Equal(gap < window ? sent : sent + 1, subscription.Durable.Delivered);
            }
        }
    }

    [Fact]
    public void A_success_that_ends_a_wait_is_recorded_at_once()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Finish("a", End.Unreached);
        subscription.Minutes(5);
        subscription.Finish("a", End.Ok);
        Assert.Single(subscription.Recorded<EventsDelivered>());
    }

    [Fact]
    public void At_most_32_deliveries_are_buffered()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Coalescing);
        subscription.AcceptAll([.. Enumerable.Range(0, 40).Select(i => $"e{i}")]);
        for (var i = 0; i < 31; i++)
        {
            subscription.Finish($"e{i}", End.Ok);
        }

        Assert.Empty(subscription.Recorded<EventsDelivered>());
        subscription.Finish("e31", End.Ok);
        Assert.Equal(32, Assert.Single(subscription.Recorded<EventsDelivered>()).Deliveries.Count);
    }

    [Fact]
    public void Buffered_deliveries_are_written_before_a_command()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Finish("a", End.Ok);
        subscription.Pause();
        Assert.IsType<EventsDelivered>(subscription.Journal[^2]);
        Assert.IsType<SubscriptionPaused>(subscription.Journal[^1]);
    }

    [Fact]
    public void A_rejected_event_does_not_flush_buffered_deliveries()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Finish("a", End.Ok);
        Assert.IsType<Duplicate>(subscription.Accept("b"));
        Assert.Empty(subscription.Recorded<EventsDelivered>());
        Assert.Equal(1, subscription.Waiting);
    }

    [Fact]
    public void Buffered_deliveries_free_queue_space_for_a_new_event()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Coalescing with { EventLimit = 2 });
        subscription.AcceptAll("a", "b");
        subscription.Finish("a", End.Ok);
        Assert.IsType<Accepted>(subscription.Accept("c"));
    }

    [Theory]
    [InlineData(422)]
    [InlineData(500)]
    public void Every_other_outcome_is_durable_before_the_next_POST(int status)
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptAll("a", "b", "c");
        subscription.Put(url: "https://example.com/other");
        subscription.HoldsRecords = true;
        subscription.Finish("a", status == 422 ? End.Refused : End.Broken);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Minutes(60);
        Assert.Equal(["b"], subscription.OpenIds);
        subscription.Confirm();
        Assert.Equal(2, subscription.Open.Count());
    }

    [Fact]
    public void A_success_before_a_failure_is_recorded_before_it()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.Finish("c", End.Broken);
        subscription.Finish("d", End.Ok);
        subscription.Confirm();
        Assert.Equal(Phase.Waiting, subscription.Phase);
        Assert.Equal(["c"], subscription.QueuedIds);
        var deliveries = subscription.Recorded<EventsDelivered>().SelectMany(e => e.Deliveries);
        Assert.Equal([true, true, false], deliveries.Select(d => d.ResetsRetries));
    }

    [Fact]
    public void Nothing_starts_between_a_decision_to_pause_and_its_record()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        Assert.Null(subscription.Pause());
        subscription.Confirm(1);
        Assert.Empty(subscription.Open);
        subscription.Resume();
        subscription.Confirm(1);
        Assert.Empty(subscription.Open);
        subscription.Confirm(1);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_stopping_actor_starts_nothing()
    {
        var subscription = TestSubscription.Active();
        subscription.NoPermits = true;
        subscription.Accept("a");
        var plan = DeliveryPlanner.Next(subscription.Durable, subscription.Ahead, InFlightAttempts.None with { IsStopping = true }, subscription.Now);
        Assert.Empty(plan.Start);
        Assert.Null(plan.NextRetry);
    }

    [Fact]
    public void A_delivery_that_ends_while_another_is_being_written_is_not_repeated()
    {
        var subscription = TestSubscription.Brisk();
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Pass(subscription.Policy.CoalescingDelay);
        subscription.Finish("b", End.Ok);
        subscription.Confirm();
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void The_oldest_unrecorded_delivery_still_blocks_attempts_after_an_earlier_record_is_confirmed()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.HoldsRecords = true;
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.Seconds(1);
        subscription.Finish("c", End.Ok);
        subscription.Confirm(1);
        Assert.Empty(subscription.Open);
        subscription.Confirm();
        Assert.Equal(["d"], subscription.OpenIds);
    }

    [Fact]
    public void A_hand_off_records_buffered_deliveries_immediately()
    {
        var subscription = TestSubscription.Brisk();
        subscription.Finish("a", End.Ok);
        subscription.Finish("b", End.Ok);
        subscription.HandOff();
        Assert.Empty(subscription.QueuedIds);
        Assert.True(subscription.HasStopped);
    }

    [Fact]
    public void A_pause_withdraws_a_POST_that_is_waiting_for_a_permit_before_the_pause_is_durable()
    {
        var subscription = TestSubscription.Active();
        subscription.NoPermits = true;
        subscription.Accept("a");
        subscription.HoldsRecords = true;
        subscription.Pause();
        Assert.True(Assert.Single(subscription.Posts).IsWithdrawn);
    }
}
