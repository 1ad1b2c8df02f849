using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Deduplication windows that share one node's memory budget.</summary>
public sealed class WindowBudgetTests
{
    private const int Mebibyte = 1024 * 1024;
    private const int Budget = 10 * Mebibyte;

    private readonly MemoryBudget _memory = new(1024L * Mebibyte, Budget);
    private readonly MemoryBudget.Share _others;

    public WindowBudgetTests() => _others = new MemoryBudget.Share(_memory);

    [Fact]
    public void Windows_at_their_hard_limit_do_not_make_a_loaded_subscription_reject_events()
    {
        var subscription = Idle();
        Fill(2);
        Assert.Equal((0, false), (_memory.Used, _memory.IsScarce));
        Assert.IsType<Accepted>(subscription.Accept("b"));
    }

    [Fact]
    public void An_idle_subscription_is_evicted_only_once_the_budget_is_nearly_full()
    {
        var idle = Idle();
        Fill(0.85);
        idle.Confirm();
        Assert.False(idle.Eviction.IsEvicted);

        Fill(0.95);
        idle.Confirm();
        Assert.Equal((true, null), idle.Eviction);
    }

    [Fact]
    public void A_waiting_subscription_with_a_small_backlog_is_evicted_until_its_retry()
    {
        var waiting = TestSubscription.Active(memory: _memory);
        waiting.Endpoint = _ => End.Broken;
        waiting.Accept("a");
        waiting.Minutes(1);
        Fill(1);
        waiting.Confirm();
        Assert.Equal((true, TimeSpan.FromMinutes(4)), waiting.Eviction);
    }

    [Fact]
    public void A_subscription_is_evicted_only_after_its_request_has_ended()
    {
        var slow = TestSubscription.Active(memory: _memory);
        slow.Accept("a");
        Fill(1);
        slow.Confirm();
        Assert.False(slow.Eviction.IsEvicted);

        slow.Finish("a", End.Ok);
        slow.Seconds(1);
        Assert.True(slow.Eviction.IsEvicted);
    }

    [Fact]
    public void A_subscription_is_evicted_only_after_its_dropped_payloads_are_deleted()
    {
        var paused = TestSubscription.Active(memory: _memory);
        paused.Pause();
        paused.Accept("a");
        paused.KeepsPayloads = true;
        paused.Drop("a");
        Fill(1);
        paused.Confirm();
        Assert.False(paused.Eviction.IsEvicted);

        paused.KeepsPayloads = false;
        paused.Minutes(1);
        Assert.Equal(["a"], paused.Deleted);
        Assert.True(paused.Eviction.IsEvicted);
    }

    [Fact]
    public void Subscriptions_that_have_not_written_go_first_and_then_the_oldest_write()
    {
        var latest = Idle(writtenAfterMinutes: 2);
        var oldest = Idle(writtenAfterMinutes: 1);
        var unwritten = Idle(writtenAfterMinutes: 3);
        unwritten.Restart();
        TestSubscription[] order = [unwritten, oldest, latest];

        // Each step exceeds the threshold by half a window more than the evictions so far have freed.
        var window = latest.Durable.Deduplication.Bytes;
        var used = (long)(_memory.WindowsUsed * Budget);
        for (var evicted = 1; evicted <= order.Length; evicted++)
        {
            _others.Hold(EventQueue.None, 0, (Budget * 9L / 10) - used + (evicted * window) - (window / 2));
            Array.ForEach(order, subscription => subscription.Confirm());
            Assert.Equal(order.Select((_, i) => i < evicted), order.Select(subscription => subscription.Eviction.IsEvicted));
        }
    }

    [Fact]
    public void A_declined_eviction_passes_to_the_next_subscription()
    {
        var requested = new List<MemoryBudget.Share>();
        var shares = Enumerable.Range(0, 3).Select(_ => new MemoryBudget.Share(_memory)).ToList();
        foreach (var share in shares)
        {
            share.Hold(EventQueue.None, 0, Mebibyte);
            share.SetEvictable(() => requested.Add(share));
        }

        Fill(0.65);
        Assert.Equal([shares[0]], requested);
        shares[0].SetEvictable(null);
        Assert.Equal([shares[0], shares[1]], requested);
        shares[1].Release();
        Assert.Equal([shares[0], shares[1]], requested);
    }

    [Theory]
    [InlineData(RecoveryReason.Restart, 1)]
    [InlineData(RecoveryReason.Job, 1)]
    [InlineData(RecoveryReason.Retry, 1.25)]
    [InlineData(RecoveryReason.Event, 1.5)]
    [InlineData(RecoveryReason.Request, 1.5)]
    public void A_recovery_waits_at_the_limit_for_its_reason(RecoveryReason reason, double limit)
    {
        Fill(limit);
        var isAdmitted = false;
        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => isAdmitted = true, reason));
        Fill(limit - 0.01);
        Assert.True(isAdmitted);
    }

    [Fact]
    public void An_event_does_not_wait_behind_a_job_or_its_own_restart()
    {
        Fill(1);
        var restarted = new MemoryBudget.Share(_memory);
        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => { }, RecoveryReason.Job));
        Assert.False(restarted.TryReserve(() => { }, RecoveryReason.Restart));
        Assert.True(restarted.TryReserve(() => { }, RecoveryReason.Event));
    }

    [Fact]
    public void Requests_recover_first_and_restarts_last_and_the_others_in_their_order_of_arrival()
    {
        Fill(1.5);
        var admitted = new List<RecoveryReason>();
        RecoveryReason[] arrivals =
            [RecoveryReason.Restart, RecoveryReason.Retry, RecoveryReason.Job, RecoveryReason.Event, RecoveryReason.Request];
        foreach (var reason in arrivals)
        {
            Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => admitted.Add(reason), reason));
        }

        Fill(0);
        Assert.Equal([RecoveryReason.Request, .. arrivals[1..4], RecoveryReason.Restart], admitted);
    }

    [Fact]
    public void Windows_of_stopped_actors_count_but_let_one_recovery_at_a_time_start()
    {
        new MemoryBudget.Share(_memory, isRetained: true).Hold(EventQueue.None, 0, 2 * Budget);
        Assert.Equal(2, _memory.WindowsUsed);
        Assert.True(new MemoryBudget.Share(_memory).TryReserve(() => { }));
        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => { }));
    }

    [Fact]
    public void A_large_window_stops_growing_only_when_large_windows_alone_would_keep_retries_out()
    {
        var busy = new MemoryBudget.Share(_memory);
        busy.Hold(EventQueue.None, 0, 2 * Mebibyte);
        var small = Enumerable.Range(0, 15).Select(_ => new MemoryBudget.Share(_memory)).ToList();
        small.ForEach(share => share.Hold(EventQueue.None, 0, Mebibyte));
        Assert.True(busy.AdmitsEvents);

        Fill(1.1);
        Assert.Equal((false, true), (busy.AdmitsEvents, small[0].AdmitsEvents));
        _others.Release();
        Assert.True(busy.AdmitsEvents);
    }

    private TestSubscription Idle(int writtenAfterMinutes = 0)
    {
        var subscription = TestSubscription.Active(memory: _memory);
        subscription.Endpoint = _ => End.Ok;
        subscription.Minutes(writtenAfterMinutes);
        subscription.Accept("a");
        subscription.Seconds(1);
        return subscription;
    }

    private void Fill(double share) => _others.Hold(EventQueue.None, 0, (long)(share * Budget));
}
