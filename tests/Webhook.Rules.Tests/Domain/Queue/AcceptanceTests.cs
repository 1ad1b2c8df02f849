using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Which events are accepted, and which are rejected.</summary>
public class AcceptanceTests
{
    [Fact]
    public void Accepted_is_sent_only_once_the_record_is_durable()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Accept("a"));
        Assert.Empty(subscription.Open);
        subscription.Confirm();
        Assert.Equal(new Accepted(TestSubscription.Id, "a"), subscription.Answers[^1]);
        Assert.Equal(["a"], subscription.OpenIds);
    }

    [Fact]
    public void A_duplicate_receipt_waits_until_the_original_is_durable()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Accept("a"));
        Assert.Null(subscription.Accept("a"));
        Assert.Null(subscription.Accept("a", "another payload"));
        subscription.Confirm();
        Assert.Equal([typeof(Accepted), typeof(Duplicate), typeof(Rejected)], subscription.Answers.TakeLast(3).Select(a => a.GetType()));
        Assert.Single(subscription.Recorded<EventAccepted>());
    }

    [Fact]
    public void Conflict_first_says_that_the_cluster_already_has_the_event()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a", "one");
        var detail = Assert.IsType<Rejected>(subscription.Accept("a", "two")).Detail;
        Assert.Contains("already has", detail.Split('.')[0], StringComparison.Ordinal);
    }

    [Fact]
    public void The_same_id_with_another_payload_is_a_conflict()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a", "one");
        AssertRejected(RejectReason.Conflict, subscription.Accept("a", "two"));
        subscription.Finish("a", End.Ok);
        AssertRejected(RejectReason.Conflict, subscription.Accept("a", "two"));
        Assert.IsType<Duplicate>(subscription.Accept("a", "one"));
    }

    [Fact]
    public void The_payload_hash_is_stable_across_versions() =>
        Assert.Equal(new PayloadHash(0xf3d6e72eb800dea9, 0x9613f8bbf13ce4e5), PayloadHash.Compute("payload"u8));

    [Fact]
    public void Event_ids_are_case_sensitive()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "A");
        Assert.Equal(2, subscription.Recorded<EventAccepted>().Count);
    }

    [Fact]
    public void The_payload_limit_is_exactly_64_KiB()
    {
        var subscription = TestSubscription.Active();
        Assert.IsType<Accepted>(subscription.Accept("a", new byte[64 * 1024]));
        AssertRejected(RejectReason.TooLarge, subscription.Accept("b", new byte[(64 * 1024) + 1]));
    }

    [Fact]
    public void A_rejected_event_leaves_no_trace()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("a");
        var before = (Dump.Of(subscription.Durable), subscription.Journal.Count);
        subscription.Accept("a", "another payload");
        subscription.Accept("b");
        subscription.Accept("c", new byte[(64 * 1024) + 1]);
        Assert.Equal(before, (Dump.Of(subscription.Durable), subscription.Journal.Count));
    }

    [Fact]
    public void The_queue_is_limited_to_10000_events()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        for (var i = 0; i < 10_000; i++)
        {
            subscription.Accept($"e{i}");
        }

        AssertRejected(RejectReason.OutboxFull, subscription.Accept("one-more"));
        Assert.IsType<Duplicate>(subscription.Accept("e0"));
        subscription.Drop("e5");
        Assert.IsType<Accepted>(subscription.Accept("one-more"));
        AssertRejected(RejectReason.OutboxFull, subscription.Accept("two-more"));
    }

    [Fact]
    public void A_full_queue_gives_a_retry_time_only_if_the_endpoint_delivered_recently_or_has_not_failed()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Accept("a");
        Assert.Equal(TimeSpan.FromSeconds(1), RetryAfter());
        subscription.Finish("a", End.Ok);
        subscription.Accept("b");
        Assert.Equal(TimeSpan.FromSeconds(1), RetryAfter());
        subscription.Seconds(20);
        subscription.Restart();
        Assert.Equal(TimeSpan.FromSeconds(20), RetryAfter());
        subscription.Pass(subscription.Policy.Interval - TimeSpan.FromSeconds(20));
        Assert.NotNull(RetryAfter());
        subscription.Seconds(1);
        Assert.NotNull(RetryAfter());
        subscription.Finish("b", End.Unreached);
        Assert.Null(RetryAfter());

        TimeSpan? RetryAfter()
        {
            var rejected = Assert.IsType<Rejected>(subscription.Accept("one-more"));
            Assert.Equal(RejectReason.OutboxFull, rejected.Reason);
            return rejected.RetryAfter;
        }
    }

    [Fact]
    public void The_queue_is_limited_to_16_MiB_including_parked_events()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("e0", new byte[64 * 1024]);
        subscription.Finish("e0", End.TransformationFailed);
        Assert.Equal(["e0"], subscription.ParkedIds);
        subscription.Pause();
        for (var i = 1; i < 256; i++)
        {
            Assert.IsType<Accepted>(subscription.Accept($"e{i}", new byte[64 * 1024]));
        }

        Assert.Equal(16 * 1024 * 1024, subscription.Durable.Held.Bytes);
        AssertRejected(RejectReason.OutboxFull, subscription.Accept("one-more", new byte[1]));
        subscription.Drop("e0");
        Assert.IsType<Accepted>(subscription.Accept("one-more", new byte[64 * 1024]));
    }

    [Fact]
    public void A_held_event_is_a_duplicate_even_after_it_has_left_the_deduplication_window()
    {
        var state = TestSubscription.Suspended().Durable with { Deduplication = DeduplicationWindow.None };
        Assert.True(AcceptanceRules.IsKnown(state, "a"));
    }

    [Fact]
    public void A_rejection_for_a_full_queue_does_not_restart_a_paused_subscription()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Pause();
        var changes = subscription.Changes.Count;
        Assert.IsType<Rejected>(subscription.Accept("b"));
        Assert.Equal((Phase.Paused, changes), (subscription.Phase, subscription.Changes.Count));
    }

    [Theory]
    [InlineData(300, true)]
    [InlineData(301, false)]
    public void A_full_queue_is_worth_retrying_for_one_interval_after_a_delivery(int seconds, bool isRetryable)
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.Endpoint = post => post.EventId == "a" ? End.Ok : End.Broken;
        subscription.AcceptAll("a", "b");
        subscription.Seconds(seconds);
        Assert.Equal(isRetryable, Assert.IsType<Rejected>(subscription.Accept("c")).RetryAfter is not null);
    }

    [Fact]
    public void Parked_events_count_towards_the_event_limit()
    {
        var subscription = TestSubscription.WithParkedEvent(TestSubscription.Standard with { EventLimit = 2 });
        Assert.IsType<Accepted>(subscription.Accept("a"));
        Assert.Equal(RejectReason.OutboxFull, Assert.IsType<Rejected>(subscription.Accept("b")).Reason);
    }

    [Fact]
    public void A_rejection_says_whether_to_create_or_to_reactivate_the_subscription()
    {
        var subscription = TestSubscription.Missing();
        Assert.Contains("Create", Assert.IsType<Rejected>(subscription.Accept("a")).Detail, StringComparison.Ordinal);
        subscription.Put(url: TestSubscription.Url);
        subscription.Cancel();
        Assert.Contains("Reactivate", Assert.IsType<Rejected>(subscription.Accept("a")).Detail, StringComparison.Ordinal);
    }

    private static void AssertRejected(RejectReason reason, Receipt? receipt) => Assert.Equal(reason, Assert.IsType<Rejected>(receipt).Reason);
}
