using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>When snapshots are taken, and recovery from them.</summary>
public class SnapshotRulesTests
{
    [Theory]
    [InlineData(0, 199, false)]
    [InlineData(0, 200, true)]
    [InlineData(100, 200, true)]
    [InlineData(150, 299, false)]
    [InlineData(150, 300, true)]
    public void A_snapshot_is_due_after_200_records_or_twice_the_queue_length(int held, int since, bool due)
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        for (var i = 0; i < held; i++)
        {
            subscription.Accept($"e{i}");
        }

        var state = subscription.Durable with { LastRecord = 1_000 + since };
        Assert.Equal(due, SnapshotRules.IsDue(state, sequence: 1_000, subscription.Durable.LastPosition));
    }

    [Theory]
    [InlineData(1_000, 499, false)]
    [InlineData(1_000, 500, true)]
    [InlineData(300, 199, false)]
    [InlineData(300, 200, true)]
    public void A_large_deduplication_window_delays_the_next_snapshot(int remembered, int since, bool due)
    {
        var ids = Enumerable.Range(0, remembered).Select(i => new DeduplicationEntry($"e{i}", default, TestSubscription.Epoch, i)).ToList();
        var state = TestSubscription.Active().Durable with
        {
            LastRecord = 1_000 + since,
            Deduplication = DeduplicationWindow.Restore(ids),
        };
        Assert.Equal(due, SnapshotRules.IsDue(state, sequence: 1_000, state.LastPosition));
    }

    [Theory]
    [InlineData(199, false)]
    [InlineData(200, true)]
    public void Events_that_share_a_record_count_separately_toward_a_snapshot(int since, bool due)
    {
        var state = TestSubscription.Active().Durable with { LastRecord = 1_003, LastPosition = 5_000 + since };
        Assert.Equal(due, SnapshotRules.IsDue(state, sequence: 1_000, lastPosition: 5_000));
    }

    [Fact]
    public void A_jump_in_queue_position_is_not_counted_twice()
    {
        var state = TestSubscription.Active().Durable with { LastRecord = 5_001, LastPosition = 5_001 };
        Assert.False(SnapshotRules.IsDue(state, sequence: 4_900, lastPosition: 1_000));
    }

    [Fact]
    public void Recovery_from_a_snapshot_and_later_records_gives_the_live_state()
    {
        for (var minutes = 0; minutes < 30; minutes++)
        {
            var subscription = TestSubscription.Active(maxInFlight: 2);
            subscription.Endpoint = post => post.EventId switch
            {
                "b" or "d" => End.Refused,
                _ => subscription.Elapsed.Minutes < 6 ? End.Broken : End.Ok,
            };
            subscription.AcceptAll("a", "b", "c", "d");
            subscription.Minutes(minutes);
            subscription.TakeSnapshot();
            var covered = subscription.Journal.Count;
            subscription.Minutes(2);
            var live = Dump.Of(subscription.Durable);

            subscription.Restart(isLost: record => record <= covered);

            Assert.Equal(live, Dump.Of(subscription.Durable));
        }
    }

    [Fact]
    public void A_snapshot_contains_only_durable_state()
    {
        var subscription = TestSubscription.WithParkedEvent();
        subscription.HoldsRecords = true;
        subscription.Drop("parked");
        subscription.Pause();

        // A dropped payload is deleted only after a snapshot.
        subscription.Confirm(1);
        Assert.Equal(["parked"], subscription.Deleted);
        subscription.Restart();

        Assert.Equal(Phase.Idle, subscription.Phase);
    }
}
