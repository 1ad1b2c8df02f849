using CsCheck;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>What is held.</summary>
public class EventQueueTests
{
    private static readonly Gen<(int[] Refused, int[] Delivered)> Lives = Gen.Select(Gen.Int[0, 29].Array[0, 10], Gen.Int[0, 35].Array[0, 20]);

    [Fact]
    public void Events_removed_together_leave_what_they_leave_one_by_one() => Lives.Sample((refused, delivered) =>
    {
        var held = Enumerable.Range(0, 30).Aggregate(EventQueue.None, (held, i) => held.Queue(Event(i)));
        held = refused.Aggregate(held, (held, i) => held.Refuse($"e{i}", i % 2 == 0 ? null : new Backoff(TestSubscription.Epoch, TestSubscription.Epoch.AddMinutes(5)), 0));
        var together = held.RemoveAll([.. delivered.Select(Delivery)]);
        var oneByOne = delivered.Aggregate(held, (held, i) => held.Remove($"e{i}"));
        Assert.Equal(Facts(oneByOne), Facts(together));
        Assert.All(delivered, i => Assert.Null(together.Find($"e{i}")));
    });

    [Fact]
    public void All_queues_without_an_event_are_one_object()
    {
        var held = EventQueue.None.Queue(Event(1));
        Assert.Same(EventQueue.None, held.Remove("e1"));
        Assert.Same(EventQueue.None, held.Queue(Event(2)).RemoveAll([Delivery(1), Delivery(2)]));
    }

    private static QueuedEvent Event(int i) => new(i, i, $"e{i}", default, TestSubscription.Epoch, new byte[i], 0, null);

    private static EventDelivered Delivery(int i) => new(new AttemptRecord($"e{i}", i, TestSubscription.Epoch, 1, Outcome.Delivered, 200, null, "", false), true);

    private static object Facts(EventQueue held) => (
        string.Join(' ', held.Outbox.Values.Select(e => e.EventId)),
        string.Join(' ', held.Parked.Values.Select(e => e.EventId)),
        string.Join(' ', held.Positions.OrderBy(p => p.Value).Select(p => p.Key)),
        string.Join(' ', held.Deferred),
        held.Bytes);
}
