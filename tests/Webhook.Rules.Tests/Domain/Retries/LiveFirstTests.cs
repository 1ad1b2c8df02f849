using System.Buffers;
using System.Text;
using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>The order of live and replayed events. Event <c>r1</c> is a replay for learner 1, and so on.</summary>
public class LiveFirstTests
{
    [Fact]
    public void A_live_event_waits_only_for_the_POST_in_flight()
    {
        var subscription = Replaying(4);
        Send(subscription, "live");
        Assert.Equal("r1 live r2 r3 r4", Drain(subscription));
    }

    [Fact]
    public void Every_fourth_POST_is_the_oldest_replayed_event()
    {
        var subscription = Replaying(4);
        Send(subscription, "a", "b", "c", "d", "e", "f", "g");
        Assert.Equal("r1 a b c r2 d e f r3 g r4", Drain(subscription));
    }

    [Fact]
    public void A_learners_replayed_events_go_ahead_with_their_live_event()
    {
        var subscription = Replaying(9, learnerOf: i => i > 4 ? 5 : i);
        subscription.Accept("live", Timeline.Payload(5, "lesson"));
        Send(subscription, "next");
        Assert.Equal("r1 r5 next r6 r2 r7 r8 r9 r3 live r4", Drain(subscription));
    }

    [Fact]
    public void A_live_event_does_not_wait_for_the_replays_of_other_live_events_learners()
    {
        var subscription = Replaying(100, learnerOf: i => i <= 50 ? 100 + i : i == 100 ? 99 : i % 10);
        Enumerable.Range(0, 10).ToList().ForEach(i => subscription.Accept($"class{i}", Timeline.Payload(i, "lesson")));
        subscription.Accept("one-replay", Timeline.Payload(99, "lesson"));
        Send(subscription, "new");
        Assert.StartsWith("r1 r60 new r100 r2 r70 one-replay", Drain(subscription), StringComparison.Ordinal);
    }

    [Fact]
    public void A_learner_with_replayed_events_is_served_under_constant_live_traffic()
    {
        var subscription = Replaying(20, learnerOf: i => Math.Min(i, 19));
        subscription.Accept("live", Timeline.Payload(19, "lesson"));
        Send(subscription, "a", "b", "c", "d", "e", "f", "g", "h");
        Assert.StartsWith("r1 r19 a b r2 r20 live", Drain(subscription), StringComparison.Ordinal);
    }

    [Fact]
    public void A_learner_with_many_replayed_events_takes_no_turn_that_other_learners_need()
    {
        var subscription = Replaying(60, learnerOf: i => i is > 20 and < 60 ? 21 : i);
        subscription.Accept("many", Timeline.Payload(21, "lesson"));
        subscription.Accept("few", Timeline.Payload(60, "lesson"));
        Send(subscription, "a", "b", "c", "d", "e", "f");
        Assert.Matches("^r1 r60 few a r2 b c d r3 e f r21 .* r59 (r[0-9]+ )?many", Drain(subscription));
    }

    [Fact]
    public void A_quick_retry_repeats_a_POST_that_has_passed_a_waiting_live_event()
    {
        var subscription = Replaying(9, learnerOf: i => i == 9 ? 9 : Math.Min(i, 4));
        subscription.Accept("many", Timeline.Payload(4, "lesson"));
        subscription.Accept("few", Timeline.Payload(9, "lesson"));
        subscription.Finish("r1", End.Ok);
        subscription.Finish("r4", End.Ok);
        subscription.Finish("r9", End.Broken);
        Send(subscription, "new");
        subscription.Seconds(2);
        Assert.Equal(["r9"], subscription.OpenIds);
    }

    [Fact]
    public void A_replayed_event_overtakes_no_older_live_event()
    {
        var subscription = Replaying(2);
        Send(subscription, "a", "b", "c", "d", "e", "f", "g", "h");
        subscription.Finish("r1", End.Ok);
        subscription.ReplayDelivered("r1");
        Assert.Equal("a b c r2 d e f g h r1", Drain(subscription));
    }

