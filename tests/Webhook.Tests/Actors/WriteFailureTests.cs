using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>What becomes of POSTs whose outcome the journal does not take.</summary>
public sealed class WriteFailureTests : ActorSpec
{
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(2);

    [Fact]
    public async Task A_delivery_that_cannot_be_recorded_is_repeated_with_the_same_id()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        var post = Posts.Next();
        await Journal.OnWrite.Fail();
        post.Answer(200);
        EndCoalescingWindow(actor);
        ExpectTerminated(actor);
        await Journal.OnWrite.Pass();
        var actorAfter = StartActor();
        ExpectNoPost(actorAfter);
        Time.Advance(FirstWait);
        Assert.Equal(post.Request.WebhookId, Posts.Next().Request.WebhookId);
    }

    [Fact]
    public async Task POSTs_back_off_while_the_journal_is_read_only_until_a_write_succeeds()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        await Journal.OnWrite.Fail();
        foreach (var wait in new[] { FirstWait, 2 * FirstWait, 4 * FirstWait })
        {
            Posts.Next().Answer(500);
            ExpectTerminated(actor);
            actor = StartActor();
            ExpectNoPost(actor);
            Time.Advance(wait - TimeSpan.FromMilliseconds(1));
            ExpectNoPost(actor);
            Time.Advance(TimeSpan.FromMilliseconds(1));
        }

        var post = Posts.Next();
        await Journal.OnWrite.Pass();
        post.Answer(200);
        Accept(actor, 2);
        Posts.Next();
        Assert.Null(Services.Backoffs.Find(Id, Time.Now));
    }

    [Fact]
    public async Task A_failed_write_without_an_attempt_causes_no_backoff()
    {
        var actor = StartSubscription();
        await Journal.OnWrite.Fail();
        actor.Tell(Event(1), TestActor);
        FishForMessage(m => m is Rejected { Reason: RejectReason.Overloaded });
        ExpectTerminated(actor);
        Assert.Null(Services.Backoffs.Find(Id, Time.Now));
    }

    [Fact]
    public async Task An_accepted_event_ends_the_write_failure_backoff_early()
    {
        var actor = StartSubscription();
        Accept(actor, 1);
        await Journal.OnWrite.Fail();
        Posts.Next().Answer(500);
        ExpectTerminated(actor);
        await Journal.OnWrite.Pass();
        actor = StartActor();
        ExpectNoPost(actor);
        Accept(actor, 2);
        Assert.Equal("event-1", Posts.Next().Request.WebhookId);
    }

    [Fact]
    public async Task A_queued_POST_is_withdrawn_when_the_journal_fails_so_that_it_is_sent_only_once()
    {
        var actor = StartSubscription();
        Posts.HasPermits = false;
        Accept(actor, 1);
        var post = Posts.Next();
        await Journal.OnWrite.Fail();
        actor.Tell(Event(2), TestActor);
        FishForMessage(m => m is Rejected { Reason: RejectReason.Overloaded });
        ExpectTerminated(actor);
        Assert.True(post.IsWithdrawn);
    }
}
