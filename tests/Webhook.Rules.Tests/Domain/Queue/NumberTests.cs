using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>Sequence numbers, which let a receiver detect missing events.</summary>
public sealed class NumberTests
{
    [Fact]
    public void Events_are_numbered_from_1_in_the_order_of_acceptance_and_only_those_that_were_accepted()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 3 });
        subscription.Pause();
        subscription.AcceptAll("a", "b", "a", "c");
        subscription.Accept("full");
        Assert.Equal([("a", 1), ("b", 2), ("c", 3)], Numbers(subscription));
        subscription.Restart();
        subscription.Drop("c");
        subscription.Accept("d");
        Assert.Equal([("a", 1), ("b", 2), ("d", 4)], Numbers(subscription));
    }

    [Theory]
    [InlineData("delivered")]
    [InlineData("parked")]
    [InlineData("dropped")]
    [InlineData("erased")]
    public void The_watermark_stops_before_the_oldest_pending_event(string end)
    {
        var subscription = TestSubscription.Active(maxInFlight: 4, TestSubscription.Standard with { Retries = 0 });
        subscription.AcceptLessons("a", "b", "c");
        Assert.Equal(0, subscription.Durable.CompleteUntil);
        subscription.Finish("b", End.Ok);
        Assert.Equal(0, subscription.Durable.CompleteUntil);
        switch (end)
        {
            case "delivered":
                subscription.Finish("a", End.Ok);
                break;
            case "parked":
                subscription.Finish("a", End.TransformationFailed);
                Assert.Equal(["a"], subscription.ParkedIds);
                break;
            case "dropped":
                subscription.Drop("a");
                break;
            case "erased":
                subscription.Erase("a");
                break;
        }

        Assert.Equal(2, subscription.Durable.CompleteUntil);
        subscription.Finish("c", End.Ok);
        Assert.Equal(3, subscription.Durable.CompleteUntil);
    }

    [Fact]
    public void A_replayed_event_keeps_its_number_and_does_not_lower_the_watermark()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { Retries = 0 });
        subscription.Endpoint = post => post.EventId == "b" ? End.TransformationFailed : End.Ok;
        subscription.AcceptAll("a", "b", "c");
        subscription.Endpoint = _ => null;
        subscription.Pause();
        subscription.Accept("d");
        subscription.Replay();
        subscription.ReplayDelivered("a");
        subscription.Accept("e");
        Assert.Equal([("d", 4), ("b", 2), ("a", 1), ("e", 5)], Numbers(subscription));
        Assert.Equal(3, subscription.Durable.CompleteUntil);
        subscription.TakeSnapshot();
        subscription.Restart();
        subscription.Resume();
        subscription.Finish("d", End.Ok);
        Assert.Equal([("b", 2), ("a", 1), ("e", 5)], Numbers(subscription));
        Assert.Equal(4, subscription.Durable.CompleteUntil);
        // A replay days later takes the event's sequence number from these records.
        Assert.All(subscription.Durable.Attempts, a => Assert.Equal(1 + "abcde".IndexOf(a.EventId, StringComparison.Ordinal), a.Number));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Numbers_continue_after_a_subscription_is_cancelled_and_created_again(bool discard)
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Cancel();
        subscription.Put(url: TestSubscription.Url, discard: discard);
        Assert.Equal(discard ? 2 : 0, subscription.Durable.CompleteUntil);
        subscription.Accept("c");
        Assert.Equal(3, subscription.Durable.Held.Find("c")!.Number);
    }

    [Fact]
    public void Events_from_an_older_version_are_numbered_before_any_is_sent()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.AcceptAll("old-1", "old-2");
        subscription.Endpoint = _ => null;
        subscription.AcceptAll("a", "b");
        for (var i = 0; i < subscription.Journal.Count; i++)
        {
            subscription.Journal[i] = subscription.Journal[i] is EventAccepted e ? e with { Number = 0 } : subscription.Journal[i];
        }

        subscription.HoldsRecords = true;
        subscription.Restart();
        Assert.Empty(subscription.Open);
        // The node crashes before the numbering is durable, and assigns the same numbers again.
        subscription.Restart();
        subscription.HoldsRecords = false;
        subscription.Confirm();
        Assert.Equal(1, Assert.Single(subscription.Open).Attempt.Event.Number);
        subscription.Finish("a", End.Ok);
        subscription.Accept("c");
        subscription.Restart();
        Assert.Equal([("b", 2), ("c", 3)], Numbers(subscription));
        Assert.Single(subscription.Recorded<EventsNumbered>());

        // An event delivered by an older version gets its number when it is replayed.
        subscription.ReplayDelivered("old-1");
        Assert.Equal([("b", 2), ("c", 3), ("old-1", 4)], Numbers(subscription));
        Assert.Equal(1, subscription.Durable.CompleteUntil);
    }

    [Fact]
    public void After_an_upgrade_with_an_empty_queue_numbering_starts_at_1()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.Accept("old");
        subscription.Journal[1] = ((EventAccepted)subscription.Journal[1]) with { Number = 0 };
        subscription.Restart();
        Assert.Empty(subscription.Recorded<EventsNumbered>());
        subscription.Accept("a");
        Assert.Equal(1, subscription.Durable.CompleteUntil);
    }

    private static IEnumerable<(string, long)> Numbers(TestSubscription subscription) =>
        subscription.Durable.Held.Queued.Values.Select(e => (e.EventId, e.Number));
}
