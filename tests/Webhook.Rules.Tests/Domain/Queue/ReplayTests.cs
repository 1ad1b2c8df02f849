using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Sent again, or dropped for good.</summary>
public class ReplayTests
{
    private static readonly DeliveryPolicy ParksAtOnce = TestSubscription.Standard with { Retries = 0 };

    [Fact]
    public void A_parked_event_is_never_sent_by_itself()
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
    public void What_was_read_for_a_replay_before_another_owner_came_or_a_learner_was_erased_is_not_sent(bool isErased)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.Accept("a");
        var readAt = Assert.IsType<GenerationStart>(subscription.Do(new GetGenerationStart(TestSubscription.Id))).Latest;
        if (isErased)
        {
            subscription.Do(new EraseEvents(TestSubscription.Id, ["a"]));
        }
        else
        {
            subscription.Cancel();
            subscription.Put(url: "https://example.net/other", discard: true);
        }

        subscription.TakeSnapshot();
        subscription.Restart();
        var late = new ReplayDeliveredEvent(TestSubscription.Id, "a", "a"u8.ToArray());
        Assert.Equal(CommandFault.Conflict, Assert.IsType<CommandRejected>(subscription.Do(late with { ReadAt = readAt })).Reason);
        Assert.Single(subscription.Posts);
        Assert.IsType<Replayed>(subscription.Do(late with { ReadAt = subscription.Durable.Sequence }));
    }

    [Fact]
    public void A_refused_event_is_tried_again_once_for_a_replay_however_many_events_that_has()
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
    public void A_replay_that_finds_nothing_leaves_no_record_while_the_subscription_is_paused()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Refused);
        subscription.Pause();
        var records = subscription.Journal.Count;
        subscription.Replay("gone");
        Assert.Equal(records, subscription.Journal.Count);
    }

    [Fact]
    public void A_replay_does_not_cut_short_the_time_that_the_endpoint_asked_for()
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
    public void A_replayed_event_goes_to_the_end_with_its_refusals_forgotten()
    {
        var subscription = Parked("a", "b");
        subscription.Accept("c");
        var answer = Assert.IsType<Replayed>(subscription.Replay("a"));
        Assert.Equal(1, answer.Queued);
        Assert.Equal(["c", "a"], subscription.OutboxIds);
        Assert.Equal(["b"], subscription.ParkedIds);
        Assert.Equal(0, subscription.Durable.Held.Find("a")!.Refusals);
        subscription.Finish("c", End.Ok);
        // The record that accepted it may be gone by the time this one's retention begins.
        var replayed = subscription.Recorded<ParkedEventReplayed>().Single();
        Assert.Equal("a"u8.ToArray(), replayed.Payload.ToArray());
        Assert.Equal(subscription.Recorded<EventAccepted>().First(e => e.EventId == "a").At, replayed.AcceptedAt);
        Assert.Equal(1 + subscription.Journal.IndexOf(replayed), subscription.Open.Single().Attempt.Event.PayloadRecord);
    }

    [Fact]
    public void An_event_that_is_dropped_while_its_POST_waits_for_a_place_is_not_sent()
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
    public void All_that_are_parked_are_queued_in_order()
    {
        var subscription = Parked("a", "b", "c");
        Assert.Equal(3, Assert.IsType<Replayed>(subscription.Replay()).Queued);
        Assert.Equal(["a", "b", "c"], subscription.OutboxIds);
        Assert.Empty(subscription.ParkedIds);
    }

    [Fact]
    public void Ids_that_are_not_parked_are_named_and_a_repeated_one_counts_once()
    {
        var subscription = Parked("a");
        var answer = Assert.IsType<Replayed>(subscription.Replay("a", "a", "x"));
        Assert.Equal(1, answer.Queued);
        Assert.Equal(["x"], answer.NotFound);
    }

    [Fact]
    public void While_paused_replay_queues()
    {
        var subscription = Parked("a");
        subscription.Pause();
        subscription.Replay();
        subscription.ReplayDelivered("x");
        Assert.Equal(Phase.Paused, subscription.Phase);
        Assert.Equal(["a", "x"], subscription.OutboxIds);
        Assert.Empty(subscription.Open);
    }

    [Fact]
    public void While_it_waits_replay_starts_nothing()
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
    public void A_delivered_event_is_sent_again_under_its_id_and_respects_the_bounds()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("a");
        subscription.Finish("a", End.Ok);
        Assert.Equal(1, Assert.IsType<Replayed>(subscription.ReplayDelivered("a")).Queued);
        Assert.Equal(["a"], subscription.OpenIds);
        Assert.Equal(CommandFault.Full, Assert.IsType<CommandRejected>(subscription.ReplayDelivered("b")).Reason);
    }

    [Fact]
    public void An_event_that_is_sent_again_keeps_the_time_of_its_first_acceptance_and_its_wait_begins_anew()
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
        // All of its attempts are shown, those before the replay too.
        var found = Assert.IsType<EventFound>(subscription.Do(new GetEvent(TestSubscription.Id, "a")));
        Assert.Equal((TestSubscription.Epoch, 2), (found.Held!.AcceptedAt, found.PayloadRecord));

        // The record of its replay has the payload, so that of its delivery needs no copy.
        subscription.Finish("a", End.Ok);
        Assert.Null(Assert.Single(subscription.Recorded<EventsDelivered>()[^1].Deliveries).Late);
    }

    [Fact]
    public void An_event_that_is_queued_is_not_queued_twice()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.ReplayDelivered("a");
        Assert.Equal(["a"], subscription.OutboxIds);
    }

    [Fact]
    public void Replaying_by_time_range_finds_an_event_parked_since()
    {
        var subscription = Parked("a");
        subscription.ReplayDelivered("a");
        Assert.Equal(["a"], subscription.OutboxIds);
        Assert.Empty(subscription.ParkedIds);
    }

    [Fact]
    public void A_dropped_event_is_gone_and_the_answer_shows_it_as_it_was()
    {
        var subscription = Parked("a");
        subscription.Accept("b");
        var parked = Assert.IsType<EventView>(subscription.Drop("a"));
        Assert.Equal(("a", "parked", 1), (parked.EventId, parked.State, parked.Refusals));
        Assert.Equal("undelivered", Assert.IsType<EventView>(subscription.Drop("b")).State);
        Assert.Equal(0, subscription.Durable.Held.Count);
        Assert.Equal(0, subscription.Durable.Held.Bytes);
        Assert.Equal(CommandFault.NotFound, Assert.IsType<CommandRejected>(subscription.Drop("a")).Reason);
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
    public void An_event_dropped_and_replayed_during_its_attempt_is_not_POSTed_beside_itself()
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
    public void A_cancelled_subscription_s_events_can_still_be_dropped()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Cancel();
        Assert.IsType<EventView>(subscription.Drop("a"));
        Assert.Empty(subscription.OutboxIds);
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
    public void An_event_whose_payload_was_erased_is_not_sent_though_a_node_of_version_0_3_asks_for_it()
    {
        var subscription = TestSubscription.Active();
        Assert.Equal(["a"], ((Replayed)subscription.Do(new ReplayDeliveredEvent(TestSubscription.Id, "a", default))!).NotFound);
        Assert.Empty(subscription.Posts);
    }
}
