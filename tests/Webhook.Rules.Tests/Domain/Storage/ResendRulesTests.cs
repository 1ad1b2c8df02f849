using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

public sealed class ResendRulesTests
{
    [Fact]
    public void A_resend_stores_only_the_delivered_events_whose_records_were_lost()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.Accept("stored");
        var highest = subscription.Durable.LastRecord;
        subscription.AcceptAll("delivered", "erased");
        subscription.Pause();
        subscription.AcceptAll("queued", "dropped");
        subscription.Drop("dropped");
        subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new LearnerKey(null, "1"), [new("erased", At: null)]));
        subscription.Restart();

        var restored = ResendRules.Prepare(subscription.Machine.Snapshot, highest).State;

        string[] resent = ["stored", "delivered", "erased", "queued", "dropped"];
        Assert.Equal(["delivered"], resent.Where(id => !AcceptanceRules.IsKnown(restored, id)));
    }

    [Fact]
    public void A_payload_whose_removal_was_lost_is_deleted_again()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.AcceptAll("before", "since");
        subscription.Drop("before");
        var highest = subscription.Durable.LastRecord;
        subscription.Drop("since");

        var restored = ResendRules.Prepare(new SubscriptionSnapshot(subscription.Durable, []), highest);

        Assert.Equal("since", Assert.Single(restored.Discarded).EventId);
    }

    [Fact]
    public void Discarded_events_are_duplicates_if_the_failover_lost_the_creation_that_discarded_them()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        var highest = subscription.Durable.LastRecord;
        subscription.Accept("former");
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url, discard: true);
        var kept = subscription.Machine.Snapshot;
        subscription.Restart();
        subscription.Machine.TakeOver(kept);
        var known = subscription.Machine.Snapshot;

        var restored = ResendRules.Prepare(known, highest).State;

        Assert.Equal(restored.CreationRecord, restored.Deduplication.Find("former")?.PayloadRecord);
        Assert.Equal(0, ResendRules.Prepare(known, restored.CreationRecord).State.Deduplication.Count);
    }

    [Fact]
    public void A_removal_is_forgotten_once_its_id_has_left_the_window()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("dropped");
        subscription.Drop("dropped");
        Assert.Single(RetentionRules.Expire(subscription.Durable, subscription.Now, subscription.Now).Removals);
        subscription.Minutes(11);
        subscription.AcceptAll([.. Enumerable.Range(0, 1_001).Select(i => $"event-{i}")]);

        Assert.Empty(RetentionRules.Expire(subscription.Durable, subscription.Now, subscription.Now).Removals);
    }
}
