using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Deduplication windows that share one node's memory budget.</summary>
public sealed class WindowBudgetTests
{
    private const int Mebibyte = 1024 * 1024;
    private const int Budget = 100 * Mebibyte;

    private readonly MemoryBudget _memory = new(1024L * Mebibyte, Budget);
    private readonly MemoryBudget.Share _others;

    public WindowBudgetTests() => _others = new MemoryBudget.Share(_memory);

    [Fact]
    public void At_the_hard_limit_a_loaded_subscription_accepts_only_events_that_do_not_enlarge_its_window()
    {
        var subscription = Idle();
        subscription.Minutes(11);
        subscription.AcceptAll([.. Enumerable.Range(1, 999).Select(i => $"e{i}")]);
        Fill(1.5);

        Assert.False(_memory.IsScarce);
        Assert.IsType<Accepted>(subscription.Accept("replaces-a"));
        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(subscription.Accept("b")).Reason);
        Assert.IsType<Duplicate>(subscription.Accept("e1"));

        Fill(1.49);
        Assert.IsType<Accepted>(subscription.Accept("b"));
    }

    [Fact]
    public void At_the_hard_limit_a_filtered_event_does_not_enlarge_a_window_and_an_unselected_type_needs_none()
    {
        var policy = TestSubscription.Standard with { EvaluateFilter = (_, _) => FilterOutcome.LeftOut };
        var subscription = TestSubscription.Active(policy: policy, memory: _memory);
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { Filter = "`false`" }, false));
        subscription.Accept("a");
        Fill(1.5);

        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(subscription.Accept("b")).Reason);
        Assert.Equal(1, subscription.Durable.Filtered);
        var unselected = subscription.Accept("c", SampleEvent.Create("other"));
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(unselected).Reason);
    }

    [Fact]
    public void At_the_hard_limit_a_full_queue_still_gets_OutboxFull()
    {
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with { EventLimit = 1 }, memory: _memory);
        subscription.Accept("a");
        Fill(1.5);
        Assert.Equal(RejectReason.OutboxFull, Assert.IsType<Rejected>(subscription.Accept("b")).Reason);
    }

    [Fact]
    public void An_idle_subscription_is_unloaded_only_once_the_budget_is_exceeded()
    {
        var idle = Idle();
        Fill(0.99);
        idle.Confirm();
        Assert.False(idle.Unloading.IsUnloaded);

        Fill(1);
        idle.Confirm();
        Assert.Equal((true, null), idle.Unloading);
    }

    [Fact]
    public void A_waiting_subscription_with_a_small_backlog_is_unloaded_until_its_retry()
    {
        var waiting = TestSubscription.Active(memory: _memory);
        waiting.Endpoint = _ => End.Broken;
        waiting.Accept("a");
        waiting.Minutes(1);
        Fill(1);
        waiting.Confirm();
        Assert.Equal((true, TimeSpan.FromMinutes(4)), waiting.Unloading);
    }

    [Fact]
    public void A_subscription_is_unloaded_only_after_its_request_has_ended()
    {
        var slow = TestSubscription.Active(memory: _memory);
        slow.Accept("a");
        Fill(1);
        slow.Confirm();
        Assert.False(slow.Unloading.IsUnloaded);

        slow.Finish("a", End.Ok);
        slow.Seconds(1);
        Assert.True(slow.Unloading.IsUnloaded);
    }

    [Fact]
    public void A_subscription_is_unloaded_only_after_its_dropped_payloads_are_deleted()
    {
        var paused = TestSubscription.Active(memory: _memory);
        paused.Pause();
        paused.Accept("a");
        paused.KeepsPayloads = true;
        paused.Drop("a");
        Fill(1);
        paused.Confirm();
        Assert.False(paused.Unloading.IsUnloaded);

        paused.KeepsPayloads = false;
        paused.Minutes(1);
        Assert.Equal(["a"], paused.Deleted);
        Assert.True(paused.Unloading.IsUnloaded);
    }

    [Fact]
    public void Subscriptions_that_have_not_written_go_first_and_then_the_oldest_write()
    {
        var latest = Idle(writtenAfterMinutes: 2);
        var oldest = Idle(writtenAfterMinutes: 1);
        var unwritten = Idle(writtenAfterMinutes: 3);
        unwritten.Restart();
        TestSubscription[] order = [unwritten, oldest, latest];

        // Each step exceeds the threshold by half a window more than the unloads so far have freed.
        var window = latest.Durable.Deduplication.Bytes;
        var used = (long)(_memory.WindowsUsed * Budget);
        for (var unloaded = 1; unloaded <= order.Length; unloaded++)
        {
            _others.Hold(EventQueue.None, 0, Budget - used + (unloaded * window) - (window / 2));
            Array.ForEach(order, subscription => subscription.Confirm());
            Assert.Equal(order.Select((_, i) => i < unloaded), order.Select(subscription => subscription.Unloading.IsUnloaded));
        }
    }

    [Fact]
    public void A_declined_unload_passes_to_the_next_subscription()
    {
        var requested = new List<MemoryBudget.Share>();
        var shares = Enumerable.Range(0, 3).Select(_ => new MemoryBudget.Share(_memory)).ToList();
        foreach (var share in shares)
        {
            share.Hold(EventQueue.None, 0, Mebibyte);
            share.SetUnloadable(() => requested.Add(share));
        }

        Fill(0.975);
        Assert.Equal([shares[0]], requested);
        shares[0].SetUnloadable(null);
        Assert.Equal([shares[0], shares[1]], requested);
        shares[1].Release();
        Assert.Equal([shares[0], shares[1]], requested);
    }

    [Theory]
    [InlineData(RecoveryPriority.Background, 1.25)]
    [InlineData(RecoveryPriority.Job, 1.25)]
    [InlineData(RecoveryPriority.Request, 1.5)]
    [InlineData(RecoveryPriority.Urgent, 1.5)]
    public void A_recovery_waits_at_the_limit_for_its_priority(RecoveryPriority priority, double limit)
    {
        Fill(limit);
        var isAdmitted = false;
        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => isAdmitted = true, priority));
        Fill(limit - 0.01);
        Assert.True(isAdmitted);
    }

    [Fact]
    public void An_event_does_not_wait_behind_a_job_or_its_own_restart()
    {
        Fill(1.25);
        var restarted = new MemoryBudget.Share(_memory);
        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => { }, RecoveryPriority.Background));
        Assert.False(restarted.TryReserve(() => { }, RecoveryPriority.Background));
        Assert.True(restarted.TryReserve(() => { }, RecoveryPriority.Urgent));
    }

    [Theory]
    [InlineData(RecoveryPriority.Urgent)]
    [InlineData(RecoveryPriority.Request)]
    public void A_later_job_or_retry_does_not_lower_the_priority_of_a_waiting_recovery(RecoveryPriority priority)
    {
        Fill(1.5);
        var share = new MemoryBudget.Share(_memory);
        var isAdmitted = false;
        share.TryReserve(() => isAdmitted = true, priority);
        share.TryReserve(() => isAdmitted = true, RecoveryPriority.Job);
        share.TryReserve(() => isAdmitted = true, RecoveryPriority.Background);
        Fill(1.4);
        Assert.True(isAdmitted);
    }

    [Theory]
    [InlineData(RecoveryPriority.Urgent, 10, RecoveryPriority.Background)]
    [InlineData(RecoveryPriority.Background, 2, RecoveryPriority.Urgent)]
    [InlineData(RecoveryPriority.Background, 2, RecoveryPriority.Job)]
    public void Recoveries_reserve_room_for_their_windows_but_never_starve_another_priority(
        RecoveryPriority many, int admitted, RecoveryPriority other)
    {
        Fill(1.21);
        Assert.Equal(admitted, Enumerable.Range(0, 100).Count(_ => new MemoryBudget.Share(_memory).TryReserve(() => { }, many)));
        Assert.True(new MemoryBudget.Share(_memory).TryReserve(() => { }, other));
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
    public void Below_the_hard_limit_a_large_window_may_grow_however_large_the_others_are()
    {
        var busy = new MemoryBudget.Share(_memory);
        busy.Hold(EventQueue.None, 0, 3 * Mebibyte);
        Fill(1.46);
        Assert.True(busy.MayGrowWindow(new AcceptEvent(TestSubscription.Id, "a", default)));
    }

    [Theory]
    [InlineData(1.24, false, false)]
    [InlineData(1.25, true, false)]
    [InlineData(1.5, true, true)]
    public void The_budget_reports_when_windows_delay_work_and_when_they_are_used_up(double used, bool delays, bool isUsedUp)
    {
        Fill(used);
        Assert.Equal((delays, isUsedUp), (_memory.AreWindowsDelayingWork, _memory.AreWindowsUsedUp));
    }

    [Fact]
    public void A_subscription_stays_if_memory_was_freed_meanwhile_and_can_be_unloaded_later()
    {
        var idle = Idle();
        Fill(1);
        Fill(0.5);
        idle.Confirm();
        Assert.False(idle.Unloading.IsUnloaded);

        Fill(1);
        idle.Confirm();
        Assert.True(idle.Unloading.IsUnloaded);
    }

    [Theory]
    [InlineData("none")]
    [InlineData("snapshot")]
    [InlineData("old snapshots")]
    [InlineData("payloads")]
    public void A_subscription_can_be_unloaded_after_a_sweep_whichever_step_failed(string failedStep)
    {
        var idle = Idle();
        idle.RefusesSnapshots = failedStep == "snapshot";
        idle.KeepsOldSnapshots = failedStep == "old snapshots";
        idle.KeepsPayloads = failedStep == "payloads";
        idle.Do(new DeleteExpired(TestSubscription.Id, idle.Now));
        Fill(1);
        idle.Confirm();
        Assert.True(idle.Unloading.IsUnloaded);
    }

    [Fact]
    public void Windows_that_were_resized_are_unloaded_every_time_the_budget_is_exceeded()
    {
        Fill(0.99);
        for (var i = 0; i < 3; i++)
        {
            var share = new MemoryBudget.Share(_memory);
            var isRequested = false;
            share.Hold(EventQueue.None, 0, Mebibyte / 2);
            share.SetUnloadable(() => isRequested = true);
            share.Hold(EventQueue.None, 0, 2 * Mebibyte);
            Assert.True(isRequested);
            share.Release();
        }
    }

    [Fact]
    public void A_test_delivery_postpones_unloading_which_would_reset_its_rate_limit()
    {
        var tested = Idle();
        var other = Idle(writtenAfterMinutes: 1);
        tested.Minutes(2);
        tested.Do(new SendTest(TestSubscription.Id));
        _others.Hold(EventQueue.None, 0, Budget - tested.Durable.Deduplication.Bytes);
        tested.Confirm();
        other.Confirm();
        Assert.Equal((false, true), (tested.Unloading.IsUnloaded, other.Unloading.IsUnloaded));
    }

    [Fact]
    public void Unloading_writes_the_exact_count_to_the_list()
    {
        var paused = TestSubscription.Active(memory: _memory);
        paused.Pause();
        paused.AcceptAll("a", "b");
        Fill(1);
        paused.Confirm();
        Assert.Equal((true, 2), (paused.Unloading.IsUnloaded, paused.ListRows[^1].Undelivered));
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
