using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

public sealed class ErasedEventTests : ActorSpec
{
    private const string Types = "lesson.completed,review.due";

    private static readonly byte[] Payload = LessonPayload.Render(Lessons.Sample(Id, "erased"));
    private static readonly LearnerKey Learner = new(Email: null, EventFields.FromPayload(Payload).UserId);

    [Fact]
    public void An_erased_event_that_a_failover_brought_back_is_not_sent_after_recovery_but_a_later_lesson_is()
    {
        var actor = StartSubscription();
        var key = new EventKey("erased", Time.Now);
        foreach (var eventId in new[] { "erased", "later" })
        {
            actor.Tell(new AcceptEvent(Id, eventId, Payload), TestActor);
            ExpectMsg<Accepted>();
        }

        Posts.Next();
        Stop(actor);
        Services.Erased.Add(new EraseLearnerEvents(Id, Learner, [key]));

        actor = StartOnAnotherNode();

        Assert.Equal("later", Posts.Next().Request.WebhookId);
        Assert.Equal(1, View(actor).Undelivered);
    }

    [Fact]
    public void A_replay_does_not_send_an_erased_event_that_a_failover_brought_back()
    {
        var actor = StartSubscription();
        Services.Erased.Add(new EraseLearnerEvents(Id, Learner, [new EventKey("erased", Time.Now)]));

        actor.Tell(new ReplayDeliveredEvent(Id, "erased", Payload) { AcceptedAt = Time.Now, Number = 1 }, TestActor);
        ExpectMsg<Replayed>();

        Assert.Equal(0, AwaitPhase(actor, Phase.Idle).Undelivered);
        ExpectNoPost(actor);
    }

    [Theory]
    [InlineData(true, "later")]
    [InlineData(false, "mention")]
    public void A_mention_that_a_failover_brought_back_is_sent_only_if_the_erasure_left_mentions(bool withMentions, string first)
    {
        var actor = StartSubscription();
        actor.Tell(new PutSubscription(Id, SettingsChange.None with { EventTypes = Types }, Discard: null), TestActor);
        ExpectMsg<SubscriptionStored>();
        var learner = new LearnerKey("ann@example.com", null) { WithMentions = withMentions };
        Services.Erased.Add(new EraseLearnerEvents(Id, learner, [new EventKey("mention", Time.Now)]));
        var review = TypedEvent.Create(Id, "mention", "review.due", Time.Now, data: new { Reviewer = "ann@example.com" });

        actor.Tell(new AcceptEvent(Id, "mention", review.Payload), TestActor);
        actor.Tell(new AcceptEvent(Id, "later", review.Payload), TestActor);

        Assert.Equal(first, Posts.Next().Request.WebhookId);
    }

    [Fact]
    public void Another_learners_event_is_sent_even_if_an_erasure_names_it()
    {
        var actor = StartSubscription();
        Services.Erased.Add(new EraseLearnerEvents(Id, new(null, "another"), [new EventKey("kept", Time.Now)]));

        actor.Tell(new AcceptEvent(Id, "kept", Payload), TestActor);

        Assert.Equal("kept", Posts.Next().Request.WebhookId);
    }
}
