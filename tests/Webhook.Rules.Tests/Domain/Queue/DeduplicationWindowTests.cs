using CsCheck;
using Webhook.Domain;
using Webhook.Domain.Commands;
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
    public void A_window_restored_from_a_snapshot_continues_like_the_original() =>
        Gen.Select(Gen.Int[0, 1_500], Gen.Int[0, 15]).List[1, 8].Seeded().Sample(bursts =>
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
        Assert.Empty(subscription.QueuedIds);
    }

    [Fact]
    [SystemTest]
    public void Windows_that_share_a_log_do_not_see_each_others_ids() =>
        Gen.Select(Gen.Int[0, 9], Gen.Int[0, 400]).List[1, 60].Seeded().Sample(steps =>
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
                    && Enumerable.Range(0, 2_500).All(
                        i => v.Ids.Find($"e{i}")?.PayloadRecord == (latest.TryGetValue($"e{i}", out var at) ? at : null));
            });
        }, iter: 60);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_window_behaves_like_a_plain_list_with_every_kind_of_id(int seed)
    {
        var random = Generators.CreateRandom(seed);
        var window = DeduplicationWindow.None;
        var list = new List<DeduplicationEntry>();
        var now = TestSubscription.Epoch;
        for (var step = 1; step <= 6_000; step++)
        {
            now = now.AddSeconds(random.Next(1_000) == 0 ? random.Next(900) : 0.2);
            var entry = new DeduplicationEntry(RandomId(random), new PayloadHash((ulong)step, ulong.MaxValue), now, step);
            Assert.Equal(list.FindLast(known => known.EventId == entry.EventId), window.Find(entry.EventId));

            list.Add(entry);
            RemoveOldest(maxCount: 2, acceptedBefore: now - TenMinutes);
            Assert.Equal(list.Count > window.Count, window.WouldGrow(1, now));
            window = window.Add(entry);

            if (step % 700 == 0)
            {
                RemoveOldest(int.MaxValue, now.AddMinutes(-12));
                window = window.Trim(now.AddMinutes(-12), now);
                Assert.Equal(list, window.ByAge);
            }

            if (step % 900 == 0)
            {
                window = DeduplicationWindow.Restore(window.ByAge);
            }
        }

        void RemoveOldest(int maxCount, DateTimeOffset acceptedBefore) =>
            list.RemoveRange(0, list.SkipLast(1_000).Take(maxCount).Count(entry => entry.AcceptedAt < acceptedBefore));
    }

    [Theory]
    [InlineData(61, 60, 1_000)]
    [InlineData(59, 60, 1_050)]
    [InlineData(9, 1, 1_050)]
    public void The_sweep_drops_ids_beyond_the_last_1000_that_are_older_than_the_retention_and_than_ten_minutes(
        int ageMinutes, int retentionMinutes, int expected)
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Ok;
        subscription.AcceptAll([.. Enumerable.Range(0, 1_050).Select(i => $"e{i}")]);
        subscription.Minutes(ageMinutes);

        subscription.Do(new DeleteExpired(TestSubscription.Id, subscription.Now.AddMinutes(-retentionMinutes)));
        subscription.Restart();

        Assert.Equal(expected, subscription.Durable.Deduplication.Count);
        Assert.IsType<Duplicate>(subscription.Accept("e50"));
    }

    [Fact]
    public void Trimming_frees_the_memory_of_an_import()
    {
        var imported = Remember(DeduplicationWindow.None, 0, 10_000, TestSubscription.Epoch);
        var later = TestSubscription.Epoch.AddDays(4);
        Assert.InRange(imported.Trim(later, later).Bytes, 1, imported.Bytes / 8);
    }

    [Theory]
    [InlineData(8, 53_000)]
    [InlineData(36, 63_000)]
    [InlineData(128, 188_000)]
    public void A_window_of_1000_ids_is_compact_and_reports_the_size_that_it_allocates(int idLength, int maxBytes)
    {
        var entries = Enumerable.Range(0, 1_000)
            .Select(i => $"{i:x8}-0000-4000-8000-000000000000".PadRight(128, 'x')[..idLength])
            .Select(id => new DeduplicationEntry(id, default, TestSubscription.Epoch, 1))
            .ToArray();
        DeduplicationWindow.Restore(entries);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var window = DeduplicationWindow.Restore(entries);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.InRange(window.Bytes, allocated * 0.9, Math.Min(allocated * 1.1, maxBytes));
    }

    [Fact]
    public void A_large_window_is_not_copied_for_every_new_id()
    {
        var window = Remember(DeduplicationWindow.None, 0, 2_000, TestSubscription.Epoch);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Remember(window, 2_000, 100, TestSubscription.Epoch);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 * window.Bytes);
    }

    /// <summary>Ids recur, and many of them differ only in ways that a parser of UUIDs ignores.</summary>
    private static string RandomId(Random random)
    {
        var number = random.Next(500);
        var uuid = $"{number:x8}-abcd-4000-8000-00000000cdef";
        string[] forms =
        [
            uuid, uuid.ToUpperInvariant(), $"0x{uuid[2..]}", $"-{uuid[1..]}", uuid.Replace("-", "", StringComparison.Ordinal),
            uuid.PadRight(128, '_'), uuid.PadRight(200, 'ü'), $"attempt:{number}", $"{number}",
        ];
        return forms[random.Next(forms.Length)];
    }

    private static DeduplicationWindow Remember(DeduplicationWindow ids, int from, int count, DateTimeOffset at)
    {
        for (var i = from; i < from + count; i++)
        {
            ids = ids.Add(new DeduplicationEntry($"e{i}", default, at, i));
        }

        return ids;
    }
}
