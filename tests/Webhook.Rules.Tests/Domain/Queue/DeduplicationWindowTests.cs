using CsCheck;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Which event ids stay in the deduplication window.</summary>
[HasSystemTests]
public class DeduplicationWindowTests
{
    private static readonly TimeSpan TenMinutes = TimeSpan.FromMinutes(10);

    [Fact]
    public void The_window_keeps_the_last_1000_ids_regardless_of_age()
    {
        var ids = Remember(DeduplicationWindow.None, 0, 1_000, TestSubscription.Epoch);
        ids = Remember(ids, 1_000, 1, TestSubscription.Epoch.AddDays(1));
        Assert.Null(ids.Find("e0"));
        Assert.NotNull(ids.Find("e1"));
        Assert.Equal(1_000, ids.Count);
    }

    [Fact]
    public void The_window_keeps_ten_minutes_of_ids_if_there_are_more_than_1000()
    {
        var ids = Remember(DeduplicationWindow.None, 0, 3_000, TestSubscription.Epoch);
        ids = Remember(ids, 3_000, 1, TestSubscription.Epoch + TenMinutes);
        Assert.Equal(3_001, ids.Count);
        ids = Remember(ids, 3_001, 2_001, TestSubscription.Epoch + TenMinutes + TimeSpan.FromTicks(1));
        Assert.Equal(2_002, ids.Count);
        Assert.Null(ids.Find("e2999"));
        Assert.NotNull(ids.Find("e3000"));
    }

    [Fact]
    public void Each_event_after_an_outage_evicts_only_the_two_oldest_ids_until_1000_are_left()
    {
        var ids = Remember(DeduplicationWindow.None, 0, 3_000, TestSubscription.Epoch);
        ids = Remember(ids, 3_000, 1, TestSubscription.Epoch.AddMinutes(15));
        Assert.Equal(("e2", 2_999), (ids.ByAge[0].EventId, ids.Count));
        for (var i = 3_001; i < 5_500; i++)
        {
            ids = Remember(ids, i, 1, TestSubscription.Epoch.AddHours(i));
        }

        Assert.Equal(1_000, ids.Count);
    }

    [Fact]
    public void A_window_restored_from_a_snapshot_continues_like_the_original() => Gen.Select(Gen.Int[0, 1_500], Gen.Int[0, 15]).List[1, 8].Sample(bursts =>
    {
        var (original, restored, count, at) = (DeduplicationWindow.None, DeduplicationWindow.None, 0, TestSubscription.Epoch);
        foreach (var (events, minutes) in bursts)
        {
            at = at.AddMinutes(minutes);
            original = Remember(original, count, events, at);
            restored = Remember(DeduplicationWindow.Restore([.. restored.ByAge]), count, events, at);
            count += events;
        }

        return original.ByAge.SequenceEqual(restored.ByAge);
    }, iter: 30);

    [Fact]
    public void The_window_keeps_at_most_50000_ids()
    {
        var ids = Remember(DeduplicationWindow.None, 0, 50_001, TestSubscription.Epoch);
        Assert.Equal(50_000, ids.Count);
        Assert.Null(ids.Find("e0"));
        Assert.NotNull(ids.Find("e1"));
    }

    [Fact]
    public void Setting_the_clock_back_expires_no_ids_early()
    {
        var ids = Remember(DeduplicationWindow.None, 0, 1_500, TestSubscription.Epoch);
        ids = Remember(ids, 1_500, 500, TestSubscription.Epoch.AddHours(-2));
        Assert.Equal(2_000, ids.Count);
    }

    [Fact]
    public void A_queued_event_is_deduplicated_even_outside_the_window()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("held");
        subscription.Finish("held", End.Refused);
        subscription.Endpoint = p => p.EventId == "held" ? End.Refused : End.Ok;
        for (var i = 0; i < 1_200; i++)
        {
            subscription.Seconds(1);
            subscription.Accept($"e{i}");
        }

        Assert.Null(subscription.Durable.Deduplication.Find("held"));
        Assert.IsType<Duplicate>(subscription.Accept("held"));
        Assert.Equal(RejectReason.Conflict, Assert.IsType<Rejected>(subscription.Accept("held", "another payload")).Reason);
    }

    [Fact]
    public void A_delivered_or_dropped_event_sent_again_is_a_duplicate()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptAll("a", "b");
        subscription.Drop("b");
        subscription.Finish("a", End.Ok);
        subscription.Restart();
        Assert.IsType<Duplicate>(subscription.Accept("a"));
        Assert.IsType<Duplicate>(subscription.Accept("b"));
        Assert.Empty(subscription.OutboxIds);
    }

    [Fact]
    [SystemTest]
    public void Windows_that_share_a_log_do_not_see_each_others_ids() => Gen.Select(Gen.Int[0, 9], Gen.Int[0, 400]).List[1, 60].Sample(steps =>
    {
        // Each step extends any earlier instance, although the actor only ever extends the latest.
        var values = new List<(DeduplicationWindow Ids, List<string> Known)> { (DeduplicationWindow.None, []) };
        foreach (var (from, count) in steps)
        {
            var (ids, known) = values[^(1 + (from % values.Count))];
            known = [.. known];
            for (var i = 0; i < count; i++)
            {
                // Ids recur long after they have expired, including in branches.
                var id = $"e{(known.Count * 7) % 2_500}";
                ids = ids.Add(new DeduplicationEntry(id, default, TestSubscription.Epoch.AddHours(known.Count), known.Count));
                known.Add(id);
            }

            values.Add((ids, known));
        }

        return values.TrueForAll(v =>
        {
            var expected = v.Known.Select((id, at) => (id, at)).TakeLast(1_000).ToList();
            var latest = expected.GroupBy(e => e.id).ToDictionary(g => g.Key, g => (long)g.Last().at);
            return v.Ids.ByAge.Select(r => (r.EventId, (int)r.PayloadRecord)).SequenceEqual(expected)
                && Enumerable.Range(0, 2_500).All(i => v.Ids.Find($"e{i}")?.PayloadRecord == (latest.TryGetValue($"e{i}", out var at) ? at : null));
        });
    }, iter: 60);

    private static DeduplicationWindow Remember(DeduplicationWindow ids, int from, int count, DateTimeOffset at)
    {
        for (var i = from; i < from + count; i++)
        {
            ids = ids.Add(new DeduplicationEntry($"e{i}", default, at, i));
        }

        return ids;
    }
}
