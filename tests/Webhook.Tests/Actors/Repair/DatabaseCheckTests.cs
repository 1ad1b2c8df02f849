using Akka.Actor;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>A database check or a recovery that overlaps with a stop, a restart or another writer.</summary>
public sealed class DatabaseCheckTests : ActorSpec
{
    [Fact]
    public async Task A_partly_recovered_state_does_not_replace_the_kept_state()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Stop(actor);
        var kept = Services.Stopped.FindState(Id);
        await Journal.OnRecovery.FailIf(record => record.SequenceNr == 2);

        await ExpectTerminatedAsync(StartActor());

        Assert.Same(kept, Assert.Single(Services.Stopped.States));
    }

    [Fact]
    public void A_failed_repair_does_not_replace_the_kept_state_with_the_recovered_one()
    {
        Stop(StartSubscription());
        var kept = Services.Stopped.FindState(Id);
        Surroundings.OnRepair = _ => Task.FromException<RepairDecision>(new TimeoutException());

        ExpectTerminated(StartActor());

        Assert.Same(kept, Assert.Single(Services.Stopped.States));
    }

    [Fact]
    public void An_actor_recovers_again_if_the_journal_has_grown_during_its_repair()
    {
        Stop(StartSubscription());
        Surroundings.OnRepair = known => Task.FromResult(new RepairDecision(RepairAction.None, known.State.LastRecord + 1));

        var actor = StartActor();

        Region.ExpectMsg<GetSubscription>();
        ExpectTerminated(actor);
    }

    [Fact]
    public void A_hand_off_stops_the_actor_although_it_becomes_idle_during_the_check()
    {
        var actor = StartSubscription();
        var check = new TaskCompletionSource<RepairDecision>();
        Surroundings.OnRepair = _ => check.Task;

        actor.Tell(HandOff.Instance);
        actor.Tell(ReceiveTimeout.Instance);
        AwaitMailbox(actor);
        check.SetResult(new RepairDecision(RepairAction.None, LastRecord: 1));

        ExpectTerminated(actor);
    }

    [Fact]
    public void The_result_of_a_former_instances_check_does_not_end_the_current_check()
    {
        var actor = StartSubscription();
        Surroundings.OnRepair = _ => new TaskCompletionSource<RepairDecision>().Task;
        Rounds.Begin();
        actor.Tell(DatabaseLostRecords.Instance);

        actor.Tell(new DatabaseChecked(Instance: 0, SubscriptionState.Initial, new RepairDecision(RepairAction.None, 1), null));
        AwaitMailbox(actor);

        Assert.True(Rounds.Status.IsRepairing);
    }

    [Fact]
    public void A_delivered_event_is_no_duplicate_until_the_check_for_a_suspected_loss_has_ended()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        var check = new TaskCompletionSource<RepairDecision>();
        Surroundings.OnRepair = _ => check.Task;
        Rounds.Begin();
        actor.Tell(DatabaseLostRecords.Instance);

        actor.Tell(Event(1), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);

        check.SetResult(new RepairDecision(RepairAction.None, LastRecord: 3));
        AwaitAssert(() => Assert.False(Rounds.Status.IsRepairing));
        actor.Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
    }

    [Fact]
    public void An_actor_whose_passivation_was_ignored_makes_up_for_the_check_that_it_missed()
    {
        var actor = StartSubscription();
        ExpectSleep();
        Rounds.Begin();
        actor.Tell(DatabaseLostRecords.Instance);
        actor.Tell(new Rerouted(new GetSubscription(Id)), TestActor);
        ExpectMsg<SubscriptionView>();

        Time.Advance(TimeSpan.FromSeconds(5));

        AwaitAssert(() => Assert.False(Rounds.Status.IsRepairing));
    }

    [Fact]
    public void The_end_of_a_former_instances_payload_deletion_does_not_restart_the_actor()
    {
        var actor = StartSubscription();
        Surroundings.OnRepair = _ => new TaskCompletionSource<RepairDecision>().Task;

        actor.Tell(new PayloadsDeleted(Instance: 0, Failure: null));
        AwaitMailbox(actor);

        Assert.Empty(Services.Stopped.States);
    }

    [Fact]
    public void An_actor_that_kept_running_after_a_check_leaves_its_state_for_the_next_failover()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Rounds.Begin();
        actor.Tell(DatabaseLostRecords.Instance);
        AwaitAssert(() => Assert.False(Rounds.Status.IsRepairing));

        Stop(actor);

        Assert.NotNull(Assert.Single(Services.Stopped.States).Snapshot.State.Held.Find("event-1"));
    }
}
