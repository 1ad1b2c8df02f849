using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

public sealed class AdaptiveBatcherTests
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _clock = new();
    private readonly Channel<Batch> _begun = Channel.CreateUnbounded<Batch>();

    [Fact]
    public async Task Lone_item_is_processed_immediately_and_later_items_are_batched()
    {
        var batcher = Create(concurrency: 1);
        Assert.True(batcher.TryAdd(1));
        var first = await NextAsync();
        Assert.True(batcher.TryAdd(2, 3));
        Assert.True(batcher.TryAdd(4, 5, 6));
        Assert.False(_begun.Reader.TryPeek(out _));
        first.End.SetResult();
        var second = await NextAsync();
        Assert.Equal([[1], [2, 3, 4, 5]], [first.Items, second.Items]);
    }

    [Fact]
    public async Task Large_batch_delays_the_next_batch()
    {
        var batcher = Create(concurrency: 1);
        batcher.TryAdd(1, 2, 3);
        (await NextAsync()).End.SetResult();
        batcher.TryAdd(4);
        batcher.TryAdd(5);
        await Eventually.TrueAsync(
            () =>
            {
                _clock.Advance(Delay);
                return _begun.Reader.TryPeek(out var _);
            },
            "the next batch begins");
        Assert.Equal([4, 5], (await NextAsync()).Items);
    }

    [Fact]
    public async Task Batches_run_concurrently_up_to_the_limit()
    {
        var batcher = Create(concurrency: 2);
        batcher.TryAdd(1);
        batcher.TryAdd(2);
        batcher.TryAdd(3);
        var (first, second) = (await NextAsync(), await NextAsync());
        Assert.False(_begun.Reader.TryPeek(out _));
        second.End.SetResult();
        Assert.Equal([[1], [2], [3]], [first.Items, second.Items, (await NextAsync()).Items]);
    }

    [Fact]
    public async Task Items_that_exceed_the_capacity_are_all_rejected()
    {
        var batcher = Create(concurrency: 1);
        batcher.TryAdd(1);
        var first = await NextAsync();
        Assert.False(batcher.TryAdd(2, 3, 4, 5, 6, 7));
        Assert.True(batcher.TryAdd(2, 3, 4, 5, 6));
        Assert.False(batcher.TryAdd(7));
        first.End.SetResult();
        Assert.Equal([2, 3, 4, 5], (await NextAsync()).Items);
        Assert.True(batcher.TryAdd(7));
    }

    private AdaptiveBatcher<int> Create(int concurrency) => new(
        items =>
        {
            var batch = new Batch(items, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _begun.Writer.TryWrite(batch);
            return batch.End.Task;
        },
        batchSize: 4, busyThreshold: 3, Delay, _clock, concurrency, capacity: 5);

    private async Task<Batch> NextAsync() => await _begun.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

    private sealed record Batch(IReadOnlyList<int> Items, TaskCompletionSource End);
}
