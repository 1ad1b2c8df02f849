using System.Text;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Subscriptions.Retention;

public sealed class PayloadRemovalTests
{
    private static readonly DateTimeOffset At = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private static readonly EventsDelivered Late = new(
        [
            new EventDelivered(new AttemptRecord("late", 1, At, 0, Outcome.Delivered, 200, null, null, false), false)
            {
                Late = new LatePayload(At, "{}"u8.ToArray())
            }
        ],
        At);

    [Fact]
    public void Shared_record_keeps_only_queued_and_parked_events()
    {
        var left = PayloadRemoval.Apply(new EventsAccepted(Late, [Accepted("a"), Accepted("b"), Accepted("c")]), e => e.EventId == "b", keepsDeliveries: false);
        Assert.Equal(["b"], Assert.IsType<EventsAccepted>(left).Accepted.Select(e => e.EventId));
        Assert.Null(((EventsAccepted)left).Delivered);
        Assert.Same(left, PayloadRemoval.Apply(left, e => e.EventId == "b", keepsDeliveries: false));
    }

    [Fact]
    public void Dropping_an_event_keeps_the_deliveries_in_its_record()
    {
        var left = PayloadRemoval.Apply(new EventsAccepted(Late, [Accepted("a")]), e => e.EventId != "a", keepsDeliveries: true);
        Assert.Same(Late, left);
        Assert.Null(PayloadRemoval.Apply(Accepted("a"), e => e.EventId != "a", keepsDeliveries: true));
    }

    [Fact]
    public void A_dropped_event_leaves_only_its_sequence_number_and_time()
    {
        var left = PayloadRemoval.Erase(Accepted("a") with { Number = 7, TraceParent = "trace" }, e => e.EventId == "a")!;
        Assert.Equal(new EventAccepted("", At, default) { Number = 7 }, Assert.Single(left.Parts));
        Assert.Empty(left.Parts.SelectMany(HistoryRecords.PayloadsIn));
        Assert.Same(left, PayloadRemoval.Erase(left, e => e.EventId == "a"));
        Assert.Null(PayloadRemoval.Apply(left, e => e.EventId == "b", keepsDeliveries: false));
    }

    [Fact]
    public void Replay_record_is_kept_as_long_as_deliveries_are_kept()
    {
        var replayed = new DeliveredEventReplayed("a", At, "{}"u8.ToArray()) { AcceptedAt = At };
        var left = PayloadRemoval.Apply(replayed, e => e.EventId != "a", keepsDeliveries: true)!;
        Assert.Equal(replayed with { Payload = ReadOnlyMemory<byte>.Empty }, left);
        Assert.Empty(HistoryRecords.PayloadsIn(left));
        Assert.Same(left, PayloadRemoval.Erase(left, e => e.EventId == "a"));
        Assert.Null(PayloadRemoval.Apply(left, e => e.EventId != "a", keepsDeliveries: false));
        Assert.Null(PayloadRemoval.Apply(replayed, e => e.EventId != "a", keepsDeliveries: false));
    }

    [Fact]
    public void Payload_copy_in_a_late_delivery_is_removed_with_its_event()
    {
        var left = Assert.IsType<EventsDelivered>(PayloadRemoval.Apply(Late, e => e.EventId != "late", keepsDeliveries: true));
        Assert.Null(Assert.Single(left.Deliveries).Late);
        Assert.Same(Late, PayloadRemoval.Apply(Late, e => e.EventId != "other", keepsDeliveries: true));
    }

    [Fact]
    public void Responses_to_an_erased_event_are_removed_from_every_record_type()
    {
        var attempt = new AttemptRecord("a", 1, At, 0, Outcome.Refused, 422, null, "Ann is unknown", false);
        var delivered = new EventsDelivered(
            [new EventDelivered(attempt, false), new EventDelivered(attempt with { EventId = "b", Excerpt = "Ben" }, false)], At);
        SubscriptionEvent[] records =
        [
            new EventRefused(attempt, null, false, At), new TransformationFailed(attempt, At), new AttemptFailed(attempt, FailureConsequence.None, null, At),
            delivered, new EventsAccepted(delivered, [Accepted("b")]), new EventsAccepted(delivered, [Accepted("a"), Accepted("b")]),
        ];
        Assert.All(records, record =>
        {
            var left = PayloadRemoval.Erase(record, e => e.EventId == "a")!;
            Assert.All(
                left.Parts.SelectMany(HistoryEntry.In).Select(entry => entry.Attempt).OfType<AttemptRecord>(),
                a => Assert.Equal(a.EventId == "a" ? null : "Ben", a.Excerpt));
            Assert.DoesNotContain(left.Parts.SelectMany(HistoryRecords.PayloadsIn), e => e.EventId == "a");
            Assert.Same(left, PayloadRemoval.Erase(left, e => e.EventId == "a"));
            Assert.Same(record, PayloadRemoval.Erase(record, e => e.EventId == "c"));
        });
    }

    [Fact]
    public void Another_event_with_the_id_of_an_erased_event_is_kept_in_every_record_type()
    {
        var later = At.AddDays(1);
        SubscriptionEvent[] records =
        [
            Accepted("late") with { Number = 1 }, new EventsAccepted(null, [Accepted("late"), Accepted("b")]), Late,
            new DeliveredEventReplayed("late", later, "{}"u8.ToArray()) { AcceptedAt = At },
            new ParkedEventReplayed("late", later, "{}"u8.ToArray()) { AcceptedAt = At },
            new ParkedEventReplayed("late", At, "{}"u8.ToArray()), new EventDropped("late", At) { Learner = new LearnerHash(1, 2) },
            new EventsSummarized([new EventSummary(1, "late") { AcceptedAt = At, Learner = new LearnerHash(1, 2) }], At),
        ];
        Assert.All(records, record =>
        {
            Assert.Same(record, PayloadRemoval.Erase(record, new EventKey("late", later).Matches));
            Assert.NotSame(record, PayloadRemoval.Erase(record, new EventKey("late", At.AddTicks(9_999)).Matches));
        });
    }

    private static EventAccepted Accepted(string eventId) => new(eventId, At, Encoding.UTF8.GetBytes(eventId));
}
