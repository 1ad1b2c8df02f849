using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Replaying and dropping events.</summary>
public class ReplayTests
{
    private static readonly DeliveryPolicy ParksAtOnce = TestSubscription.Standard with { Retries = 0 };

    [Fact]
    public void A_parked_event_is_never_retried_automatically()
    {
        var subscription = Parked("a");
        subscription.Pass(TimeSpan.FromDays(1));
        subscription.Restart();
        subscription.Accept("b");
        Assert.Equal(["b"], subscription.OpenIds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replay_is_rejected_after_an_erasure_or_a_change_of_owner(bool isErased)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.AcceptLessons("a");
        var readAt = Assert.IsType<GenerationStart>(subscription.Do(new GetGenerationStart(TestSubscription.Id))).Latest;
        if (isErased)
        {
            subscription.Erase("a");
        }
        else
        {
            subscription.Cancel();
            subscription.Put(url: TestSubscription.Url, discard: true);
        }

        subscription.TakeSnapshot();
        subscription.Restart();
        var late = new ReplayDeliveredEvent(TestSubscription.Id, "a", "a"u8.ToArray());
        Assert.Equal(CommandError.Conflict, Assert.IsType<CommandRejected>(subscription.Do(late with { ReadAt = readAt })).Reason);
        Assert.Single(subscription.Posts);
        Assert.IsType<Replayed>(subscription.Do(late with { ReadAt = subscription.Durable.LastRecord }));
    }

    [Fact]
    public void A_replay_retries_deferred_events_only_once_regardless_of_its_size()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = post => post.EventId == "x" ? End.Refused : End.Ok;
        subscription.Accept("x");
        subscription.Replay("gone");
        for (var i = 0; i < 50; i++)
        {
            subscription.ReplayDelivered($"event-{i}");
        }

        Assert.Equal(2, subscription.Posts.Count(post => post.EventId == "x"));
        Assert.Equal(52, subscription.Posts.Count);
    }

