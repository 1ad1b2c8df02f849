using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Persistence.TestKit;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Actors;

/// <summary>What a subscription has deleted from the journal, and when.</summary>
public sealed class RetentionTests : ActorSpec
{
    private readonly ConcurrentQueue<PayloadDeletion> _deletions = new();

    public RetentionTests() => DeleteBy(Delete);

    [Fact]
    public void Expired_payloads_are_deleted_up_to_a_snapshot_except_those_of_held_events()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(200);
        AwaitIdle(actor);
        actor.Tell(new PauseSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        Accept(actor, 2);
        actor.Tell(new DeleteExpired(Id, Time.Now), TestActor);
        ExpectMsg<ExpiredDeleted>();
        var deletion = Assert.Single(_deletions);
        Assert.Equal(Time.Now - RetentionRules.LateAfter, deletion.WrittenBefore);
        Assert.Equal(["event-2"], deletion.Held.Queued.Values.Select(e => e.EventId));
        Assert.Equal(deletion.Held.Queued.Values.Single().PayloadRecord, deletion.UpTo);
        Assert.Empty(deletion.Discarded);
        Assert.Equal((1, 1), (View(Restart(actor)).Undelivered, (int)View(Restart(StartActor())).Delivered));
    }

    [Fact]
    public async Task Nothing_is_deleted_while_no_snapshot_can_be_stored()
    {
        await Snapshots.OnSave.Fail();
        var actor = StartSubscription();
        Accept(actor, 1);
        var failure = EventFilter.Warning(contains: "failed to save the snapshot");
        failure.ExpectOne(() => actor.Tell(new DropEvent(Id, "event-1"), TestActor));
        ExpectMsg<EventView>();
        failure.ExpectOne(() => actor.Tell(new DeleteExpired(Id, Time.Now), TestActor));
        AwaitMailbox(actor);
        Assert.Empty(_deletions);

        await Snapshots.OnSave.Pass();
        // The next sweep also deletes the dropped payload.
        AwaitAssert(() =>
        {
            actor.Tell(new DeleteExpired(Id, Time.Now), TestActor);
            ExpectMsg<ExpiredDeleted>(TimeSpan.FromMilliseconds(500));
        });
        Assert.Contains(_deletions, d => d.Discarded is [{ EventId: "event-1", PayloadRecord: 2 }]);
        Assert.All(_deletions, d => Assert.Equal(3, d.UpTo));
    }

    [Fact]
    public void A_dropped_payload_is_deleted_immediately_and_the_deletion_resumes_after_a_restart()
    {
        var undone = new TaskCompletionSource();
        var begun = 0;
        DeleteBy(_ =>
        {
            Interlocked.Increment(ref begun);
            return undone.Task;
        });
        var actor = StartSubscription();
        Accept(actor, 1);
        actor.Tell(new DropEvent(Id, "event-1"), TestActor);
        ExpectMsg<EventView>();
        AwaitAssert(() => Assert.Equal(1, begun));

        DeleteBy(Delete);
        Restart(actor);
        AwaitAssert(() => Assert.Single(_deletions));
        Assert.Null(_deletions.Single().WrittenBefore);
        Assert.Equal([new StoredPayload("event-1", 2)], _deletions.Single().Discarded);
    }

    [Fact]
    public void A_failed_deletion_is_retried()
    {
        var failures = 2;
        DeleteBy(deletion => Interlocked.Decrement(ref failures) >= 0
            ? Task.FromException(new TimeoutException("The database is away."))
            : Delete(deletion));
        var actor = StartSubscription();
        Accept(actor, 1);
        actor.Tell(new DropEvent(Id, "event-1"), TestActor);
        ExpectMsg<EventView>();
        AwaitAssert(() =>
        {
            Time.Advance(TimeSpan.FromMinutes(1));
            Assert.Single(_deletions);
        });
    }

    [Fact]
    public void An_actor_stays_in_memory_until_a_slow_deletion_has_ended()
    {
        var slow = new TaskCompletionSource();
        DeleteBy(_ => slow.Task);
        var actor = StartSubscription();
        actor.Tell(new DeleteExpired(Id, Time.Now), TestActor);
        actor.Tell(ReceiveTimeout.Instance);
        View(actor);
        Parent.ExpectNoMsg(TimeSpan.Zero);

        slow.SetResult();
        ExpectMsg<ExpiredDeleted>();
        ExpectSleep();
    }

    private void DeleteBy(Func<PayloadDeletion, Task> delete) => Surroundings.OnPrune = delete;

    private Task Delete(PayloadDeletion deletion)
    {
        _deletions.Enqueue(deletion);
        return Task.CompletedTask;
    }

    private ITestSnapshotStore Snapshots => TestSnapshotStore.FromRef(Akka.Persistence.Persistence.Instance.Apply(Sys).SnapshotStoreFor(null));
}
