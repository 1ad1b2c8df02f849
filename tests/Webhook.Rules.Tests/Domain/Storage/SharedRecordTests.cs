using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Events that come in while another record is being written.</summary>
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
        Assert.Equal([(2, 2), (3, 3), (4, 3)], subscription.Durable.Held.Outbox.Values.Select(e => (e.Position, e.PayloadRecord)));
    }

    [Fact]
    public void They_take_along_the_successes_that_wait()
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
        Assert.Equal(["b", "c", "d", "e"], subscription.OutboxIds);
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
    public void What_is_no_event_is_recorded_after_the_events_that_came_before_it()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        subscription.Accept("b");
        subscription.Pause();
        Assert.Equal([typeof(EventAccepted), typeof(EventAccepted), typeof(SubscriptionPaused)], subscription.Unconfirmed.Select(e => e.GetType()));
    }

    [Fact]
    public void An_event_that_finds_no_room_among_others_is_turned_away_alone()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 3 });
        subscription.Pause();
        subscription.HoldsRecords = true;
        foreach (var id in (string[])["a", "b", "c", "d", "b"])
        {
            subscription.Accept(id);
        }

        subscription.Confirm();
        Assert.Equal(["a", "b", "c"], subscription.OutboxIds);
        Assert.Equal([typeof(Accepted), typeof(Accepted), typeof(Accepted), typeof(Rejected), typeof(Duplicate)], subscription.Answers.TakeLast(5).Select(a => a.GetType()));
    }

    [Fact]
    public void A_crash_loses_events_that_are_not_decided_on_and_nothing_that_was_answered()
    {
        var subscription = TestSubscription.Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        subscription.Accept("b");
        subscription.Restart(surviving: 1);
        subscription.HoldsRecords = false;
        subscription.Confirm();
        Assert.Equal(["a"], subscription.OutboxIds);
        Assert.Empty(subscription.Answers.OfType<Accepted>());
        Assert.IsType<Accepted>(subscription.Accept("b"));
    }

    [Fact]
    public void Successes_that_come_in_while_an_event_s_record_tells_of_others_share_the_next()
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
    public void An_event_that_ends_a_suspension_though_it_finds_no_room_parts_those_before_it_from_those_after()
    {
        var subscription = TestSubscription.Suspended(policy: TestSubscription.Standard with { EventLimit = 1 });
        subscription.HoldsRecords = true;
        subscription.Put(maxInFlight: 2);
        foreach (var id in (string[])["a", "b", "c"])
        {
            subscription.Accept(id);
        }

        subscription.Confirm();
        Assert.Equal([typeof(SettingsChanged), typeof(SubscriptionResumed)], subscription.Journal.TakeLast(2).Select(e => e.GetType()));
        Assert.Equal([typeof(Duplicate), typeof(Rejected), typeof(Rejected)], subscription.Answers.TakeLast(3).Select(a => a.GetType()));
        Assert.Equal(["a"], subscription.OpenIds);
    }
}
