using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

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
    public void A_lost_id_is_stored_again_once_with_its_payload_and_conflicts_with_another()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        var highest = subscription.Durable.LastRecord;
        subscription.AcceptAll("resent", "reused");
        subscription.Restore(highest);
        // A second failover loses only the restore.
        subscription.Restore(subscription.Durable.LastRecord - 1);

        Assert.Equal(RejectReason.Conflict, Assert.IsType<Rejected>(subscription.Accept("reused", "another payload")).Reason);
        Assert.IsType<Accepted>(subscription.Accept("resent"));
        Assert.IsType<Duplicate>(subscription.Accept("resent"));
        Assert.Equal(RejectReason.Conflict, Assert.IsType<Rejected>(subscription.Accept("resent", "another payload")).Reason);
        Assert.Equal(["resent", "reused", "resent"], subscription.Posts.Select(post => post.EventId));
    }

    [Fact]
    public void A_long_resend_evicts_no_id_that_it_has_yet_to_reach()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        var highest = subscription.Durable.LastRecord;
        var ids = Enumerable.Range(0, 2_000).Select(i => $"event-{i}").ToArray();
        subscription.AcceptAll(ids);
        subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new LearnerKey(null, "1"), [new("event-900", At: null)]));
        subscription.Minutes(11);
        subscription.Restore(highest);

        Assert.Equal(["event-900"], ids.Where(id => subscription.Accept(id) is not Accepted).ToList());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void A_repair_deletes_a_removed_customers_records_again(bool isRemovalLost, bool hasReturned)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.Accept("delivered");
        subscription.Cancel();
        subscription.Do(new RemoveSubscription(TestSubscription.Id));
        var removal = subscription.Durable.CreationRecord;
        subscription.Do(new RemoveSubscription(TestSubscription.Id));
        if (hasReturned)
        {
            subscription.Put(url: TestSubscription.Url, discard: false);
        }
        else
        {
            subscription.Restart();
        }

        var known = subscription.Machine.Snapshot;
        Assert.Empty(known.Discarded);

        var restored = ResendRules.Prepare(known, isRemovalLost ? removal - 1 : removal + 1);

        Assert.Equal([StoredPayload.AllBefore(removal)], restored.Discarded);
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
