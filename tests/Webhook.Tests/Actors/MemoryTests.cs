using Akka.Actor;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>A subscription that shares the node's memory with others.</summary>
public sealed class MemoryTests : ActorSpec
{
    private const int Limit = 100_000;
    private readonly MemoryBudget.Share _others;

    public MemoryTests()
    {
        Services = Services with { Memory = new MemoryBudget(Limit) };
        _others = new MemoryBudget.Share(Services.Memory);
    }

    [Fact]
    public void An_unloaded_actor_with_a_large_backlog_rejects_events_but_replies_to_queries_and_retries()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        _others.Hold(EventQueue.None, Limit / 2);
        Posts.Next().Answer(500);
        AwaitAsleep();

        actor.Tell(Event(2), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
        Assert.Equal((Phase.Waiting, 1), (View(actor).Phase, View(actor).Undelivered));
        AwaitAsleep();

        AwaitAssert(() =>
        {
            Time.Advance(Interval / 10);
            Assert.Equal(1, Posts.Unseen);
        });
        var retry = Posts.Next();
        Assert.Equal("event-1", retry.Request.WebhookId);
        retry.Answer(200);
        AwaitIdle(actor);
        Accept(actor, 2);
    }

    [Fact]
    public void An_unloaded_actor_accepts_events_again_once_its_backlog_is_no_longer_large()
    {
        const int limit = 10_000_000;
        Services = Services with { Memory = new MemoryBudget(limit) };
        var others = new MemoryBudget.Share(Services.Memory);
        var actor = StartSubscription();
        Accept(actor, 1);
        others.Hold(EventQueue.None, limit);
        Posts.Next().Answer(500);
        AwaitAsleep(used: 1);

        others.Hold(EventQueue.None, limit / 2);
        Accept(actor, 2);
    }

    [Fact]
    public void An_event_for_an_actor_that_is_queued_for_recovery_is_accepted_although_memory_is_scarce()
    {
        var actor = StartSubscription();
        Sys.Stop(actor);
        ExpectTerminated(actor);
        _others.Hold(EventQueue.None, Limit / 2);
        var recovering = new MemoryBudget.Share(Services.Memory);
        Assert.True(recovering.TryReserve(() => { }));

        actor = StartActor();
        actor.Tell(Event(1), TestActor);
        AwaitAssert(() => Assert.False(((ActorRefWithCell)actor).Underlying.HasMessages));
        recovering.Release();
        ExpectMsg<Accepted>();
    }

    [Fact]
    public void An_actor_does_not_recover_on_the_admission_of_its_former_instance()
    {
        _others.Hold(EventQueue.None, Limit);
        var actor = (IInternalActorRef)StartActor();
        AwaitMailbox(actor);

        actor.Suspend();
        _others.Release();
        _others.Hold(EventQueue.None, Limit);
        actor.Restart(new InvalidOperationException());

        // A recovered actor would know that the subscription does not exist.
        actor.Tell(Event(1), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_backlog_that_is_taken_over_waits_for_room_even_if_a_request_loads_it(bool isRequested)
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next();
        _others.Hold(EventQueue.None, Limit * 3 / 4);

        actor = Restart(actor);
        actor.Tell(Event(2), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
        Assert.Equal((0.75, 0), (Services.Memory.Used, Posts.Unseen));

        if (isRequested)
        {
            ExpectNoPost(actor);
            AwaitAsleep(used: 0.75);
        }

        _others.Hold(EventQueue.None, Limit / 2);
        Assert.Equal("event-1", Posts.Next().Request.WebhookId);
    }

    [Theory]
    [InlineData(Limit, 0)]
    [InlineData(0, 2 * Limit)]
    public void A_full_node_still_loads_the_operators_subscription_and_accepts_its_notifications(int heldBytes, int windowBytes)
    {
        Services = Services with { Memory = new MemoryBudget(Limit, Limit) };
        new MemoryBudget.Share(Services.Memory).Hold(EventQueue.None, heldBytes, windowBytes);
        var actor = StartActor(Ids.Operations);
        var settings = SettingsChange.None with { CallbackUrl = "http://endpoint.test/operations" };
        actor.Tell(new PutSubscription(Ids.Operations, settings, false), TestActor);
        ExpectMsg<SubscriptionStored>();
        Notify(1);

        Posts.Next().Answer(500);
        AwaitAsleep(used: (double)heldBytes / Limit);
        Notify(2);

        void Notify(int number)
        {
            actor.Tell(Event(number) with { SubscriptionId = Ids.Operations, HappenedAt = Time.Now }, TestActor);
            ExpectMsg<Accepted>();
        }
    }

    private void AwaitAsleep(double used = 0.5) => AwaitAssert(() =>
    {
        Time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(used, Services.Memory.Used);
    });

    [Fact]
    public void An_actor_waits_for_memory_before_it_recovers_and_loses_no_request()
    {
        _others.Hold(EventQueue.None, Limit);
        var actor = StartActor();
        actor.Tell(Event(1), TestActor);
        Assert.Equal(RejectReason.Overloaded, ExpectMsg<Rejected>().Reason);
        actor.Tell(new GetSubscription(Id), TestActor);
        ExpectNoMsg(TimeSpan.Zero);
        _others.Release();
        ExpectMsg<CommandRejected>();
    }
}
