using System.Collections.Concurrent;
using Akka.Actor;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

public sealed class OperatorNotificationTests : ActorSpec
{
    private readonly BlockingCollection<(AcceptEvent OperatorNotification, TaskCompletionSource<Receipt> Answer)> _handedOver = [];

    public OperatorNotificationTests()
    {
        Services = Services with { Policy = new DeliveryPolicy(Interval, 0, 10_000, Retention, AllowHttp: true) };
        Surroundings.OnNotify = notification =>
        {
            var answer = new TaskCompletionSource<Receipt>(TaskCreationOptions.RunContinuationsAsynchronously);
            _handedOver.Add((notification, answer));
            return answer.Task;
        };
    }

    [Fact]
    public void An_acknowledged_notification_is_not_repeated_after_a_restart()
    {
        var actor = Suspended();
        Answer(TestSubscription.Taken);
        ExpectSleep();
        actor = Restart(actor);
        Assert.Equal(Phase.Suspended, View(actor).Phase);
        ExpectSleep();
        Assert.Empty(_handedOver);
    }

    [Fact]
    public void A_notification_is_retried_and_prevents_passivation_until_it_is_acknowledged()
    {
        var actor = Suspended();
        var first = Answer(TestSubscription.Overloaded);
        AwaitAssert(() =>
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            Assert.NotEmpty(_handedOver);
        });
        Assert.Equal(first.EventId, Next().OperatorNotification.EventId);
        Time.Advance(PassivateAfter * 2);
        View(actor);
        View(actor);
        Parent.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void An_unacknowledged_notification_is_resent_with_the_same_id_after_a_restart()
    {
        var actor = Suspended();
        var first = Next().OperatorNotification;
        Restart(actor);
        var again = Answer(TestSubscription.Taken);
        Assert.Equal((first.EventId, first.HappenedAt), (again.EventId, again.HappenedAt));
        Assert.Equal(first.Payload.ToArray(), again.Payload.ToArray());
        ExpectSleep();
    }

    [Fact]
    public void Without_an_operators_subscription_nothing_is_recorded_and_the_actor_is_passivated()
    {
        var actor = Suspended();
        Answer(TestSubscription.NoOperators);
        ExpectSleep();
        Restart(actor);
        Answer(TestSubscription.NoOperators);
        ExpectSleep();
    }

    [Fact]
    public void A_hand_off_does_not_wait_for_a_notification_receipt()
    {
        var actor = Suspended();
        Next();
        actor.Tell(HandOff.Instance);
        ExpectTerminated(actor);
    }

    private IActorRef Suspended()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Suspended);
        return actor;
    }

    private (AcceptEvent OperatorNotification, TaskCompletionSource<Receipt> Answer) Next() =>
        _handedOver.TryTake(out var next, TimeSpan.FromSeconds(10))
            ? next
            : throw new TimeoutException("A notification was expected; none came within 10 s.");

    private AcceptEvent Answer(Func<AcceptEvent, Receipt> answer)
    {
        var (notification, completion) = Next();
        completion.SetResult(answer(notification));
        return notification;
    }
}
