using Akka.Actor;
using Akka.Persistence;
using Webhook.Cluster.Actors;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

public sealed class DurabilityTests : ActorSpec
{
    [Fact]
    public void An_id_sent_twice_in_one_burst_is_accepted_once_and_then_a_duplicate()
    {
        var actor = StartSubscription();
        actor.Tell(Event(1), TestActor);
        actor.Tell(Event(1), TestActor);
        actor.Tell(Event(1, """{"other":1}"""), TestActor);
        ExpectMsg<Accepted>();
        ExpectMsg<Duplicate>();
        Assert.Equal(RejectReason.Conflict, ExpectMsg<Rejected>().Reason);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        actor.Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
        actor = Restart(actor);
        actor.Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
        ExpectNoPost(actor);
    }

    [Fact]
    public void A_buffered_delivery_is_persisted_with_the_next_event()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Accept(actor, 2);
        Posts.Next().Answer(200);
        Assert.Equal(0, View(actor).Delivered);
        // No time passes: nothing but the event brings the record about.
        Accept(actor, 3);
        Assert.Equal(1, View(actor).Delivered);
        Posts.Next();
        actor = Restart(actor);
        Assert.Equal((1, 2), (View(actor).Delivered, View(actor).Undelivered));
        Assert.Equal("event-2", Posts.Next().Request.WebhookId);
    }

    [Fact]
    public void A_buffered_delivery_gets_its_full_coalescing_window_when_an_earlier_timer_fires()
    {
        var part = Services.Policy.CoalescingDelay * 0.6;
        var actor = StartSubscription();
        Accept(actor, 1);
        Accept(actor, 2);
        Posts.Next().Answer(200);
        View(actor);
        Time.Advance(part);
        Accept(actor, 3);
        Posts.Next().Answer(200);
        // The record of the third told of the first; the timer that was set for it goes off now.
        Assert.Equal(1, View(actor).Delivered);
        Time.Advance(part);
        // A repeat is answered behind all that is being written by then.
        actor.Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
        Assert.Equal(1, View(actor).Delivered);
        Time.Advance(part);
        AwaitAssert(() => Assert.Equal(2, View(actor).Delivered));
    }

    [Fact]
    public void A_replay_or_search_starts_only_once_buffered_deliveries_are_in_the_journal()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        actor.Tell(new GetGenerationStart(Id), TestActor);
        var before = ExpectMsg<GenerationStart>().Latest;
        Posts.Next().Answer(200);
        actor.Tell(new GetGenerationStart(Id), TestActor);
        Assert.Equal(before + 1, ExpectMsg<GenerationStart>().Latest);
        Assert.Equal(0, View(actor).Undelivered);
    }

    [Fact]
    public async Task A_query_that_waits_for_a_failing_write_is_rejected_as_unavailable()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        await Journal.OnWrite.Fail();
        Posts.Next().Answer(200);
        actor.Tell(new GetGenerationStart(Id), TestActor);
        Assert.Equal(CommandError.Unavailable, ExpectMsg<CommandRejected>().Reason);
    }

    [Fact]
    public void A_buffered_delivery_survives_a_rejected_event()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Accept(actor, 2);
        Posts.Next().Answer(200);
        while (Services.Admission.Wait(0))
        {
        }

        actor.Tell(Event(3), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
        Assert.Equal(0, View(actor).Delivered);
        Time.Advance(Services.Policy.CoalescingDelay);
        AwaitAssert(() => Assert.Equal(1, View(actor).Delivered));
    }

    [Fact]
    public async Task An_event_whose_write_fails_gets_no_Accepted_and_may_be_sent_again()
    {
        var actor = StartSubscription();
        await Journal.OnWrite.Fail();
        actor.Tell(Event(1), TestActor);
        FishForMessage(m => m is Rejected { Reason: RejectReason.Overloaded });
        ExpectTerminated(actor);
        Assert.Equal(0, Admitted);
        await Journal.OnWrite.Pass();
        Accept(StartActor(), 1);
        Posts.Next();
    }

    [Fact]
    public async Task A_duplicate_that_arrives_during_a_delivery_write_does_not_prevent_passivation()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        var gate = new TaskCompletionSource();
        var held = new HeldJournal(gate.Task);
        await Journal.OnWrite.SetInterceptorAsync(held);
        Posts.Next().Answer(200);
        EndCoalescingWindow(actor);
        AwaitAssert(() => Assert.Equal(1, held.Count));
        actor.Tell(Event(1), TestActor);
        View(actor);
        gate.SetResult();
        ExpectMsg<Duplicate>();
        ExpectSleep();
    }

    [Fact]
    public async Task A_journal_reply_to_an_earlier_incarnation_does_not_cause_concurrent_writes()
    {
        var actor = StartSubscription();
        Watch(actor);
        Sys.Stop(actor);
        ExpectTerminated(actor);
        var (recovery, write) = (new TaskCompletionSource(), new TaskCompletionSource());
        var held = new HeldJournal(write.Task);
        await Journal.OnRecovery.SetInterceptorAsync(new HeldJournal(recovery.Task));
        await Journal.OnWrite.SetInterceptorAsync(held);
        actor = StartActor();
        actor.Tell(Event(1), TestActor);
        actor.Tell(WriteMessagesSuccessful.Instance, ActorRefs.NoSender);
        actor.Tell(Event(2), TestActor);
        recovery.SetResult();
        View(actor);
        AwaitAssert(() => Assert.Equal(1, held.Count));
        View(actor);
        Assert.Equal(1, held.Count);
        write.SetResult();
        ExpectMsg<Accepted>();
        ExpectMsg<Accepted>();
    }

    [Fact]
    public async Task A_rejected_write_stops_the_actor()
    {
        var actor = StartSubscription();
        await Journal.OnWrite.Reject();
        actor.Tell(Event(1), TestActor);
        FishForMessage(m => m is Rejected { Reason: RejectReason.Overloaded });
        ExpectTerminated(actor);
        await Journal.OnWrite.Pass();
        Accept(StartActor(), 1);
    }

    [Fact]
    public void An_event_beyond_the_admission_limit_gets_Overloaded()
    {
        var actor = StartSubscription();
        while (Services.Admission.Wait(0))
        {
        }

        actor.Tell(Event(1), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
        Services.Admission.Release();
        Accept(actor, 1);
    }

    [Fact]
    public void Recovery_from_a_snapshot_loses_nothing()
    {
        var actor = StartSubscription();
        actor.Tell(new PauseSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        for (var i = 0; i < 500; i++)
        {
            actor.Tell(Event(i), TestActor);
        }

        ReceiveN(500);
        // A sweep replies only after it has saved a snapshot.
        actor.Tell(new DeleteExpired(Id, Time.Now - Retention), TestActor);
        ExpectMsg<ExpiredDeleted>();
        actor = Restart(actor);
        Assert.Equal(500, View(actor).Undelivered);
        actor.Tell(Event(499), TestActor);
        ExpectMsg<Duplicate>();
        actor.Tell(new ResumeSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        for (var i = 0; i < 500; i++)
        {
            var post = Posts.Next();
            Assert.Equal($"event-{i}", post.Request.WebhookId);
            post.Answer(200);
        }

        Assert.Equal(500, AwaitIdle(actor).Delivered);
        actor = Restart(actor);
        Assert.Equal(500, View(actor).Delivered);
        ExpectNoPost(actor);
    }

    [Fact]
    public void A_hand_off_records_the_attempt_in_flight_and_rejects_new_events()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Accept(actor, 2);
        var post = Posts.Next();
        actor.Tell(HandOff.Instance);
        actor.Tell(Event(3), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
        post.Answer(200);
        ExpectTerminated(actor);
        actor = StartActor();
        Assert.Equal("event-2", Posts.Next().Request.WebhookId);
        Assert.Equal(1, View(actor).Delivered);
    }

    [Fact]
    public void A_hand_off_gives_up_a_hanging_attempt_after_15_seconds_and_the_event_is_sent_again()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next();
        actor.Tell(HandOff.Instance);
        View(actor);
        Time.Advance(TimeSpan.FromSeconds(15));
        ExpectTerminated(actor);
        StartOnAnotherNode();
        Assert.Equal("event-1", Posts.Next().Request.WebhookId);
    }
}
