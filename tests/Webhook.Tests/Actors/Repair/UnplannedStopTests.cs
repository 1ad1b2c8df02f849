using Akka.Actor;
using Akka.Cluster.Sharding;
using Npgsql;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Actors;

/// <summary>A shard that restarts stops its actors without any message to them.</summary>
public sealed class UnplannedStopTests : ActorSpec
{
    private static readonly RepairDecision Restored = new(RepairAction.Restore, LastRecord: 0);

    [Fact]
    public void An_actor_that_is_stopped_leaves_its_state_even_if_it_had_only_recovered_it()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        for (var incarnation = 0; incarnation < 2; incarnation++)
        {
            Stop(actor);
            Assert.NotNull(Assert.Single(Services.Stopped.States).Snapshot.State.Held.Find("event-1"));
            Assert.True(Services.Memory.Used > 0);
            View(actor = StartActor());
            Assert.Empty(Services.Stopped.States);
        }
    }

    [Fact]
    public void Node_is_repairing_until_a_check_that_started_after_the_latest_loss_has_succeeded()
    {
        var actor = StartSubscription();
        var check = new TaskCompletionSource<RepairDecision>();
        var checks = 0;
        Surroundings.OnRepair = _ => ++checks == 1 ? check.Task : Task.FromException<RepairDecision>(new TimeoutException());
        SuspectLoss(actor);
        SuspectLoss(actor);
        check.SetResult(new RepairDecision(RepairAction.None, LastRecord: 1));
        AdvanceUntil(() => checks > 2);
        Assert.True(Rounds.Status.IsRepairing);

        Surroundings.OnRepair = _ => check.Task;
        AdvanceUntil(() => !Rounds.Status.IsRepairing);

        void AdvanceUntil(Func<bool> condition) => AwaitAssert(() =>
        {
            Time.Advance(TimeSpan.FromSeconds(5));
            Assert.True(condition());
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stopped_state_needs_a_repair_only_if_a_loss_was_suspected_since_its_last_check(bool stopsFirst)
    {
        Rounds.Begin();
        var actor = StartSubscription();
        if (stopsFirst)
        {
            Stop(actor);
        }

        Assert.False(Rounds.Status.IsRepairing);
        Rounds.Begin();
        if (!stopsFirst)
        {
            Stop(actor);
        }

        Assert.True(Rounds.Status.IsRepairing);
        View(StartActor());
        Assert.False(Rounds.Status.IsRepairing);
    }

    [Fact]
    public void Full_disk_during_a_repair_is_reported_until_the_repair_succeeds()
    {
        var actor = StartSubscription();
        var full = new PostgresException("could not extend file", "ERROR", "ERROR", PostgresErrorCodes.DiskFull);
        Surroundings.OnRepair = _ => Task.FromException<RepairDecision>(full);
        SuspectLoss(actor);
        AwaitAssert(() => Assert.Same(full, InFlightWrites.Get(Sys).PersistentFailure));

        Surroundings.OnRepair = _ => Task.FromResult(Restored);
        actor.Tell(DatabaseLostRecords.Instance);
        AwaitAssert(() => Assert.Null(InFlightWrites.Get(Sys).PersistentFailure));
    }

    [Fact]
    public void A_passivated_actor_that_only_got_events_leaves_nothing_but_the_time_of_its_last_write()
    {
        var actor = StartSubscription();
        Time.Advance(TimeSpan.FromSeconds(1));
        actor.Tell(new PauseSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        var changedAt = Time.Now;
        AwaitPassivation(actor);
        Time.Advance(TimeSpan.FromHours(1));
        Accept(actor = StartActor(), 1);
        var writtenAt = Time.Now;

        AwaitPassivation(actor);

        Assert.Null(Services.Stopped.FindState(Id));
        Rounds.Begin();
        Assert.Equal(new WriteTimes(writtenAt, changedAt), Rounds.Status.Unrepairable);
    }

    [Fact]
    public void A_changed_subscription_is_restored_although_it_was_passivated_twice()
    {
        AwaitPassivation(StartSubscription());
        var actor = StartActor();
        View(actor);
        AwaitPassivation(actor);
        Assert.False(Rounds.Status.IsRepairing);
        Rounds.Begin();
        Assert.True(Rounds.Status.IsRepairing);
        Surroundings.OnRepair = _ => Task.FromResult(Restored);

        ExpectTerminated(StartActor());

        Assert.False(Rounds.Status.IsRepairing);
        Assert.Equal(default, Rounds.Status.Unrepairable);
        Assert.Equal(Time.Now, Assert.Single(Services.Stopped.States).Written.LastChange);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_state_that_cannot_be_restored_is_unrepairable_and_is_resent_only_if_it_was_never_verified(
        bool isPassivated, int statesToResend)
    {
        var actor = StartSubscription();
        actor.Tell(new PauseSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        var changedAt = Time.Now;
        Accept(actor, 1);
        (isPassivated ? AwaitPassivation : (Action<IActorRef>)Stop)(actor);
        var kept = Services.Stopped.FindState(Id)!;
        var lacking = kept.Snapshot.State.Held.Find("event-1")! with { EventId = "lost", Position = 99 };
        Services.Stopped.Remove(kept);
        var snapshot = kept.Snapshot with { State = kept.Snapshot.State with { Held = EventQueue.None.Enqueue(lacking) } };
        if (isPassivated)
        {
            Services.Stopped.Changed.Add(new(Id, snapshot, kept.Lineage, Time.Now)
            {
                WasVerified = true,
                Written = kept.Written,
                Copy = Rounds.TrackState(0),
            });
        }
        else
        {
            Services.Stopped.AddState(Id, snapshot, kept.Lineage, Time.Now, written: kept.Written);
        }

        Surroundings.OnRepair = known => Task.FromResult(new RepairDecision(RepairAction.Resend, known.State.LastRecord));

        View(StartActor());

        Assert.Equal(changedAt, Rounds.Status.Unrepairable.LastChange);
        Assert.Equal(statesToResend, Services.Stopped.States.Count);
    }

    [Fact]
    public void An_actor_that_is_handed_off_while_the_database_is_unavailable_leaves_its_state()
    {
        var actor = StartSubscription();
        Surroundings.OnRepair = _ => Task.FromException<RepairDecision>(new TimeoutException());
        actor.Tell(HandOff.Instance);
        ExpectTerminated(actor);
        Assert.Single(Services.Stopped.States);
    }

    [Fact]
    public void The_backoff_doubles_with_each_stop_that_loses_the_outcome_of_a_POST()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        foreach (var seconds in new[] { 2, 4, 8 })
        {
            Posts.Next();
            Stop(actor);
            ExpectNoPost(actor = StartActor());
            Time.Advance(TimeSpan.FromSeconds(seconds) - TimeSpan.FromMilliseconds(1));
            ExpectNoPost(actor);
            Time.Advance(TimeSpan.FromMilliseconds(1));
        }

        Posts.Next();
    }

    [Fact]
    public void A_waiting_actor_restores_its_records_as_soon_as_its_node_finds_a_loss()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        Surroundings.OnRepair = _ => Task.FromResult(Restored);
        actor.Tell(DatabaseLostRecords.Instance);
        Parent.ExpectMsg<Passivate>();
        Region.ExpectMsg<GetSubscription>();
    }

    [Fact]
    public void A_failed_check_is_retried_without_a_write()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next();
        var checks = 0;
        Surroundings.OnRepair = _ => ++checks < 3 ? Task.FromException<RepairDecision>(new TimeoutException()) : Task.FromResult(Restored);
        actor.Tell(DatabaseLostRecords.Instance);
        AwaitAssert(() =>
        {
            Time.Advance(TimeSpan.FromSeconds(5));
            Assert.True(Parent.HasMessages);
        });
        Parent.ExpectMsg<Passivate>();
    }

    [Theory]
    [InlineData("restored")]
    [InlineData("failed")]
    [InlineData("stopped")]
    public void Requests_that_wait_for_a_repair_hold_admission_permits_until_it_ends(string end)
    {
        var repair = new TaskCompletionSource<RepairDecision>();
        Surroundings.OnRepair = _ => repair.Task;
        Services = Services with { Admission = new SemaphoreSlim(2) };
        var known = new SubscriptionSnapshot(SubscriptionState.Initial with { LastRecord = 7 }, []);
        Services.Stopped.AddState(Id, known, Lineage.None, Time.Now);
        var actor = StartActor();
        actor.Tell(Event(1), TestActor);
        actor.Tell(new Rerouted(Event(2)), TestActor);
        actor.Tell(Event(3), TestActor);
        ExpectOverloaded(3);
        actor.Tell(new GetSubscription(Id), TestActor);
        Assert.Equal(CommandError.Unavailable, ExpectMsg<CommandRejected>().Reason);

        switch (end)
        {
            case "restored":
                repair.SetResult(Restored);
                Region.ExpectMsg<GetSubscription>();
                Assert.All([1, 2], number => Assert.Equal($"event-{number}", ((AcceptEvent)Region.ExpectMsg<Rerouted>().Message).EventId));
                break;
            case "failed":
                repair.SetException(new TimeoutException());
                Array.ForEach([1, 2], ExpectOverloaded);
                break;
            default:
                Sys.Stop(actor);
                Array.ForEach([1, 2], ExpectOverloaded);
                break;
        }

        ExpectTerminated(actor);
        Assert.Equal(2, Services.Admission.CurrentCount);
        Assert.Single(Services.Stopped.States);

        void ExpectOverloaded(int number) => ExpectMsg<Rejected>(r => r.Reason == RejectReason.Overloaded && r.EventId == $"event-{number}");
    }

    [Fact]
    public void Requests_and_a_hand_off_that_arrive_during_a_repair_are_handled_after_it()
    {
        Stop(StartSubscription());
        var repair = new TaskCompletionSource<RepairDecision>();
        Surroundings.OnRepair = _ => repair.Task;
        Services = Services with { Admission = new SemaphoreSlim(1) };
        var actor = StartActor();
        actor.Tell(Event(1), TestActor);
        actor.Tell(HandOff.Instance);
        actor.Tell(Event(2), TestActor);
        ExpectMsg<Rejected>();
        Posts.HasPermits = false;
        repair.SetResult(new RepairDecision(RepairAction.None, LastRecord: 1));
        ExpectMsg<Accepted>();
        ExpectTerminated(actor);
        Assert.Equal(1, Services.Admission.CurrentCount);
        Assert.Empty(Services.Stopped.States);
    }

    [Theory]
    [InlineData(RepairAction.None, 2)]
    [InlineData(RepairAction.Resend, 1)]
    public void An_idle_actor_whose_journal_another_writer_has_continued_is_restarted_instead_of_passivated(
        RepairAction action, long lastRecord)
    {
        var actor = StartSubscription();
        Surroundings.OnRepair = _ => Task.FromResult(new RepairDecision(action, lastRecord));
        ExpectSleep();
        Region.ExpectMsg<GetSubscription>();
        ExpectTerminated(actor);
        Assert.Single(Services.Stopped.States);
    }

    private void AwaitPassivation(IActorRef actor)
    {
        actor.Tell(ExpectSleep().StopMessage);
        ExpectTerminated(actor);
    }

    private void SuspectLoss(IActorRef actor)
    {
        Rounds.Begin();
        actor.Tell(DatabaseLostRecords.Instance);
        View(actor);
    }
}
