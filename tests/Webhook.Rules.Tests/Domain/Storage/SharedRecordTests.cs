using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Batching of events that arrive during a write.</summary>
public class SharedRecordTests
{
    [Fact]
    public void Events_that_come_in_while_a_record_is_being_written_share_the_next()
    {
        var subscription = TestSubscription.Active(maxInFlight: 8);
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Accept("a"));
        Assert.Null(subscription.Accept("b"));
        Assert.Null(subscription.Accept("a"));
        Assert.Null(subscription.Accept("c"));
        Assert.Single(subscription.Unconfirmed);
        subscription.Confirm(1);
        Assert.Equal(["a"], subscription.OpenIds);
        subscription.Confirm(1);
        Assert.Equal(["b", "c"], Assert.IsType<EventsAccepted>(subscription.Journal[^1]).Accepted.Select(e => e.EventId));
        Assert.Equal([typeof(Accepted), typeof(Accepted), typeof(Duplicate), typeof(Accepted)], subscription.Answers.TakeLast(4).Select(a => a.GetType()));
        Assert.Equal(["a", "b", "c"], subscription.OpenIds);
        Assert.Equal([(2, 2), (3, 3), (4, 3)], subscription.Durable.Held.Queued.Values.Select(e => (e.Position, e.PayloadRecord)));
    }

    [Fact]
    public void A_batch_of_events_includes_the_buffered_deliveries()
    {
        var subscription = TestSubscription.Brisk();
        subscription.HoldsRecords = true;
        Assert.Null(subscription.Accept("c"));
        subscription.Finish("a", End.Ok);
        subscription.Accept("d");
        subscription.Accept("e");
        subscription.Confirm(2);
        var shared = Assert.IsType<EventsAccepted>(subscription.Journal[^1]);
        Assert.Equal(["a"], shared.Delivered!.Deliveries.Select(d => d.Attempt.EventId));
        Assert.Equal(["d", "e"], shared.Accepted.Select(e => e.EventId));
        Assert.Equal(["b", "c", "d", "e"], subscription.QueuedIds);
    }

    [Fact]
    public void At_most_64_events_and_64_KiB_share_a_record()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("first");
        for (var i = 0; i < 70; i++)
        {
            subscription.Accept($"e{i}");
        }

        Assert.Equal([1, 64], subscription.Unconfirmed.Select(e => e.Parts.Count));
        subscription.Confirm();
        Assert.Equal([64, 6], subscription.Journal.OfType<EventsAccepted>().Select(e => e.Accepted.Count));
        subscription.Accept("next");
        subscription.Accept("large", new byte[60 * 1024]);
        subscription.Accept("larger", new byte[61 * 1024]);
        subscription.Confirm();
        Assert.Equal(["next", "large", "larger"], subscription.Journal.TakeLast(3).Select(e => Assert.IsType<EventAccepted>(e).EventId));
    }

    [Fact]
    public void Buffered_events_are_written_before_a_command()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        subscription.Accept("b");
        subscription.Pause();
        Assert.Equal([typeof(EventAccepted), typeof(EventAccepted), typeof(SubscriptionPaused)], subscription.Unconfirmed.Select(e => e.GetType()));
    }

    [Fact]
    public void A_full_queue_rejects_only_the_events_of_a_batch_that_do_not_fit()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 3 });
        subscription.Pause();
        subscription.HoldsRecords = true;
        foreach (var id in (string[])["a", "b", "c", "d", "b"])
        {
            subscription.Accept(id);
        }

        subscription.Confirm();
        Assert.Equal(["a", "b", "c"], subscription.QueuedIds);
        Assert.Equal(
            [typeof(Accepted), typeof(Accepted), typeof(Accepted), typeof(Rejected), typeof(Duplicate)],
            subscription.Answers.TakeLast(5).Select(a => a.GetType()));
    }

    [Fact]
    public void A_crash_loses_only_events_without_a_receipt()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        subscription.Accept("b");
        subscription.Restart(surviving: 1);
        subscription.HoldsRecords = false;
        subscription.Confirm();
        Assert.Equal(["a"], subscription.QueuedIds);
        Assert.Empty(subscription.Answers.OfType<Accepted>());
        Assert.IsType<Accepted>(subscription.Accept("b"));
    }

    [Fact]
    public void Deliveries_during_a_combined_write_share_the_next_record()
    {
        var subscription = TestSubscription.Active(maxInFlight: 8, TestSubscription.Coalescing);
        subscription.AcceptAll("a", "b", "c", "d");
        subscription.Finish("a", End.Ok);
        subscription.HoldsRecords = true;
        subscription.Accept("e");
        subscription.Finish("b", End.Ok);
        subscription.Finish("c", End.Ok);
        subscription.Confirm();
        subscription.HoldsRecords = false;
        subscription.Pass(TestSubscription.Coalescing.CoalescingDelay);
        Assert.Equal([1, 2], subscription.Recorded<EventsDelivered>().Select(e => e.Deliveries.Count));
    }

    [Fact]
    public void A_rejected_event_that_ends_a_suspension_splits_the_batch()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.HoldsRecords = true;
        subscription.Put(maxInFlight: 2);
        foreach (var id in (string[])["a", "b", "c"])
        {
            subscription.Accept(id);
        }

        subscription.Confirm();
        Assert.Equal([typeof(SettingsChanged), typeof(SubscriptionResumed)], subscription.Changes.TakeLast(2).Select(e => e.GetType()));
        Assert.Equal([typeof(Duplicate), typeof(Rejected), typeof(Rejected)], subscription.Answers.TakeLast(3).Select(a => a.GetType()));
        Assert.Equal(["a"], subscription.OpenIds);
    }
}
