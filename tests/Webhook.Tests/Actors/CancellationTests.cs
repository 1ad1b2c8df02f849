using Akka.Actor;
using Akka.Persistence;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Actors;

public sealed class CancellationTests : ActorSpec
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_subscription_cancelled_by_an_older_version_keeps_its_events_until_the_retention_sweep(bool isOver, int undelivered)
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Sys.Stop(actor);
        ExpectTerminated(actor);
        Write(3, new SubscriptionCancelled(Time.Now));

        Time.Advance(Retention * 2);
        actor = StartActor();
        Assert.Equal((Phase.Cancelled, 1), (View(actor).Phase, View(actor).Undelivered));
        if (isOver)
        {
            actor.Tell(new DeleteExpired(Id, Time.Now), TestActor);
            ExpectMsg<ExpiredDeleted>();
        }

        Assert.Equal(undelivered, Create(Restart(actor)).Undelivered);
    }

    [Fact]
    public void A_cancelled_subscription_keeps_its_events_until_the_retention_expires()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Cancel(actor);
        Time.Advance(Retention - TimeSpan.FromMinutes(1));
        actor.Tell(new DeleteExpired(Id, Time.Now - Retention), TestActor);
        ExpectMsg<ExpiredDeleted>();
        actor = Restart(actor);
        Assert.Equal(1, Create(actor).Undelivered);
        Cancel(actor);
        Time.Advance(Retention);
        Assert.Equal(0, Create(actor).Undelivered);
    }

    private void Cancel(IActorRef actor)
    {
        actor.Tell(new CancelSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
    }

    private SubscriptionView Create(IActorRef actor)
    {
        actor.Tell(new PutSubscription(Id, SettingsChange.None with { CallbackUrl = "http://endpoint.test/hook" }, null), TestActor);
        return ExpectMsg<SubscriptionStored>().View;
    }

    /// <summary>Writes a record as an earlier version did.</summary>
    private void Write(long sequence, SubscriptionEvent happened)
    {
        var writer = CreateTestProbe();
        var record = new Persistent(happened, sequence, SubscriptionActor.PersistenceIdOf(Id), writerGuid: "earlier");
        Akka.Persistence.Persistence.Instance.Apply(Sys).JournalFor(null).Tell(new WriteMessages([new AtomicWrite(record)], writer.Ref, 1), writer.Ref);
        writer.ExpectMsg<WriteMessagesSuccessful>();
    }
}
