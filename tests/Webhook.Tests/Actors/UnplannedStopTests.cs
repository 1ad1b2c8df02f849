using Akka.Actor;
using Akka.Cluster.Sharding;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Actors;

/// <summary>A shard that restarts stops its actors without any message to them.</summary>
public sealed class UnplannedStopTests : ActorSpec
{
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
    public void A_passivated_actor_leaves_nothing()
    {
        var actor = StartSubscription();
        actor.Tell(ExpectSleep().StopMessage);
        ExpectTerminated(actor);
        Assert.Empty(Services.Stopped.States);
    }

    [Fact]
    public void An_actor_that_is_handed_off_while_the_database_is_unavailable_leaves_its_state()
    {
        var actor = StartSubscription();
        Surroundings.OnRestore = _ => Task.FromException<long>(new TimeoutException());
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
        Surroundings.OnRestore = known => Task.FromResult<long>(known.State.Held.Count);
        actor.Tell(DatabaseLostRecords.Instance);
        Parent.ExpectMsg<Passivate>();
        Region.ExpectMsg<GetSubscription>();
    }

    private void Stop(IActorRef actor)
    {
        Sys.Stop(actor);
        ExpectTerminated(actor);
    }
}
