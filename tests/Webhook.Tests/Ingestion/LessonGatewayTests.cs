using System.Buffers;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Catalog;
using Webhook.Cluster.Ingestion;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Ingestion;

/// <summary>A gateway between a sender and the shard region of its node.</summary>
public sealed class LessonGatewayTests : TestKit
{
    private const string Id = "customer-1";
    private const string New = "customer-2";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestProbe _region;
    private readonly TestProbe _sender;
    private readonly IActorRef _gateway;

    /// <summary>The journal's answers to look-ups, each given by the test.</summary>
    private readonly TestProbe _journal;

    public LessonGatewayTests()
    {
        (_region, _sender, _journal) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        var directory = new SubscriptionDirectory((ids, _) =>
        {
            var query = new Query(ids, new TaskCompletionSource<HashSet<string>>(TaskCreationOptions.RunContinuationsAsynchronously));
            _journal.Ref.Tell(query);
            return query.Answer.Task;
        });
        directory.Remember(Id);
        var recorder = new Measured().CreateRecorder();
        var catalog = new EventCatalog(null, TimeProvider.System, NullLogger<EventCatalog>.Instance);
        _gateway = Sys.ActorOf(Props.Create(() => new LessonGateway(_region, directory, recorder, catalog)));
    }

    [Fact]
    public void A_payload_is_checked_for_a_subscription_that_exists_only()
    {
        Tell(new RenderedEvent(Id, "event-1", "{ broken"u8.ToArray()));
        AssertRejected(RejectReason.Invalid, "");
        Tell(new RenderedEvent(New, "event-1", "{ broken"u8.ToArray()));
        AnswerJournal(exists: false);
        AssertRejected(RejectReason.NoSubscription, null);
    }

    [Theory]
    [InlineData("no/id", "event-1", "subscription_id")]
    [InlineData("_operations", "event-1", "subscription_id")]
    [InlineData(New, "no/id", "event_id")]
    public void An_invalid_id_is_reported_with_all_other_errors_and_causes_no_lookup(string subscriptionId, string eventId, string field)
    {
        Tell(new RenderedEvent(subscriptionId, eventId, "{\"lesson\":{\"id\":\"1\"}}"u8.ToArray()));
        var rejected = AssertRejected(RejectReason.Invalid, field);
        Assert.All([field, "user", "lesson.title", "completed_at"], wrong => Assert.Contains($" {wrong}: ", rejected.Detail, StringComparison.Ordinal));
        Assert.False(_journal.HasMessages);
    }

    [Theory]
    [InlineData(Id)]
    [InlineData(New)]
    public void An_oversized_payload_is_rejected_without_a_lookup(string subscriptionId)
    {
        var sample = Lessons.Sample(subscriptionId, "event-1");
        Tell(LessonPayload.ToRendered(sample with
        {
            User = sample.User with { CustomFields = new CustomFields().Add("large", new string('x', Limits.PayloadBytes)) }
        }));
        AssertRejected(RejectReason.TooLarge, "");
        Assert.False(_journal.HasMessages);
    }

    [Fact]
    public void Events_are_forwarded_once_and_in_order_after_a_lookup()
    {
        Tell(new EventBatch([Event(1, New), Event(1, "customer-3"), Event(2, New)]));
        var query = NextQuery();
        Assert.Equal([$"subscription-{New}", "subscription-customer-3"], query.PersistenceIds);
        Tell(Event(3, New));
        UntilHandled();
        query.Answer.SetResult([$"subscription-{New}"]);
        Assert.Equal(["1", "2", "3"], NextAccepted(3));
        AssertRejected(RejectReason.NoSubscription, null);
        Tell(Event(4, New));
        Assert.Equal(["4"], NextAccepted(1));
        Assert.False(_journal.HasMessages);
    }

    [Fact]
    public void An_earlier_negative_lookup_does_not_reject_an_event_sent_after_the_subscription_was_created()
    {
        Tell(Event(1, New));
        var before = NextQuery();
        Tell(Event(2, New));
        UntilHandled();
        before.Answer.SetResult([]);
        Assert.Equal("1", AssertRejected(RejectReason.NoSubscription, null).EventId);
        AnswerJournal(exists: true);
        Assert.Equal(["2"], NextAccepted(1));
    }

    [Fact]
    public void A_failed_lookup_is_not_NoSubscription_and_is_repeated_for_the_next_event()
    {
        Tell(Event(1, New));
        NextQuery().Answer.SetException(new TimeoutException());
        AssertRejected(RejectReason.Overloaded, null);
        Tell(Event(1, New));
        AnswerJournal(exists: true);
        Assert.Equal(["1"], NextAccepted(1));
    }

