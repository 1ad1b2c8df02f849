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

    public OperatorNotificationTests() => Services = Services with
    {
        Policy = new DeliveryPolicy(Interval, 0, 10_000, Retention, AllowHttp: true),
        NotifyOperators = notification =>
        {
            var answer = new TaskCompletionSource<Receipt>(TaskCreationOptions.RunContinuationsAsynchronously);
            _handedOver.Add((notification, answer));
            return answer.Task;
        },
    };

    [Fact]
    public void What_operators_were_told_is_recorded_and_not_told_again_by_the_next_life()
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
    public void Until_it_is_answered_the_actor_stays_and_tries_again()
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
    public void What_got_no_answer_is_told_again_by_the_next_life_under_the_same_id()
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
    public void Where_operators_have_no_subscription_the_actor_sleeps_and_nothing_is_recorded()
    {
        var actor = Suspended();
        Answer(TestSubscription.NoOperators);
        ExpectSleep();
        Restart(actor);
        Answer(TestSubscription.NoOperators);
        ExpectSleep();
    }

    [Fact]
    public void A_hand_off_does_not_wait_for_an_answer()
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
        _handedOver.TryTake(out var next, TimeSpan.FromSeconds(10)) ? next : throw new TimeoutException("A notification was expected; none came within 10 s.");

    private AcceptEvent Answer(Func<AcceptEvent, Receipt> answer)
    {
        var (notification, completion) = Next();
        completion.SetResult(answer(notification));
        return notification;
    }
}