    [Fact]
    public void A_live_event_without_a_learner_goes_first()
    {
        var subscription = Replaying(3);
        subscription.Accept("live", "{}");
        Assert.Equal("r1 live r2 r3", Drain(subscription));
    }

    [Fact]
    public void A_live_event_goes_ahead_of_a_replayed_parked_event()
    {
        var subscription = TestSubscription.WithParkedEvent();
        subscription.Accept("first");
        subscription.Replay();
        subscription.Accept("live");
        Assert.Equal("first live parked", Drain(subscription));
    }

    [Fact]
    public void A_live_event_goes_first_only_once_it_is_durable()
    {
        var subscription = Replaying(4);
        subscription.HoldsRecords = true;
        Send(subscription, "live");
        subscription.Finish("r1", End.Ok);
        subscription.HoldsRecords = false;
        subscription.Confirm();
        Assert.Equal("r2 live r3 r4", Drain(subscription));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_order_survives_a_restart(bool hasSnapshot)
    {
        var subscription = Replaying(3);
        subscription.Accept("live", Timeline.Payload(3, "lesson"));
        if (hasSnapshot)
        {
            subscription.TakeSnapshot();
        }

        subscription.Restart();
        Assert.Equal("r3 live r1 r2", Drain(subscription));
    }

    [Fact]
    public void The_watermark_passes_a_live_event_while_the_replay_is_still_queued()
    {
        var subscription = Replaying(3);
        Send(subscription, "a", "b");
        subscription.Finish("r1", End.Ok);
        Assert.Equal(3, subscription.Durable.CompleteUntil);
        subscription.Finish("a", End.Ok);
        Assert.Equal(4, subscription.Durable.CompleteUntil);
    }

    [Fact]
    public void Concurrent_POSTs_take_the_same_turns()
    {
        var subscription = Replaying(4);
        subscription.Accept("a", Timeline.Payload(3, "lesson"));
        Send(subscription, "b", "c", "d");
        subscription.Put(maxInFlight: 8);
        Assert.Equal(["r1", "r3", "b", "c", "r2", "d", "r4"], subscription.OpenIds);
        subscription.Finish("r3", End.Ok);
        Assert.Contains("a", subscription.OpenIds);
    }

    [Fact]
    public void Live_events_use_the_concurrency_that_one_learners_long_replay_cannot()
    {
        var subscription = Replaying(300, learnerOf: _ => 1, maxInFlight: 8);
        Send(subscription, "a", "b", "c", "d", "e");
        Assert.Equal(["r1", "a", "b", "c", "d", "e"], subscription.OpenIds);
    }

    [Fact]
    public void A_retry_is_the_oldest_event()
    {
        var subscription = Replaying(3, policy: TestSubscription.Standard with { HasQuickRetries = false });
        Send(subscription, "live");
        subscription.Finish("r1", End.Ok);
        subscription.Finish("live", End.Unreached);
        subscription.Minutes(5);
        Assert.Equal("r2 live r3", Drain(subscription));
    }

    [Fact]
    public void New_data_ends_a_suspension_with_the_oldest_event()
    {
        var subscription = Replaying(2);
        subscription.Endpoint = _ => End.Unreached;
        subscription.Finish("r1", End.Unreached);
        subscription.Minutes(60);
        Assert.Equal(Phase.Suspended, subscription.Phase);
        subscription.Endpoint = _ => null;
        Send(subscription, "live");
        Assert.Equal("r1 live r2", Drain(subscription));
    }

    [Theory]
    [InlineData("c", 3)]
    [InlineData("c", 20)]
    [InlineData("r2", 3)]
    [InlineData("r2", 20)]
    public void A_quick_or_immediate_retry_repeats_the_failed_POST(string failing, int deliveries)
    {
        var subscription = Replaying(deliveries);
        Send(subscription, "a", "b", "c", "d");
        while (subscription.OpenIds.Single() != failing)
        {
            subscription.Finish(subscription.Open.Single(), End.Ok);
        }

        subscription.Finish(failing, End.Broken);
        // Ten deliveries earn an immediate retry.
        subscription.Seconds(deliveries < 10 ? 2 : 0);
        Assert.Equal([failing], subscription.OpenIds);
    }

    [Theory]
    [InlineData(422)]
    [InlineData(500)]
    public void A_bad_live_event_is_deferred_and_throttles_nothing(int status)
    {
        var subscription = Replaying(20);
        Send(subscription, "bad", "good");
        subscription.Endpoint = post => post.EventId == "bad" ? new End(AttemptRules.Classify(status), status) : End.Ok;
        subscription.Finish("r1", End.Ok);
        subscription.Seconds(2);
        Assert.Equal(["bad"], subscription.QueuedIds);
        Assert.Equal(TimeSpan.Zero, subscription.InFlight.Throttle.Pause);
    }

    [Fact]
    public void A_deferred_replay_does_not_hold_up_its_learners_live_event()
    {
        var subscription = Replaying(3, policy: TestSubscription.Standard with { HasQuickRetries = false });
        subscription.Accept("live", Timeline.Payload(1, "lesson"));
        subscription.Finish("r1", End.Refused);
        Assert.Equal("live r2 r3", Drain(subscription));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public void Planning_reads_no_more_payloads_with_5000_replayed_events_than_with_50(int maxInFlight)
    {
        Assert.Equal(CountReads(50), CountReads(5_000));

        int CountReads(int replayed)
        {
            // The live event comes last, and has the learner of the last replayed event.
            var payloads = Enumerable.Range(1, replayed).Append(replayed).Select(id => new CountingPayload(id)).ToList();
            var held = payloads.Select((payload, i) =>
                    new QueuedEvent(i + 1, 1, $"e{i}", default, TestSubscription.Epoch, payload.Memory, 0, null)
                    {
                        IsReplayed = i < replayed,
                    })
                .Aggregate(EventQueue.None, (queue, next) => queue.Enqueue(next));
            var state = TestSubscription.Active(maxInFlight).Durable with { Held = held, LastPosition = replayed + 1 };
            var before = payloads.Sum(payload => payload.Reads);

            var plan = DeliveryPlanner.Next(state, state, InFlightAttempts.None, TestSubscription.Epoch);

            Assert.Equal(replayed, plan.Start[0].Position);
            return payloads.Sum(payload => payload.Reads) - before;
        }
    }

    /// <summary>A subscription that has delivered <c>r1</c>, <c>r2</c> and so on, and has now started to replay them.</summary>
    private static TestSubscription Replaying(
        int count, Func<int, int>? learnerOf = null, int maxInFlight = 1, DeliveryPolicy? policy = null)
    {
        var subscription = TestSubscription.Active(maxInFlight, policy);
        var numbers = Enumerable.Range(1, count).ToList();
        subscription.Endpoint = _ => End.Ok;
        numbers.ForEach(i => subscription.Accept($"r{i}", Timeline.Payload(learnerOf?.Invoke(i) ?? i, "lesson")));
        subscription.Endpoint = _ => null;
        numbers.ForEach(i => subscription.ReplayDelivered($"r{i}"));
        return subscription;
    }

    /// <summary>Sends live events, each for a new learner.</summary>
    private static void Send(TestSubscription subscription, params string[] eventIds)
    {
        foreach (var eventId in eventIds)
        {
            subscription.Accept(eventId, Timeline.Payload(1_000 + (int)subscription.Ahead.LastNumber, "lesson"));
        }
    }

    /// <summary>Delivers what is in flight and what is due, and returns the ids in order.</summary>
    private static string Drain(TestSubscription subscription)
    {
        var ids = new List<string>();
        while (subscription.Open.FirstOrDefault() is { } post)
        {
            ids.Add(post.EventId);
            subscription.Finish(post, End.Ok);
        }

        return string.Join(' ', ids);
    }

    private sealed class CountingPayload(int learner) : MemoryManager<byte>
    {
        private readonly byte[] _bytes = Encoding.UTF8.GetBytes(Timeline.Payload(learner, "lesson"));

        public int Reads { get; private set; }

        public override Span<byte> GetSpan()
        {
            Reads++;
            return _bytes;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
        }
    }
}
