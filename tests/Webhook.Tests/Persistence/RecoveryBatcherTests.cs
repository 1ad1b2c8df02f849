using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

public sealed class RecoveryBatcherTests
{
    private readonly ConcurrentQueue<IReadOnlyList<string>> _read = new();
    private readonly TaskCompletionSource _gate = new();
    private readonly FakeTimeProvider _clock = new();
    private Exception? _failure;

    [Fact]
    public async Task Recoveries_share_the_next_read_while_all_reads_are_in_flight()
    {
        var reads = new RecoveryBatcher(ReadAsync, _clock);
        var first = Enumerable.Range(0, RecoveryBatcher.ReadLimit).Select(i => reads.ReadAsync($"first-{i}")).ToList();
        Assert.Equal(RecoveryBatcher.ReadLimit, _read.Count);
        var others = Enumerable.Range(0, RecoveryBatcher.ActorLimit + 3).Select(i => reads.ReadAsync($"{i}")).ToList();
        Assert.Equal(RecoveryBatcher.ReadLimit, _read.Count);
        _gate.SetResult();
        await Task.WhenAll([.. first, .. others]).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([.. Enumerable.Repeat(1, RecoveryBatcher.ReadLimit), 3, RecoveryBatcher.ActorLimit], _read.Select(r => r.Count).Order());
        Assert.Equal(Enumerable.Range(0, others.Count).Select(i => HashOf($"{i}")), others.Select(o => o.Result.Highest));
    }

    [Fact]
    public async Task Lone_recovery_is_read_immediately()
    {
        _gate.SetResult();
        var reads = new RecoveryBatcher(ReadAsync, _clock);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(HashOf($"{i}"), (await reads.ReadAsync($"{i}").WaitAsync(TimeSpan.FromSeconds(10))).Highest);
        }

        Assert.Equal(3, _read.Count);
    }

    [Fact]
    public async Task Two_recoveries_of_one_actor_in_a_batch_share_one_result()
    {
        var (_, waiting) = await UnderWayAsync(["a", "b", "a"]);
        Assert.Equal([HashOf("a"), HashOf("b"), HashOf("a")], (await Task.WhenAll(waiting)).Select(r => r.Highest));
        Assert.Contains(_read, r => r.SequenceEqual(["a", "b"]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unreadable_actor_does_not_block_other_recoveries(bool isRefusedByServer)
    {
        _failure = isRefusedByServer
            ? new PostgresException("could not read block", "ERROR", "ERROR", PostgresErrorCodes.IoError)
            : new InvalidCastException("a row that nobody can read");
        var (_, waiting) = await UnderWayAsync(["a", "bad", "c"]);
        Assert.Equal(HashOf("a"), (await waiting[0]).Highest);
        Assert.Same(_failure, await Record.ExceptionAsync(() => waiting[1]));
        Assert.Equal(HashOf("c"), (await waiting[2]).Highest);
    }

    [Fact]
    public async Task Batch_is_not_split_when_the_server_is_unresponsive()
    {
        _failure = new NpgsqlException("no answer");
        var (reads, waiting) = await UnderWayAsync(["a", "bad", "c"]);
        foreach (var one in waiting)
        {
            Assert.Same(_failure, await Assert.ThrowsAsync<NpgsqlException>(() => one));
        }

        Assert.Equal(RecoveryBatcher.ReadLimit + 1, _read.Count);
        // Later reads still work.
        Assert.Equal(HashOf("d"), (await reads.ReadAsync("d").WaitAsync(TimeSpan.FromSeconds(10))).Highest);
    }

    [Fact]
    public async Task Hung_read_times_out_for_its_whole_batch_and_frees_its_slot()
    {
        var reads = new RecoveryBatcher(ReadAsync, _clock);
        var first = Enumerable.Range(0, RecoveryBatcher.ReadLimit).Select(i => reads.ReadAsync($"first-{i}")).ToList();
        var shared = new[] { "a", "b" }.Select(id => reads.ReadAsync(id)).ToList();
        _clock.Advance(RecoveryBatcher.Timeout - TimeSpan.FromMilliseconds(1));
        Assert.DoesNotContain(first, one => one.IsCompleted);
        _clock.Advance(TimeSpan.FromMilliseconds(1));
        await AssertGivenUpAsync(first);
        // The timeout starts when the read does.
        await Eventually.TrueAsync(
            () => _read.Count == RecoveryBatcher.ReadLimit + 1,
            () => $"the next read begins; there were {_read.Count}",
            TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(shared, one => one.IsCompleted);
        _clock.Advance(RecoveryBatcher.Timeout);
        await AssertGivenUpAsync(shared);
        _gate.SetResult();
        Assert.Equal(HashOf("c"), (await reads.ReadAsync("c").WaitAsync(TimeSpan.FromSeconds(10))).Highest);
    }

    [Fact]
    public async Task Cancelled_recovery_is_not_read()
    {
        using var giveUp = new CancellationTokenSource();
        var reads = new RecoveryBatcher(ReadAsync, _clock);
        var first = Enumerable.Range(0, RecoveryBatcher.ReadLimit).Select(i => reads.ReadAsync($"first-{i}")).ToList();
        var given = reads.ReadAsync("given up", giveUp.Token);
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given.WaitAsync(TimeSpan.FromSeconds(10)));
        var after = reads.ReadAsync("after");
        _gate.SetResult();
        await Task.WhenAll([.. first, after]).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(_read, r => r.Contains("given up"));
    }

    private static async Task AssertGivenUpAsync(IEnumerable<Task> recoveries)
    {
        foreach (var one in recoveries)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => one.WaitAsync(TimeSpan.FromSeconds(10)));
        }
    }

    /// <summary>Requests the ids as one batch, queued behind the reads in flight.</summary>
    private async Task<(RecoveryBatcher Reads, List<Task<PrefetchedRecovery>> Waiting)> UnderWayAsync(string[] ids)
    {
        var reads = new RecoveryBatcher(ReadAsync, _clock);
        var first = Enumerable.Range(0, RecoveryBatcher.ReadLimit).Select(i => reads.ReadAsync($"first-{i}")).ToList();
        var waiting = ids.Select(id => reads.ReadAsync(id)).ToList();
        _gate.SetResult();
        await Task.WhenAll(first).WaitAsync(TimeSpan.FromSeconds(10));
        await Task.WhenAll(waiting.Select(w => w.ContinueWith(_ => { }, TaskScheduler.Default))).WaitAsync(TimeSpan.FromSeconds(10));
        return (reads, waiting);
    }

    private async Task<IReadOnlyList<PrefetchedRecovery>> ReadAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        _read.Enqueue(ids);
        await _gate.Task.WaitAsync(cancellationToken);
        return _failure is not null && ids.Contains("bad") ? throw _failure : [.. ids.Select(id => new PrefetchedRecovery(null, [], HashOf(id)))];
    }

    private static long HashOf(string id) => StringComparer.Ordinal.GetHashCode(id);
}
