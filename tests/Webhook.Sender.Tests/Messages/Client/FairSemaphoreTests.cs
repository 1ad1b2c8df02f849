using Webhook.Messages;

namespace Webhook.Tests.Messages;

public class FairSemaphoreTests
{
    private readonly FairSemaphore _semaphore = new(1);
    private readonly List<Task> _waiting = [];

    [Fact]
    public async Task Slots_are_granted_round_robin_across_subscriptions()
    {
        await _semaphore.WaitAsync("busy", default);
        Wait("busy", "busy", "busy", "other", "third", "other");
        List<int> order = [];
        while (order.Count < _waiting.Count)
        {
            _semaphore.Release();
            var next = await Task.WhenAny(_waiting.Where((_, i) => !order.Contains(i)));
            order.Add(_waiting.IndexOf(next));
        }

        Assert.Equal([0, 3, 4, 1, 5, 2], order);
        _semaphore.Release();
        Assert.True(_semaphore.WaitAsync("busy", default).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Cancelled_waiter_takes_no_slot()
    {
        using var cancel = new CancellationTokenSource();
        await _semaphore.WaitAsync("a", default);
        var given = _semaphore.WaitAsync("a", cancel.Token);
        Wait("a");
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
        _semaphore.Release();
        await _waiting[0];
        Assert.False(_semaphore.WaitAsync("b", default).IsCompleted);
    }

    private void Wait(params string[] subscriptions) => _waiting.AddRange(subscriptions.Select(id => _semaphore.WaitAsync(id, default)));
}