    [Fact]
    public void A_replay_that_finds_nothing_changes_nothing_while_the_subscription_is_paused()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.Pause();
        var changes = subscription.Changes.Count;
        subscription.Replay("gone");
        Assert.Equal(changes, subscription.Changes.Count);
    }

    [Fact]
    public void A_replay_honors_Retry_After()
    {
        var subscription = TestSubscription.Active(policy: ParksAtOnce);
        subscription.Accept("a");
        subscription.Finish("a", End.Busy(TimeSpan.FromMinutes(10), status: 502));
        subscription.Replay();
        Assert.Empty(subscription.Open);
        subscription.Minutes(10);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_replayed_event_moves_to_the_end_with_its_refusal_count_reset()
    {
        var subscription = Parked("a", "b");
        subscription.Accept("c");
        var answer = Assert.IsType<Replayed>(subscription.Replay("a"));
        Assert.Equal(1, answer.Queued);
        Assert.Equal(["c", "a"], subscription.QueuedIds);
        Assert.Equal(["b"], subscription.ParkedIds);
        Assert.Equal(0, subscription.Durable.Held.Find("a")!.Refusals);
        subscription.Finish("c", End.Ok);
        // The record that accepted the event may expire before the replay's record does.
        var replayed = subscription.Recorded<ParkedEventReplayed>().Single();
        Assert.Equal("a"u8.ToArray(), replayed.Payload.ToArray());
        Assert.Equal(subscription.Recorded<EventAccepted>().First(e => e.EventId == "a").At, replayed.AcceptedAt);
        Assert.Equal(1 + subscription.Journal.IndexOf(replayed), subscription.Open.Single().Attempt.Event.PayloadRecord);
    }

    [Fact]
    public void An_event_dropped_while_waiting_for_a_permit_is_not_sent()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.NoPermits = true;
        subscription.AcceptAll("a", "b");
        subscription.Drop("a");
        Assert.Equal(["b"], subscription.OpenIds);
        Assert.True(subscription.Posts[0].IsWithdrawn);
        Assert.False(subscription.Posts[1].IsWithdrawn);
    }

    [Fact]
    public void Replaying_all_parked_events_keeps_their_order()
    {
        var subscription = Parked("a", "b", "c");
        Assert.Equal(3, Assert.IsType<Replayed>(subscription.Replay()).Queued);
        Assert.Equal(["a", "b", "c"], subscription.QueuedIds);
        Assert.Empty(subscription.ParkedIds);
    }

    [Fact]
    public void A_replay_reports_ids_that_are_not_parked_and_ignores_repeated_ids()
    {
        var subscription = Parked("a");
        var answer = Assert.IsType<Replayed>(subscription.Replay("a", "a", "x"));
        Assert.Equal(1, answer.Queued);
        Assert.Equal(["x"], answer.NotFound);
    }

    [Fact]
    public void A_replay_during_a_pause_only_queues_events()
    {
        var subscription = Parked("a");
        subscription.Pause();
        subscription.Replay();
        subscription.ReplayDelivered("x");
        Assert.Equal(Phase.Paused, subscription.Phase);
        Assert.Equal(["a", "x"], subscription.QueuedIds);
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void A_replay_does_not_end_a_retry_wait()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        var retry = subscription.View.Retry;
        subscription.ReplayDelivered("x");
        Assert.Empty(subscription.Open);
        Assert.Equal(retry, subscription.View.Retry);
    }

    [Fact]
    public void A_replayed_delivery_keeps_its_id_and_respects_the_queue_limits()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("a");
        subscription.Finish("a", End.Ok);
        Assert.Equal(1, Assert.IsType<Replayed>(subscription.ReplayDelivered("a")).Queued);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(CommandError.Full, Assert.IsType<CommandRejected>(subscription.ReplayDelivered("b")).Reason);
    }

    [Fact]
    public void A_replayed_event_keeps_its_acceptance_time_and_gets_a_new_queue_time()
    {
        var subscription = TestSubscription.Active(policy: ParksAtOnce);
        subscription.Accept("a");
        subscription.Finish("a", End.Ok);
        subscription.Minutes(60 * 24);
        subscription.Do(new ReplayDeliveredEvent(TestSubscription.Id, "a", "a"u8.ToArray()) { AcceptedAt = TestSubscription.Epoch });
        subscription.TakeSnapshot();
        subscription.Restart();
        var attempt = subscription.Open.Single().Attempt;
        Assert.Equal((TestSubscription.Epoch, subscription.Now, subscription.Now), (attempt.Event.AcceptedAt, attempt.Event.QueuedAt, attempt.DueAt));
        // The history includes the attempts before the replay.
        var found = Assert.IsType<EventFound>(subscription.Do(new GetEvent(TestSubscription.Id, "a")));
        Assert.Equal((TestSubscription.Epoch, 2), (found.Held!.AcceptedAt, found.PayloadRecord));

        // The replay's record has the payload, so the delivery's record needs no copy.
        subscription.Finish("a", End.Ok);
        Assert.Null(Assert.Single(subscription.Recorded<EventsDelivered>()[^1].Deliveries).Late);
    }

    [Fact]
    public void An_event_that_is_queued_is_not_queued_twice()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.ReplayDelivered("a");
        Assert.Equal(["a"], subscription.QueuedIds);
    }

    [Fact]
    public void Replaying_by_time_range_finds_an_event_parked_since()
    {
        var subscription = Parked("a");
        subscription.ReplayDelivered("a");
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Empty(subscription.ParkedIds);
    }

    [Fact]
    public void Dropping_an_event_removes_it_and_returns_its_last_view()
    {
        var subscription = Parked("a");
        subscription.Accept("b");
        var parked = Assert.IsType<EventView>(subscription.Drop("a"));
        Assert.Equal(("a", "parked", 1), (parked.EventId, parked.State, parked.Refusals));
        Assert.Equal("undelivered", Assert.IsType<EventView>(subscription.Drop("b")).State);
        Assert.Equal(0, subscription.Durable.Held.Count);
        Assert.Equal(0, subscription.Durable.Held.Bytes);
        Assert.Equal(CommandError.NotFound, Assert.IsType<CommandRejected>(subscription.Drop("a")).Reason);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(422)]
    [InlineData(500)]
    public void An_event_dropped_during_its_attempt_does_not_come_back(int status)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Drop("a");
        subscription.Finish("a", status switch { 200 => End.Ok, 422 => End.Refused, _ => End.Broken });
        subscription.Minutes(60);
        Assert.Equal(["a +0:00"], subscription.Started);
        Assert.Equal(0, subscription.Durable.Held.Count);
    }

    [Fact]
    public void An_event_dropped_and_replayed_during_its_attempt_is_not_in_flight_twice()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.Accept("a");
        subscription.Drop("a");
        subscription.ReplayDelivered("a");
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Finish("a", null);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void Events_of_a_cancelled_subscription_can_be_dropped()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Cancel();
        Assert.IsType<EventView>(subscription.Drop("a"));
        Assert.Empty(subscription.QueuedIds);
    }

    [Fact]
    public void A_replay_conflicts_while_another_event_with_the_same_id_is_queued()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "reused");
        var reply = subscription.Do(new ReplayDeliveredEvent(TestSubscription.Id, "reused", "{}"u8.ToArray()) { Number = 1 });
        Assert.Equal(CommandError.Conflict, Assert.IsType<CommandRejected>(reply).Reason);
    }

    private static TestSubscription Parked(params string[] eventIds)
    {
        var subscription = TestSubscription.Active(policy: ParksAtOnce);
        subscription.Pause();
        subscription.AcceptAll([.. eventIds, .. eventIds.Select(id => $"{id}-taken")]);
        subscription.Endpoint = p => eventIds.Contains(p.EventId) ? End.Refused : End.Ok;
        subscription.Resume();
        subscription.Seconds(2);
        subscription.Endpoint = _ => null;
        Assert.Equal(eventIds, subscription.ParkedIds);
        return subscription;
    }

    [Fact]
    public void An_erased_event_is_not_replayed_for_a_node_of_version_0_3()
    {
        var subscription = TestSubscription.Active();
        Assert.Equal(["a"], ((Replayed)subscription.Do(new ReplayDeliveredEvent(TestSubscription.Id, "a", default))!).NotFound);
        Assert.Empty(subscription.Posts);
    }
}
