using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Rules 1 and 13: what is accepted, and what is not.</summary>
public class AcceptanceTests
{
    [Fact]
    public void Accepted_is_said_only_when_the_record_is_durable()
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
    public void The_same_event_twice_in_a_row_is_a_duplicate_and_its_receipt_waits_as_well()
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
    public void What_is_kept_of_a_payload_stays_the_same_in_all_versions_from_now_on() =>
        Assert.Equal(new PayloadHash(0xf3d6e72eb800dea9, 0x9613f8bbf13ce4e5), PayloadHash.Of("payload"u8));

    [Fact]
    public void Ids_differ_by_case()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "A");
        Assert.Equal(2, subscription.Recorded<EventAccepted>().Count);
    }

    [Fact]
    public void A_payload_of_64_KiB_is_taken_and_one_byte_more_is_not()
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
    public void Ten_thousand_events_are_held_and_no_more_until_one_goes()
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
    public void Where_it_is_full_an_event_is_worth_repeating_if_one_was_delivered_within_the_interval_or_none_has_failed()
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
    public void Sixteen_MiB_are_held_and_no_more_and_parked_events_count()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Accept("e0", new byte[64 * 1024]);
        subscription.Finish("e0", End.Refused);
        subscription.Pause();
        for (var i = 1; i < 256; i++)
        {
            Assert.IsType<Accepted>(subscription.Accept($"e{i}", new byte[64 * 1024]));
        }

        Assert.Equal(DeliveryPolicy.HeldBytes, subscription.Durable.Held.Bytes);
        AssertRejected(RejectReason.OutboxFull, subscription.Accept("one-more", new byte[1]));
        subscription.Drop("e0");
        Assert.IsType<Accepted>(subscription.Accept("one-more", new byte[64 * 1024]));
    }

    [Fact]
    public void Parked_events_count_against_the_number_held()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0, EventLimit = 2 });
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b");
        AssertRejected(RejectReason.OutboxFull, subscription.Accept("c"));
    }

    private static void AssertRejected(RejectReason reason, Receipt? receipt) => Assert.Equal(reason, Assert.IsType<Rejected>(receipt).Reason);
}
