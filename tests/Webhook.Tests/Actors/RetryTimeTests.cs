using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Actors;

public sealed class RetryTimeTests : ActorSpec
{
    [Theory]
    [InlineData(500)]
    [InlineData(302)]
    [InlineData(401)]
    public void An_endpoint_that_keeps_failing_gets_POSTs_at_0_5_10_and_15_minutes_and_then_none(int status)
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        var begin = FailNext(status);
        foreach (var minutes in new[] { 5, 10, 15 })
        {
            AwaitPhase(actor, Phase.Waiting);
            Time.Advance(Interval - TimeSpan.FromMilliseconds(1));
            ExpectNoPost(actor);
            Time.Advance(TimeSpan.FromMilliseconds(1));
            Assert.Equal(begin + TimeSpan.FromMinutes(minutes), FailNext(status));
        }

        AwaitPhase(actor, Phase.Suspended);
        Time.Advance(TimeSpan.FromDays(1));
        ExpectSleep();
    }

    [Fact]
    public void A_restart_between_any_two_attempts_changes_neither_number_nor_time()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        var begin = FailNext(500);
        for (var retry = 1; retry <= 3; retry++)
        {
            var view = AwaitPhase(actor, Phase.Waiting);
            Assert.Equal(retry, view.Retry!.Number);
            Time.Advance(TimeSpan.FromMinutes(2));
            actor = Restart(actor);
            Assert.Equal(view.Retry.DueAt, View(actor).Retry!.DueAt);
            Time.Advance(TimeSpan.FromMinutes(3));
            Assert.Equal(begin + (retry * Interval), FailNext(500));
        }

        AwaitPhase(actor, Phase.Suspended);
        actor = Restart(actor);
        ExpectNoPost(actor);
        Time.Advance(TimeSpan.FromDays(1));
        ExpectSleep();
    }

    [Fact]
    public void A_retry_that_became_due_while_the_node_was_down_is_sent_immediately()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        FailNext(500);
        AwaitPhase(actor, Phase.Waiting);
        Sys.Stop(actor);
        ExpectTerminated(actor);
        Time.Advance(TimeSpan.FromHours(3));
        StartActor();
        Assert.Equal("event-1", Posts.Next().Request.WebhookId);
    }

    [Fact]
    public void New_data_wakes_a_suspended_subscription_and_the_oldest_event_goes_first()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Suspend(actor);
        Accept(actor, 2);
        Posts.Next().Answer(200);
        var second = Posts.Next();
        Assert.Equal("event-2", second.Request.WebhookId);
        second.Answer(200);
        Assert.Equal(2, AwaitIdle(actor).Delivered);
    }

    [Fact]
    public void A_longer_Retry_After_is_waited_for()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        Posts.Next().Answer(429, TimeSpan.FromMinutes(30));
        AwaitPhase(actor, Phase.Waiting);
        Time.Advance(TimeSpan.FromMinutes(30) - TimeSpan.FromMilliseconds(1));
        ExpectNoPost(actor);
        Time.Advance(TimeSpan.FromMilliseconds(1));
        Posts.Next();
    }

    [Fact]
    public void Resume_tries_a_waiting_subscription_now_with_a_fresh_budget()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        FailNext(500);
        AwaitPhase(actor, Phase.Waiting);
        actor.Tell(new ResumeSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        FailNext(500);
        Assert.Equal(1, AwaitPhase(actor, Phase.Waiting).Retry!.Number);
    }

    [Fact]
    public void A_paused_subscription_accepts_and_sends_nothing_until_it_is_resumed()
    {
        var actor = StartSubscription();
        actor.Tell(new PauseSubscription(Id), TestActor);
        Assert.Equal(Phase.Paused, ExpectMsg<SubscriptionView>().Phase);
        Accept(actor, 1);
        ExpectNoPost(actor);
        actor = Restart(actor);
        ExpectNoPost(actor);
        actor.Tell(new ResumeSubscription(Id), TestActor);
        ExpectMsg<SubscriptionView>();
        Posts.Next().Answer(200);
        AwaitIdle(actor);
    }

    [Fact]
    public void A_refused_event_is_deferred_and_parked_after_its_fourth_attempt()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        var first = Posts.Next();
        Accept(actor, 2);
        first.Answer(422);
        var other = Posts.Next();
        Assert.Equal("event-2", other.Request.WebhookId);
        other.Answer(200);
        for (var attempt = 2; attempt <= 4; attempt++)
        {
            AwaitIdle(actor);
            Time.Advance(Interval);
            Posts.Next().Answer(422);
        }

        AwaitAssert(() => Assert.Equal(1, View(actor).Parked));
        actor.Tell(new ReplayParkedEvents(Id, null), TestActor);
        Assert.Equal(1, ExpectMsg<Replayed>().Queued);
        Assert.Equal("event-1", Posts.Next().Request.WebhookId);
    }

    private DateTimeOffset FailNext(int status)
    {
        var post = Posts.Next();
        Assert.Equal("event-1", post.Request.WebhookId);
        post.Answer(status);
        return post.StartedAt;
    }

    private void Suspend(Akka.Actor.IActorRef actor)
    {
        FailNext(500);
        for (var retry = 1; retry <= 3; retry++)
        {
            AwaitPhase(actor, Phase.Waiting);
            Time.Advance(Interval);
            FailNext(500);
        }

        AwaitPhase(actor, Phase.Suspended);
    }
}
