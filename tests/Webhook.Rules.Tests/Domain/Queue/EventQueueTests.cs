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
        held = refused.Aggregate(held, (held, i) => held.Refuse($"e{i}", i % 2 == 0 ? null : new Backoff(TestSubscription.Epoch, TestSubscription.Epoch.AddMinutes(5)), 0));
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

    private static QueuedEvent Event(int i) => new(i, i, $"e{i}", default, TestSubscription.Epoch, new byte[i], 0, null);

    private static EventDelivered Delivery(int i) => new(new AttemptRecord($"e{i}", i, TestSubscription.Epoch, 1, Outcome.Delivered, 200, null, "", false), true);

    private static object Facts(EventQueue held) => (
        string.Join(' ', held.Queued.Values.Select(e => e.EventId)),
        string.Join(' ', held.Parked.Values.Select(e => e.EventId)),
        string.Join(' ', held.Positions.OrderBy(p => p.Value).Select(p => p.Key)),
        string.Join(' ', held.Deferred),
        held.Bytes);
}
