using CsCheck;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>The queue data structure.</summary>
public class EventQueueTests
{
    private static readonly Gen<(int[] Refused, int[] Delivered)> Lives = Gen.Select(Gen.Int[0, 29].Array[0, 10], Gen.Int[0, 35].Array[0, 20]);

    [Fact]
    public void Removing_a_batch_equals_removing_its_events_one_by_one() => Lives.Seeded().Sample((refused, delivered) =>
    {
        var held = Enumerable.Range(0, 30).Aggregate(EventQueue.None, (held, i) => held.Enqueue(Event(i)));
        held = refused.Aggregate(
            held,
            (held, i) => held.Refuse(
                $"e{i}", i % 2 == 0 ? null : new Backoff(TestSubscription.Epoch, TestSubscription.Epoch.AddMinutes(5)), 0));
        var together = held.RemoveAll([.. delivered.Select(Delivery)]);
        var oneByOne = delivered.Aggregate(held, (held, i) => held.Remove($"e{i}"));
        Assert.Equal(Facts(oneByOne), Facts(together));
        Assert.All(delivered, i => Assert.Null(together.Find($"e{i}")));
    });

    [Fact]
    public void Empty_queues_share_one_instance()
    {
        var held = EventQueue.None.Enqueue(Event(1));
        Assert.Same(EventQueue.None, held.Remove("e1"));
        Assert.Same(EventQueue.None, held.Enqueue(Event(2)).RemoveAll([Delivery(1), Delivery(2)]));
    }

    [Fact]
    public void A_replay_of_an_event_whose_record_was_lost_is_ignored() =>
        Assert.Empty(EventQueue.None.Replay("lost", position: 2, payloadRecord: 2, TestSubscription.Epoch).Queued);

    [Fact]
    public void A_restored_queue_has_the_same_events_size_and_watermark()
    {
        var held = ParkedReplayedAndQueued();
        var restored = EventQueue.Restore(held.Queued, held.Parked);
        Assert.Equal(Facts(held), Facts(restored));
        Assert.Equal((3, "e1"), (restored.FirstPending, restored.LastParked?.EventId));
    }

    [Fact]
    public void Removing_a_batch_advances_the_watermark_past_a_replayed_event_and_keeps_the_last_parked_event()
    {
        var held = ParkedReplayedAndQueued().RemoveAll([Delivery(3), Delivery(4)]);
        Assert.Equal((5, "e1"), (held.FirstPending, held.LastParked?.EventId));
    }

    // old data: 0.4
    [Fact]
    public void A_parked_event_from_an_older_version_is_numbered_and_stays_parked()
    {
        var held = EventQueue.None.Enqueue(Event(1)).Refuse("e1", deferral: null, delivered: 0);
        Assert.True(held.HasUnnumbered);
        var (numbered, _) = held.NumberFrom(7);
        Assert.Equal(8, Assert.Single(numbered.Parked.Values).Number);
        Assert.Empty(numbered.Queued);
    }

    /// <summary>Event 1 is parked, event 2 was replayed, and events 3 to 5 are queued behind it.</summary>
    private static EventQueue ParkedReplayedAndQueued()
    {
        var events = Enumerable.Range(1, 5).Select(i => Event(i) with { Number = i, IsReplayed = i == 2 });
        return events.Aggregate(EventQueue.None, (held, next) => held.Enqueue(next)).Refuse("e1", deferral: null, delivered: 0);
    }

    private static QueuedEvent Event(int i) => new(i, i, $"e{i}", default, TestSubscription.Epoch, new byte[i], 0, null);

    private static EventDelivered Delivery(int i) =>
        new(new AttemptRecord($"e{i}", i, TestSubscription.Epoch, 1, Outcome.Delivered, 200, null, "", false), true);

    private static object Facts(EventQueue held) => (
        string.Join(' ', held.Queued.Values.Select(e => e.EventId)),
        string.Join(' ', held.Parked.Values.Select(e => e.EventId)),
        string.Join(' ', held.Positions.OrderBy(p => p.Value).Select(p => p.Key)),
        string.Join(' ', held.Deferred),
        held.Bytes);
}
