using Akka.Actor;
using Akka.Cluster.Sharding;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>A subscription on a node whose budget for deduplication windows is full.</summary>
public sealed class WindowUnloadingTests : ActorSpec
{
    private const int Budget = 100_000;

    private readonly MemoryBudget.Share _others;
    private double _othersUsed;

    public WindowUnloadingTests()
    {
        var memory = new MemoryBudget(long.MaxValue, Budget);
        Services = Services with { Memory = memory, Stopped = new StoppedActors(new RepairRounds(), memory) };
        _others = new MemoryBudget.Share(memory);
    }

    /// <summary>The subscription has just been created, so its unloaded state may still count against the budget.</summary>
    private bool IsLoaded => Services.Memory.WindowsUsed > _othersUsed && Services.Stopped.Changed.Find(Id) is null;

    [Fact]
    public void An_idle_actor_passivates_early_but_only_after_a_successful_database_check()
    {
        var actor = StartIdle();
        var checks = 0;
        Surroundings.OnRepair = known => Interlocked.Increment(ref checks) == 1
            ? Task.FromException<RepairDecision>(new TimeoutException())
            : Task.FromResult(new RepairDecision(RepairAction.None, known.State.LastRecord));
        var startedAt = Time.Now;

        Fill(1);
        AwaitAssert(() =>
        {
            // Keeps the clock from running ahead of a slow actor.
            AwaitMailbox(actor);
            Time.Advance(TimeSpan.FromSeconds(2));
            Assert.True(Parent.HasMessages);
        });

        Parent.ExpectMsg<Passivate>();
        Assert.Equal(2, checks);
        Assert.True(Time.Now - startedAt < PassivateAfter);
        actor.Tell(StopPassivated.Instance);
        ExpectTerminated(actor);
        Assert.Empty(Services.Stopped.States);
        Fill(0);
        StartActor().Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
    }

    [Fact]
    public void A_check_that_began_before_a_suspected_loss_is_repeated_before_the_unload()
    {
        StartIdle();
        var checks = 0;
        Surroundings.OnRepair = known =>
        {
            if (Interlocked.Increment(ref checks) == 1)
            {
                Rounds.Begin();
            }

            return Task.FromResult(new RepairDecision(RepairAction.None, known.State.LastRecord));
        };

        Fill(1);
        Parent.ExpectMsg<Passivate>();
        Assert.Equal(2, checks);
    }

    [Fact]
    public void An_event_that_arrives_during_the_check_keeps_the_actor_in_memory()
    {
        var actor = StartIdle();
        var check = new TaskCompletionSource<RepairDecision>();
        RepairDecision? decision = null;
        Surroundings.OnRepair = known =>
        {
            decision = new RepairDecision(RepairAction.None, known.State.LastRecord);
            return check.Task;
        };
        Fill(1);
        AwaitAssert(() => Assert.NotNull(decision));

        Accept(actor, 2);
        check.SetResult(decision!);

        Assert.Equal("event-2", Posts.Next().Request.WebhookId);
        Assert.Equal(Phase.Delivering, View(actor).Phase);
        Parent.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void An_unloaded_actor_recognizes_duplicates_and_retries_on_time()
    {
        var actor = StartWaiting();
        var dueAt = Time.Now + Interval;
        Fill(1.1);
        AwaitAssert(() => Assert.False(IsLoaded));

        actor.Tell(Event(1), TestActor);
        ExpectMsg<Duplicate>();
        AwaitUnloaded(actor);

        Time.AdvanceTo(dueAt - TimeSpan.FromSeconds(1));
        Assert.Equal((false, 0), (IsLoaded, Posts.Unseen));
        Time.AdvanceTo(dueAt);
        Assert.Equal(dueAt, Posts.Next().StartedAt);
    }

    [Fact]
    public void An_unloaded_actor_remembers_which_probes_have_failed()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Accept(actor, 2);
        Accept(actor, 3);
        Posts.Next().Answer(500);
        var first = Posts.Next();
        first.Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        Fill(1);
        AwaitUnloaded(actor);

        Time.Advance(Interval);
        Posts.Next().Answer(500);

        Assert.Equal(("event-3", "event-2"), (first.Request.WebhookId, Posts.Next().Request.WebhookId));
    }

    [Fact]
    public void Jobs_wait_for_room_until_an_event_loads_the_subscription()
    {
        var actor = RestartWithFullBudget(StartIdle());
        var jobs = CreateTestProbe();
        actor.Tell(new GetSubscription(Id) { IsJob = true }, jobs);
        actor.Tell(new GetSettings(Id) { IsJob = true }, jobs);
        actor.Tell(new DeleteExpired(Id, Time.Now - Retention), jobs);
        AwaitMailbox(actor);
        // A recovery that the jobs had started would still be running.
        jobs.ExpectNoMsg(TimeSpan.FromMilliseconds(500));
        Assert.False(IsLoaded);

        Accept(actor, 2);

        jobs.ExpectMsg<SubscriptionView>();
        jobs.ExpectMsg<StoredSettings>();
        jobs.ExpectMsg<ExpiredDeleted>();
    }

    [Fact]
    public void A_restart_above_the_budget_keeps_its_retry_time()
    {
        var actor = StartWaiting();
        var dueAt = Time.Now + Interval;
        actor = RestartWithFullBudget(actor);
        var isChecked = false;
        Surroundings.OnRepair = known =>
        {
            isChecked = true;
            return Task.FromResult(new RepairDecision(RepairAction.None, known.State.LastRecord));
        };

        Fill(1.2);
        AwaitAssert(() => Assert.True(isChecked));
        AwaitUnloaded(actor);

        Time.AdvanceTo(dueAt - TimeSpan.FromSeconds(1));
        Assert.Equal(0, Posts.Unseen);
        Time.AdvanceTo(dueAt);
        Assert.Equal(dueAt, Posts.Next().StartedAt);
    }

    [Fact]
    public void An_actor_with_a_state_to_repair_does_not_wait_for_room()
    {
        var actor = StartWaiting();
        Sys.Stop(actor);
        ExpectTerminated(actor);
        Assert.True(IsLoaded, "The kept state's window counts.");

        Fill(1.3);
        StartActor();

        AwaitAssert(() => Assert.Empty(Services.Stopped.States));
    }

    [Fact]
    public void At_the_hard_limit_an_unloaded_subscription_rejects_events_immediately()
    {
        var actor = StartWaiting();
        Fill(1.5);
        AwaitUnloaded(actor);

        actor.Tell(Event(2), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);

        Fill(1.4);
        Accept(actor, 2);
    }

    private void Fill(double share)
    {
        _others.Hold(EventQueue.None, 0, (long)(share * Budget));
        _othersUsed = (double)(long)(share * Budget) / Budget;
    }

    private IActorRef StartIdle()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        return actor;
    }

    private IActorRef StartWaiting()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        return actor;
    }

    private IActorRef RestartWithFullBudget(IActorRef actor)
    {
        Sys.Stop(actor);
        ExpectTerminated(actor);
        Services.Stopped.Remove(Services.Stopped.FindState(Id)!);
        Fill(1.25);
        return StartActor();
    }

    /// <summary>Also waits for the next instance, which sets the timer for the retry.</summary>
    private void AwaitUnloaded(IActorRef actor)
    {
        AwaitAssert(() => Assert.False(IsLoaded));
        AwaitMailbox(actor);
    }
}
