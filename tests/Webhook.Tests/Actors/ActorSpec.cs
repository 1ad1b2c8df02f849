using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Persistence.TestKit;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>One actor on an in-memory journal, in virtual time.</summary>
public abstract class ActorSpec : TestKit
{
    protected const string Id = "customer-1";
    protected static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);
    protected static readonly TimeSpan PassivateAfter = TimeSpan.FromMinutes(2);
    protected static readonly TimeSpan Retention = TimeSpan.FromDays(3);

    private static readonly Config Virtual = ConfigurationFactory.ParseString($"""
        akka.scheduler.implementation = "{typeof(VirtualScheduler).AssemblyQualifiedName}"
        akka.loglevel = WARNING
        # AwaitCondition polls only ten times within this timeout, so use AwaitAssert.
        akka.test.single-expect-default = 10s
        akka.test.filter-leeway = 10s
        akka.test.startup-timeout = 10s
        akka.persistence.journal.plugin = "akka.persistence.journal.test"
        akka.persistence.journal.test.class = "Akka.Persistence.TestKit.TestJournal, Akka.Persistence.TestKit"
        akka.persistence.journal.test.plugin-dispatcher = "akka.actor.default-dispatcher"
        # This timeout runs in virtual time, which a test may advance during a recovery.
        akka.persistence.journal.test.recovery-event-timeout = 720h
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.test"
        akka.persistence.snapshot-store.test.class = "Akka.Persistence.TestKit.TestSnapshotStore, Akka.Persistence.TestKit"
        akka.persistence.snapshot-store.test.plugin-dispatcher = "akka.actor.default-dispatcher"
        """);

    private const int AdmittedEvents = 500;

    private bool _hasRequestedPassivation;

    protected ActorSpec()
        : base(Virtual)
    {
        Parent = CreateTestProbe("shard");
        Region = CreateTestProbe("region");
        Posts = new FakePostQueue(() => Time.Now);
        Surroundings = new FakeSurroundings(Region.Ref);
        var memory = new MemoryBudget(long.MaxValue);
        Services = new SubscriptionServices(
            new DeliveryPolicy(Interval, 3, 10_000, Retention, AllowHttp: true),
            PassivateAfter,
            Node: "127.0.0.1:4053",
            Posts,
            Vaults.Shared,
            new SemaphoreSlim(AdmittedEvents),
            new WebhookMeter(Measured.Meters),
            Measured.CreateRecorder(),
            new DeliveryLog(NullLogger<DeliveryLog>.Instance, TimeProvider.System),
            new StoppedActors(new RepairRounds(), memory),
            new PostBackoffs(Interval),
            Region: Surroundings,
            Operators: Surroundings,
            Pruner: Surroundings,
            List: Surroundings,
            memory,
            LostRecords: Surroundings);
    }

    /// <summary>What the next actor gets, and shares with those before it. A test replaces what it is about.</summary>
    protected SubscriptionServices Services { get; set; }

    protected RepairRounds Rounds => Services.Stopped.Rounds;

    internal FakePostQueue Posts { get; }

    internal FakeSurroundings Surroundings { get; }

    internal Measured Measured { get; } = new();

    protected TestProbe Parent { get; }

    protected TestProbe Region { get; }

    protected ITestJournal Journal => TestJournal.FromRef(Akka.Persistence.Persistence.Instance.Apply(Sys).JournalFor(null));

    protected VirtualScheduler Time => (VirtualScheduler)Sys.Scheduler;

    /// <summary>Events that wait for the journal.</summary>
    protected int Admitted => AdmittedEvents - Services.Admission.CurrentCount;

    protected IReadOnlyList<SubscriptionListRow> Rows => [.. Surroundings.Rows];

    protected IActorRef StartActor(string id = Id)
    {
        // A slow actor repeats its request during ExpectSleep, and ChildActorOf would take that for its reply.
        while (_hasRequestedPassivation && Parent.HasMessages)
        {
            Parent.ExpectMsg<Passivate>();
        }

        _hasRequestedPassivation = false;
        var actor = Parent.ChildActorOf(SubscriptionActor.Props(id, Services));
        Watch(actor);
        return actor;
    }

    /// <summary>An actor whose subscription exists.</summary>
    protected IActorRef StartSubscription(int maxInFlight = 1)
    {
        var actor = StartActor();
        actor.Tell(
            new PutSubscription(
                Id, SettingsChange.None with { CallbackUrl = "http://endpoint.test/hook", MaxInFlight = maxInFlight }, false),
            TestActor);
        ExpectMsg<SubscriptionStored>();
        return actor;
    }

    /// <summary>Stops the actor without any message to it, as a restarting shard does.</summary>
    protected void Stop(IActorRef actor)
    {
        Sys.Stop(actor);
        ExpectTerminated(actor);
    }

    /// <summary>Waits until the actor has taken all earlier messages. Unlike a query, this does not affect the actor.</summary>
    protected void AwaitMailbox(IActorRef actor)
    {
        actor.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
    }

    /// <summary>Stops the actor as a crash would, and starts another on the same journal.</summary>
    protected IActorRef Restart(IActorRef actor)
    {
        Stop(actor);
        return StartOnAnotherNode();
    }

    /// <summary>Starts an actor that gets nothing from earlier incarnations but their journal.</summary>
    protected IActorRef StartOnAnotherNode()
    {
        Services = Services with
        {
            Stopped = new StoppedActors(new RepairRounds(), Services.Memory),
            Backoffs = new PostBackoffs(Interval),
        };
        return StartActor();
    }

    protected static AcceptEvent Event(int number, string content = "{}") => new(Id, $"event-{number}", System.Text.Encoding.UTF8.GetBytes(content));

    protected void Accept(IActorRef actor, int number)
    {
        actor.Tell(Event(number), TestActor);
        Assert.Equal($"event-{number}", ExpectMsg<Accepted>().EventId);
    }

    protected SubscriptionView View(IActorRef actor)
    {
        actor.Tell(new GetSubscription(Id), TestActor);
        return ExpectMsg<SubscriptionView>();
    }

    /// <summary>Waits until the actor is in <paramref name="phase"/>.</summary>
    protected SubscriptionView AwaitPhase(IActorRef actor, Phase phase)
    {
        SubscriptionView view = View(actor);
        AwaitAssert(() =>
        {
            view = View(actor);
            Assert.Equal(phase, view.Phase);
        });
        return view;
    }

    /// <summary>Makes the actor write its buffered deliveries. The query ensures that it has set the timer.</summary>
    protected void EndCoalescingWindow(IActorRef actor)
    {
        View(actor);
        Time.Advance(Services.Policy.CoalescingDelay);
    }

    /// <summary>Waits until the actor has nothing to send. Advances the clock, so that deliveries are recorded.</summary>
    protected SubscriptionView AwaitIdle(IActorRef actor)
    {
        SubscriptionView view = View(actor);
        AwaitAssert(() =>
        {
            Time.Advance(Services.Policy.CoalescingDelay);
            view = View(actor);
            Assert.Equal(Phase.Idle, view.Phase);
        });
        return view;
    }

    /// <summary>The actor has nothing to do at any time to come, and asks to be passivated.</summary>
    protected Passivate ExpectSleep()
    {
        Passivate? asked = null;
        // An actor arms its timeout after it has answered, so time may have moved before that: it is moved again.
        AwaitAssert(() =>
        {
            Time.Advance(PassivateAfter);
            asked = Parent.ExpectMsg<Passivate>(TimeSpan.FromMilliseconds(100));
        });
        Assert.Equal(0, Posts.Unseen);
        _hasRequestedPassivation = true;
        return asked!;
    }

    /// <summary>A query answered after all that was sent before it: what had to begin has begun.</summary>
    protected void ExpectNoPost(IActorRef actor)
    {
        View(actor);
        Assert.Equal(0, Posts.Unseen);
    }
}
