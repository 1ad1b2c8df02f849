using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>When the payloads of dropped and erased events are deleted.</summary>
public sealed class PayloadDeletionTests
{
    [Fact]
    public void Failing_deletions_and_snapshots_never_touch_a_record_that_recovery_needs()
    {
        var subscription = TestSubscription.Active();
        subscription.KeepsPayloads = true;
        subscription.Accept("a");
        subscription.Drop("a");
        (subscription.KeepsPayloads, subscription.RefusesSnapshots) = (false, true);
        subscription.Accept("b");
        subscription.Drop("b");
        subscription.Minutes(5);
        Assert.Empty(subscription.Deleted);
        subscription.RefusesSnapshots = false;
        subscription.Minutes(1);
        Assert.Equal(["a", "b"], subscription.Deleted);
    }

    [Fact]
    public void Recreating_with_discard_deletes_queued_and_parked_payloads()
    {
        var subscription = TestSubscription.WithParkedEvent();
        subscription.Pause();
        subscription.Accept("queued");
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url, discard: true);
        Assert.Equal(["parked", "queued"], subscription.Deleted.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_event_counts_as_erased_only_when_no_older_snapshot_has_it()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptLessons("a");
        subscription.KeepsOldSnapshots = true;
        Assert.Null(subscription.Erase("a"));
        subscription.Minutes(5);
        Assert.Empty(subscription.Deleted);
        subscription.KeepsOldSnapshots = false;
        subscription.Minutes(1);
        Assert.Equal(["a"], subscription.Deleted);
        Assert.IsType<ExpiredDeleted>(subscription.Answers[^1]);
    }

    [Fact]
    public void A_deletion_retry_during_a_deletion_takes_no_extra_snapshot()
    {
        var subscription = TestSubscription.Active();
        subscription.KeepsPayloads = true;
        subscription.Accept("a");
        subscription.Drop("a");
        (subscription.KeepsPayloads, subscription.HoldsDeletions) = (false, true);
        subscription.Accept("b");
        subscription.Drop("b");
        subscription.Minutes(1);
        subscription.EndDeletion();
        Assert.Equal(["a", "b"], subscription.Deleted);
    }

    [Fact]
    public void An_interrupted_deletion_continues_after_a_restart()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.KeepsOldSnapshots = true;
        subscription.Drop("a");
        subscription.KeepsOldSnapshots = false;
        subscription.Restart();
        Assert.Equal(["a"], subscription.Deleted);
        subscription.Restart();
        Assert.Equal(["a"], subscription.Deleted);
    }

    [Fact]
    public void Expired_data_is_removed_from_the_snapshot_even_after_a_failed_save()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("a");
        subscription.Cancel();
        subscription.TakeSnapshot();
        subscription.Pass(TimeSpan.FromDays(4));
        var expired = new DeleteExpired(TestSubscription.Id, subscription.Now - subscription.Policy.Retention);
        subscription.RefusesSnapshots = true;
        subscription.Do(expired);
        subscription.RefusesSnapshots = false;
        subscription.Do(expired);
        subscription.Restart();
        Assert.Equal(0, subscription.Durable.Held.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_dropped_or_erased_payload_is_deleted_despite_a_crash_before_the_snapshot(bool isErased)
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptLessons("a");
        subscription.RefusesSnapshots = true;
        _ = isErased ? subscription.Erase("a") : subscription.Drop("a");
        Assert.Empty(subscription.Deleted);

        subscription.RefusesSnapshots = false;
        subscription.Restart();
        Assert.Equal(["a"], subscription.Deleted);
    }
}
