using System.Collections.Concurrent;
using Npgsql;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Persistence;

public sealed class WriteBatcherTests
{
    private readonly ConcurrentQueue<IReadOnlyList<SerializedRecord>> _inserted = new();
    private readonly ConcurrentQueue<Exception> _faults = new();
    private readonly TaskCompletionSource _gate = new();
    private string _state = PostgresErrorCodes.UniqueViolation;

    [Fact]
    public async Task Writes_queued_during_a_statement_share_the_next_batch_up_to_its_limit()
    {
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 3_000, TimeProvider.System);
        var first = WriteAsync(batches, [Row("a", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        var others = Enumerable.Range(0, (2 * WriteBatcher.RecordLimit) + 200).Select(i => WriteAsync(batches, [Row($"b{i}", 1)])).ToList();
        Assert.DoesNotContain(others, o => o.IsCompleted);
        _gate.SetResult();
        await Task.WhenAll([first, .. others]).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([1, WriteBatcher.RecordLimit, WriteBatcher.RecordLimit, 200], _inserted.Select(b => b.Count));
    }

    [Fact]
    public async Task Batch_closes_at_the_byte_limit_without_splitting_a_write()
    {
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, TimeProvider.System);
        var first = WriteAsync(batches, [Row("a", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        var large = Enumerable.Range(0, 6).Select(i => WriteAsync(batches, [Row($"b{i}", 1, WriteBatcher.ByteLimit / 3), Row($"b{i}", 2)])).ToList();
        _gate.SetResult();
        await Task.WhenAll([first, .. large]).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([1, 6, 6], _inserted.Select(b => b.Count));
    }

    [Fact]
    public async Task Slow_statement_does_not_block_the_next()
    {
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 2, capacity: 100, TimeProvider.System);
        var first = WriteAsync(batches, [Row("a", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        var second = WriteAsync(batches, [Row("b", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 2, "the second statement overlaps the first");
        Assert.False(first.IsCompleted);
        _gate.SetResult();
        await Task.WhenAll(first, second).WaitAsync(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Batch_waits_for_the_batch_interval_under_load_after_short_statements()
    {
        var clock = new CountingClock();
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, clock);
        var half = WriteBatcher.BusyThreshold / 2;
        var first = WriteAsync(batches, Rows("a", WriteBatcher.BusyRate));
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        var second = Task.WhenAll(Enumerable.Range(0, half).Select(i => WriteAsync(batches, [Row($"b{i}", 1)])));
        _gate.SetResult();
        await first.WaitAsync(TimeSpan.FromSeconds(10));
        await Eventually.TrueAsync(() => clock.Timers == 1, "the second waits");
        var third = WriteAsync(batches, Rows("c", 1));
        clock.Advance(WriteBatcher.BatchInterval - TimeSpan.FromTicks(1));
        Assert.False(second.IsCompleted);
        clock.Advance(TimeSpan.FromTicks(1));
        await Task.WhenAll(second, third).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([WriteBatcher.BusyRate, half + 1], _inserted.Select(b => b.Count));
    }

    [Fact]
    public async Task Batch_waits_only_the_linger_delay_after_a_long_statement()
    {
        var clock = new CountingClock();
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, clock);
        var first = WriteAsync(batches, Rows("a", 2 * WriteBatcher.BusyRate));
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        clock.Advance(WriteBatcher.BatchInterval);
        var second = WriteAsync(batches, Rows("b", 1));
        _gate.SetResult();
        await Eventually.TrueAsync(() => clock.Timers == 1, "the second waits");
        Assert.False(second.IsCompleted);
        clock.Advance(WriteBatcher.LingerDelay);
        await Task.WhenAll(first, second).WaitAsync(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Batch_is_not_delayed_under_light_load()
    {
        var clock = new CountingClock();
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, clock);
        _gate.SetResult();
        for (var i = 1; i < 2 * WriteBatcher.BusyRate; i++)
        {
            await WriteAsync(batches, [Row("a", i)]).WaitAsync(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(0, clock.Timers);
    }

    [Fact]
    public async Task Bursts_of_delivery_records_do_not_delay_the_next_write()
    {
        var clock = new CountingClock();
        var batches = new WriteBatcher(InsertAsync, _ => false, _faults.Enqueue, writers: 1, capacity: 100, clock);
        _gate.SetResult();
        for (var tick = 1; tick <= 50; tick++)
        {
            await WriteAsync(batches, Rows("deliveries", WriteBatcher.BusyRate / 8)).WaitAsync(TimeSpan.FromSeconds(10));
            await WriteAsync(batches, [Row("event", tick)]).WaitAsync(TimeSpan.FromSeconds(10));
            clock.Advance(WriteBatcher.RateWindow / 5);
        }

        Assert.Equal(0, clock.Timers);
    }

    [Theory]
    [InlineData(PostgresErrorCodes.UniqueViolation)]
    [InlineData(PostgresErrorCodes.DeadlockDetected)]
    public async Task Conflicting_write_is_isolated_by_bisection_and_the_rest_of_its_batch_succeeds(string state)
    {
        _state = state;
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, TimeProvider.System);
        var first = WriteAsync(batches, [Row("a", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        var second = WriteAsync(batches, [Row("second-writer", 1)]);
        var well = Enumerable.Range(0, 63).Select(i => WriteAsync(batches, [Row($"well{i}", 1)])).ToList();
        _gate.SetResult();
        await Task.WhenAll([first, .. well]).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(state, (await Assert.ThrowsAsync<PostgresException>(() => second)).SqlState);
        // One statement for all 64, then two for each split.
        Assert.Equal(1 + 1 + (2 * 6), _inserted.Count);
    }

    [Fact]
    public async Task Batches_are_sorted_by_actor_and_keep_each_actors_record_order()
    {
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, TimeProvider.System);
        var first = WriteAsync(batches, [Row("z", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        Task[] others =
        [
            WriteAsync(batches, [Row("c", 7), Row("c", 8)]),
            WriteAsync(batches, [Row("B", 1)]),
            WriteAsync(batches, [Row("a", 5)]),
            WriteAsync(batches, [Row("c", 9)])
        ];
        _gate.SetResult();
        await Task.WhenAll([first, .. others]).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([("B", 1), ("a", 5), ("c", 7), ("c", 8), ("c", 9)], _inserted.Last().Select(r => (r.PersistenceId, r.SequenceNumber)));
    }

    [Fact]
    public async Task Full_queue_rejects_writes_and_closing_flushes_pending_writes()
    {
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 2, TimeProvider.System);
        var first = WriteAsync(batches, [Row("a", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        Task[] waiting = [WriteAsync(batches, [Row("b", 1)]), WriteAsync(batches, [Row("c", 1)])];
        Assert.False(batches.TryWrite(new BatchedWrite([Row("d", 1)])));
        // An empty write has no persistence id, so it must not reach the writer, which sorts by that id.
        Assert.Throws<ArgumentOutOfRangeException>(() => batches.TryWrite(new BatchedWrite([])));
        var closed = batches.CloseAsync();
        _gate.SetResult();
        await Task.WhenAll([first, .. waiting, closed]).WaitAsync(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Throwing_completion_callback_does_not_affect_other_writes()
    {
        var batches = new WriteBatcher(InsertAsync, e => e is PostgresException, _faults.Enqueue, writers: 1, capacity: 100, TimeProvider.System);
        var first = WriteAsync(batches, [Row("z", 1)]);
        await Eventually.TrueAsync(() => _inserted.Count == 1, "the first statement is in flight");
        var deaf = new BatchedWrite([Row("a", 1)]);
        deaf.Complete(null);
        Assert.True(batches.TryWrite(deaf));
        var second = WriteAsync(batches, [Row("b", 1)]);
        _gate.SetResult();
        await Task.WhenAll(first, second).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.IsType<InvalidOperationException>(Assert.Single(_faults));
    }

    private static SerializedRecord[] Rows(string id, int count) => [.. Enumerable.Range(1, count).Select(i => Row(id, i))];

    private static Task WriteAsync(WriteBatcher batches, IReadOnlyList<SerializedRecord> rows)
    {
        var write = new BatchedWrite(rows);
        Assert.True(batches.TryWrite(write));
        return write.Ended;
    }

    private async Task InsertAsync(IReadOnlyList<SerializedRecord> rows)
    {
        _inserted.Enqueue(rows);
        await _gate.Task;
        if (rows.Any(r => r.PersistenceId == "second-writer"))
        {
            throw new PostgresException("duplicate key", "ERROR", "ERROR", _state);
        }
    }

    private static SerializedRecord Row(string id, long number, int bytes = 10) => new(id, number, 1, new byte[bytes], "m", 1, "writer");

    private sealed class BatchedWrite(IReadOnlyList<SerializedRecord> rows) : IBatchedWrite
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IReadOnlyList<SerializedRecord> Records => rows;

        public Task Ended => _ended.Task;

        public void Complete(Exception? failure)
        {
            if (failure is null)
            {
                _ended.SetResult();
            }
            else
            {
                _ended.SetException(failure);
            }
        }
    }
}
