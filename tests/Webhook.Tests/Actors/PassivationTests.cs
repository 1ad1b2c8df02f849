using Akka.Actor;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

public sealed class PassivationTests : ActorSpec
{
    [Fact]
    public void An_actor_with_nothing_to_do_asks_to_be_passivated_and_stops_when_the_shard_agrees()
    {
        var actor = StartSubscription();
        Passivated(actor);
        actor.Tell(StopPassivated.Instance);
        ExpectTerminated(actor);
    }

    [Fact]
    public void An_ignored_passivation_request_is_repeated()
    {
        var actor = StartSubscription();
        Passivated(actor);
        Assert.IsType<StopPassivated>(ExpectSleep().StopMessage);
        Assert.IsType<StopPassivated>(ExpectSleep().StopMessage);
        actor.Tell(StopPassivated.Instance);
        ExpectTerminated(actor);
    }

    [Fact]
    public void An_actor_with_a_pending_retry_is_not_passivated()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        Time.Advance(PassivateAfter * 2);
        View(actor);
        View(actor);
        Parent.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_command_that_arrives_after_Passivate_goes_back_to_the_region_with_its_sender()
    {
        var actor = StartSubscription();
        Passivated(actor);
        actor.Tell(Event(1), TestActor);
        var back = Region.ExpectMsg<Rerouted>();
        Assert.Equal(Event(1).EventId, Assert.IsType<AcceptEvent>(back.Message).EventId);
        Assert.Equal(TestActor, Region.LastSender);
        actor.Tell(StopPassivated.Instance);
        ExpectTerminated(actor);
        StartActor().Tell(back, TestActor);
        ExpectMsg<Accepted>();
        Posts.Next();
    }

    [Fact]
    public void The_list_row_is_updated_when_the_parked_count_changes()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        for (var refusal = 0; refusal < Services.Policy.Retries; refusal++)
        {
            Posts.Next().Answer(422);
            AwaitPhase(actor, Phase.Idle);
            if (refusal == 0)
            {
                Accept(actor, 2);
                Posts.Next().Answer(200);
                AwaitIdle(actor);
            }

            Time.Advance(Interval);
        }

        Posts.Next().Answer(422);
        AwaitAssert(() => Assert.Equal(1, Rows[^1].Parked));
        actor.Tell(new DropEvent(Id, "event-1"), TestActor);
        ExpectMsg<EventView>();
        AwaitAssert(() => Assert.Equal(0, Rows[^1].Parked));
    }

    [Fact]
    public void A_rerouted_message_that_returns_to_the_same_incarnation_cancels_the_passivation()
    {
        var actor = StartSubscription();
        Passivated(actor);
        actor.Tell(Event(1), TestActor);
        actor.Tell(Region.ExpectMsg<Rerouted>(), TestActor);
        ExpectMsg<Accepted>();
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        Passivated(actor);
    }

    [Fact]
    public void The_summary_row_is_reported_when_phase_or_settings_change_and_not_for_each_event()
    {
        var actor = StartSubscription();
        for (var i = 1; i <= 20; i++)
        {
            Accept(actor, i);
            Posts.Next().Answer(200);
        }

        AwaitIdle(actor);
        var row = Assert.Single(Rows);
        Assert.Equal((Id, "endpoint.test", "Idle", 1), (row.Id, row.Host, row.Phase, row.Generation));
        Accept(actor, 21);
        Posts.Next().Answer(401);
        AwaitPhase(actor, Phase.Waiting);
        Assert.Equal("Waiting", Rows[^1].Phase);
        Assert.NotNull(Rows[^1].DueAt);
    }

    [Fact]
    public void An_idle_subscription_writes_its_list_row_at_passivation_and_a_waiting_one_immediately()
    {
        var actor = Restart(StartSubscription());
        var before = Rows.Count;
        Accept(actor, 1);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        Assert.Equal(before, Rows.Count);
        Passivated(actor);
        Assert.Equal(before + 1, Rows.Count);
        // What a crash kept from the table is in the row then, whatever it was.
        Assert.Equal((Id, "Idle", 0), (Rows[^1].Id, Rows[^1].Phase, Rows[^1].Undelivered));
        actor = Restart(actor);
        Accept(actor, 2);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        before = Rows.Count;
        actor = Restart(actor);
        View(actor);
        Assert.Equal("Waiting", Rows[before].Phase);
    }

    [Fact]
    public void A_subscription_that_stays_active_writes_its_list_row_after_the_passivation_timeout()
    {
        var actor = Restart(StartSubscription());
        var before = Rows.Count;
        for (var i = 1; i <= 4; i++)
        {
            // The reply to a query precedes the write, so ask twice.
            View(actor);
            View(actor);
            Assert.Equal(i < 4 ? before : before + 1, Rows.Count);
            Time.Advance(PassivateAfter * 0.4);
        }
    }

    private void Passivated(IActorRef actor)
    {
        View(actor);
        Assert.IsType<StopPassivated>(ExpectSleep().StopMessage);
    }
}