    [Fact]
    public void A_flood_of_events_for_unknown_subscriptions_is_bounded_and_holds_nothing_of_the_messages_it_came_in()
    {
        var message = new byte[10_000];
        var payload = Event(1, New).Payload;
        payload.CopyTo(message);
        for (var i = 0; i < LessonGateway.MaxWaiting; i++)
        {
            Tell(new RenderedEvent(New, $"{i}", message.AsMemory(0, payload.Length)));
        }

        Tell(Event(1, "customer-3"));
        AssertRejected(RejectReason.Overloaded, null);
        // Whoever shared the message would be invalid now.
        message[0] = (byte)'x';
        AnswerJournal(exists: true);
        Assert.Equal(LessonGateway.MaxWaiting, NextAccepted(LessonGateway.MaxWaiting).Count);
        Tell(Event(1, "customer-3"));
        AnswerJournal(exists: true);
        Assert.Equal(["1"], NextAccepted(1));
    }

    [Fact]
    public void Fewer_large_events_wait_for_a_look_up_than_small_ones()
    {
        var payload = new byte[Limits.PayloadBytes];
        const int Fitting = LessonGateway.MaxWaitingBytes / Limits.PayloadBytes;
        for (var i = 0; i < Fitting; i++)
        {
            Tell(new RenderedEvent(New, $"{i}", payload));
        }

        Tell(Event(1, New));
        AssertRejected(RejectReason.Overloaded, null);
        AnswerJournal(exists: true);
        Assert.All(_sender.ReceiveN(Fitting, Timeout), answer => Assert.Equal(RejectReason.Invalid, Assert.IsType<Rejected>(answer).Reason));
        Tell(Event(1, New));
        Assert.Equal(["1"], NextAccepted(1));
    }

    [Theory]
    [InlineData(10_000, false)]
    [InlineData(10, true)]
    public void A_queued_payload_keeps_its_batch_in_memory_only_if_it_fills_most_of_it(int otherBytes, bool isShared)
    {
        var payload = Event(1).Payload.ToArray();
        byte[] batch = [.. new byte[otherBytes], .. payload];

        Tell(new RenderedEvent(Id, "1", batch.AsMemory(otherBytes)));

        var forwarded = _region.ExpectMsg<AcceptEvent>(Timeout).Payload;
        Assert.Equal(payload, forwarded.ToArray());
        Assert.Equal(isShared, forwarded.Span.Overlaps(batch));
    }

    [Fact]
    public void A_payload_that_makes_the_reader_throw_rejects_only_its_own_event()
    {
        using var unreadable = new ThrowingMemory();
        Tell(new EventBatch([Event(1), new RenderedEvent(Id, "2", unreadable.Memory), Event(3)]));
        Assert.Equal(["1", "3"], NextAccepted(2));
        AssertRejected(RejectReason.Invalid, "");
    }

    [Fact]
    public void Only_events_without_a_receipt_are_retried_after_a_failover_once_each_and_in_order()
    {
        Array.ForEach([3, 1, 3, 2], number => Tell(Event(number)));
        Assert.Equal(["3", "1", "3", "2"], NextAccepted(4));
        _region.Reply(new Accepted(Id, "1"));
        _sender.ExpectMsg(new Accepted(Id, "1"), Timeout);

        Tell(RetryPending.Instance);
        Tell(Event(4));
        Assert.Equal(["3", "2", "4"], NextAccepted(3));
    }

    private static RenderedEvent Event(int number, string subscriptionId = Id) => LessonPayload.ToRendered(Lessons.Sample(subscriptionId, $"{number}"));

    private void Tell(object message) => _gateway.Tell(message, _sender);

    /// <summary>Returns when the gateway has handled all that it was told.</summary>
    private void UntilHandled()
    {
        var last = CreateTestProbe();
        _gateway.Tell(new RenderedEvent("no/id", "", default), last);
        last.ExpectMsg<Rejected>(Timeout);
    }

    private Query NextQuery() => _journal.ExpectMsg<Query>(Timeout);

    private void AnswerJournal(bool exists)
    {
        var query = NextQuery();
        query.Answer.SetResult(exists ? [.. query.PersistenceIds] : []);
    }

    /// <summary>The ids of the next events that the region gets.</summary>
    private List<string> NextAccepted(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _region.ExpectMsg<AcceptEvent>(Timeout).EventId)];

    private Rejected AssertRejected(RejectReason reason, string? field)
    {
        var rejected = _sender.ExpectMsg<Rejected>(Timeout);
        Assert.Equal((reason, field), (rejected.Reason, rejected.Field));
        return rejected;
    }

    private sealed class ThrowingMemory : MemoryManager<byte>
    {
        public override Memory<byte> Memory => CreateMemory(100);

        public override Span<byte> GetSpan() => throw new FormatException();

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }
    }

    private sealed record Query(string[] PersistenceIds, TaskCompletionSource<HashSet<string>> Answer) : INoSerializationVerificationNeeded;
}
