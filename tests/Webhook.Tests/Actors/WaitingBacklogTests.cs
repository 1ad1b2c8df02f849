using Akka.Actor;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>Three large backlogs that are waiting, in the order of their ids, on a node that has room for none.</summary>
public sealed class WaitingBacklogTests : ActorSpec
{
    private const int Limit = 100_000;
    private const int NoRoom = Limit * 3 / 4;
    private const int RoomForOne = NoRoom - 1;
    private const int Events = 3;

    private static readonly string[] Customers = [Id, "customer-2", "customer-3"];
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly MemoryBudget.Share _others;
    private readonly Dictionary<string, IActorRef> _actors = [];

    public WaitingBacklogTests()
    {
        Services = Services with
        {
            Memory = new MemoryBudget(Limit),
            Policy = Services.Policy with { CoalescingDelay = TimeSpan.Zero },
        };
        _others = new MemoryBudget.Share(Services.Memory);
    }

    [Fact]
    public async Task A_backlog_whose_page_is_open_keeps_its_place_and_recovers_only_for_requests_and_its_turn()
    {
        const int polls = 20;
        StartBacklogs();
        var recoveries = 0;
        await Journal.OnRecovery.FailIf(record =>
        {
            Interlocked.Add(ref recoveries, record.SequenceNr == 1 ? 1 : 0);
            return false;
        });

        for (var poll = 0; poll < polls; poll++)
        {
            Assert.Equal(Events, View(_actors[Id]).Undelivered);
            AwaitUnloaded(Id);
            Time.Advance(TimeSpan.FromSeconds(1));
        }

        Time.Advance(10 * Interval);
        Assert.Equal(0, Posts.Unseen);
        _others.Hold(EventQueue.None, RoomForOne);
        ExpectDrained(Customers);
        Assert.Equal(polls + Customers.Length, recoveries);
    }

    [Fact]
    public void A_healthy_customers_event_does_not_wait_behind_polls_of_backlogs()
    {
        var healthy = StartActor("healthy");
        var settings = SettingsChange.None with { CallbackUrl = "http://endpoint.test/hook" };
        healthy.Tell(new PutSubscription("healthy", settings, false), TestActor);
        ExpectMsg<SubscriptionStored>();
        Stop(healthy);
        StartBacklogs();
        var earlierPoll = new MemoryBudget.Share(Services.Memory);
        Assert.True(earlierPoll.TryReserve(() => { }, RecoveryPriority.Request));
        Assert.True(new MemoryBudget.Share(Services.Memory).TryReserve(() => { }, RecoveryPriority.Background));
        _actors[Id].Tell(new GetSubscription(Id), TestActor);
        AwaitMailbox(_actors[Id]);

        StartActor("healthy").Tell(Event(1) with { SubscriptionId = "healthy" }, TestActor);

        ExpectMsg<Accepted>();
        earlierPoll.Release();
        ExpectMsg<SubscriptionView>();
    }

    [Fact]
    public void A_backlog_whose_turn_comes_while_a_request_has_loaded_it_sends_first()
    {
        StartBacklogs();
        Surroundings.OnRepair = _ => new TaskCompletionSource<RepairDecision>().Task;
        View(_actors["customer-3"]);
        View(_actors[Id]);

        _others.Hold(EventQueue.None, RoomForOne);
        ExpectDrained(Customers);
    }

    [Fact]
    public void Backlogs_that_are_asked_to_wait_a_minute_let_a_waiting_backlog_in()
    {
        StartBacklogs();
        _others.Hold(EventQueue.None, RoomForOne);
        foreach (var id in Customers[..2])
        {
            Posts.Next().Answer(200);
            var post = Posts.Next();
            Assert.Equal(id, post.Request.SubscriptionId);
            post.Answer(429, TimeSpan.FromMinutes(1));
        }

        ExpectDrained("customer-3");
    }

    [Fact]
    public void A_backlog_that_is_handed_off_leaves_its_turn_to_the_next()
    {
        StartBacklogs();
        _actors[Id].Tell(HandOff.Instance);
        ExpectTerminated(_actors[Id]);

        _others.Hold(EventQueue.None, RoomForOne);
        ExpectDrained("customer-2", "customer-3");
    }

    [Fact]
    public void A_backlog_whose_actor_crashes_joins_the_line_again()
    {
        StartBacklogs();
        var crashing = (IInternalActorRef)_actors[Id];
        crashing.Suspend();
        crashing.Restart(new InvalidOperationException());
        View(crashing);

        _others.Hold(EventQueue.None, RoomForOne);
        ExpectDrained("customer-2", "customer-3", Id);
    }

    private void StartBacklogs()
    {
        Array.ForEach(Customers, StoreBacklog);
        // An unloaded subscription would keep its state for an hour after its creation.
        Time.Advance(TimeSpan.FromHours(1));
        Services = Services with { Stopped = new StoppedActors(new RepairRounds(), Services.Memory) };
        _others.Hold(EventQueue.None, NoRoom);
        foreach (var id in Customers)
        {
            _actors[id] = StartActor(id);
            View(_actors[id]);
            AwaitUnloaded(id);
        }
    }

    private void StoreBacklog(string id)
    {
        var actor = StartActor(id);
        var settings = SettingsChange.None with { CallbackUrl = "http://endpoint.test/hook" };
        actor.Tell(new PutSubscription(id, settings, false), TestActor);
        ExpectMsg<SubscriptionStored>();
        for (var number = 1; number <= Events; number++)
        {
            actor.Tell(Event(number) with { SubscriptionId = id }, TestActor);
            ExpectMsg<Accepted>();
        }

        Posts.Next();
        Stop(actor);
    }

    private void AwaitUnloaded(string id)
    {
        AwaitAssert(() => Assert.Equal((double)NoRoom / Limit, Services.Memory.Used), interval: PollInterval);
        AwaitMailbox(_actors[id]);
    }

    private void ExpectDrained(params string[] ids)
    {
        foreach (var id in ids)
        {
            for (var number = 1; number <= Events; number++)
            {
                var post = Posts.Next();
                Assert.Equal((id, $"event-{number}"), (post.Request.SubscriptionId, post.Request.WebhookId));
                post.Answer(200);
            }
        }
    }
}
