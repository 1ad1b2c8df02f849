using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Subscriptions that share one node's memory budget.</summary>
public sealed class MemoryBudgetTests
{
    private const int Mebibyte = 1024 * 1024;
    private const int Limit = 20 * 60_000;

    private readonly MemoryBudget _memory = new(Limit);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void When_memory_is_scarce_a_large_backlog_gets_Overloaded_whether_its_endpoint_fails_or_is_slow(bool fails)
    {
        var large = Active();
        large.Endpoint = _ => fails ? End.Broken : null;
        large.Accept("a", Payload);
        Fill(large, upTo: 0.5);
        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(large.Accept("b", Payload)).Reason);
        Assert.Equal(CommandError.Unavailable, Assert.IsType<CommandRejected>(large.ReplayDelivered("earlier")).Reason);
        Assert.IsType<Duplicate>(large.Accept("a", Payload));

        large.Drop("a");
        Assert.IsType<Accepted>(large.Accept("b", Payload));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_event_that_is_rejected_for_its_own_backlog_ends_a_suspension_but_not_a_pause(bool isPaused)
    {
        var large = Active();
        large.Endpoint = _ => End.Broken;
        large.Accept("a", Payload);
        large.Minutes(15);
        if (isPaused)
        {
            large.Pause();
        }

        Fill(Active(), upTo: 0.5);
        large.Endpoint = _ => End.Ok;
        Assert.IsType<Duplicate>(large.Accept("a", Payload));
        Assert.Equal(0, large.Durable.Delivered);
        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(large.Accept("b", Payload)).Reason);
        Assert.Equal(isPaused ? 0 : 1, large.Durable.Delivered);
        Assert.Equal(!isPaused, large.Accept("b", Payload) is Accepted);
    }

    [Theory]
    [InlineData(422)]
    [InlineData(500)]
    public void When_memory_is_scarce_a_small_backlog_is_neither_rejected_nor_unloaded(int status)
    {
        var small = Active();
        small.Endpoint = _ => status == 422 ? End.Refused : End.Broken;
        small.Accept("a");
        Fill(Active(), upTo: 0.5);
        Assert.IsType<Accepted>(small.Accept("b"));
        small.Minutes(1);
        Assert.False(small.Unloading.IsUnloaded);
    }

    [Fact]
    public void Hundreds_of_slow_endpoints_leave_memory_for_a_subscription_without_a_backlog()
    {
        var memory = new MemoryBudget(8 * Mebibyte);
        var slow = Enumerable.Range(0, 500).Select(_ => TestSubscription.Active(memory: memory)).ToList();
        var payload = new byte[2_000];
        while (slow.Count > 0)
        {
            slow.RemoveAll(subscription => subscription.Accept($"event-{subscription.Durable.LastNumber}", payload) is Rejected);
        }

        Assert.Equal((true, false), (memory.IsScarce, memory.IsUsedUp));
        Assert.IsType<Accepted>(TestSubscription.Active(memory: memory).Accept("a", Payload));
    }

    [Fact]
    public void At_the_hard_limit_an_unselected_type_still_gets_its_final_receipt()
    {
        var empty = Active();
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, Limit);
        Assert.Equal(RejectReason.NoSubscription, Assert.IsType<Rejected>(empty.Accept("a", SampleEvent.Create("other"))).Reason);
    }

    [Fact]
    public void At_the_hard_limit_every_new_event_gets_Overloaded()
    {
        var empty = Active();
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, Limit);
        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(empty.Accept("a")).Reason);
    }

    [Fact]
    public void The_largest_backlog_is_unloaded_first_and_unloading_stops_when_memory_is_no_longer_scarce()
    {
        var requested = new Queue<MemoryBudget.Share>();
        foreach (var bytes in new[] { 100_000, 250_000, 50_000, 150_000 })
        {
            var share = new MemoryBudget.Share(_memory);
            share.Hold(EventQueue.None, bytes);
            share.SetUnloadable(() => requested.Enqueue(share));
        }

        new MemoryBudget.Share(_memory).Hold(EventQueue.None, 400_000);
        var unloaded = new List<long>();
        while (requested.TryDequeue(out var share))
        {
            unloaded.Add(share.Bytes);
            share.Release();
        }

        Assert.Equal([250_000, 150_000], unloaded);
    }

    [Fact]
    public void A_subscription_with_a_request_in_flight_is_not_unloaded()
    {
        var slow = Active();
        Fill(slow, upTo: 0.5);
        slow.Confirm();
        Assert.False(slow.Unloading.IsUnloaded);
    }

    [Fact]
    public void An_unload_is_declined_if_a_write_has_started_since_the_request()
    {
        var paused = Active();
        paused.Pause();
        Fill(paused, upTo: 0.4);
        paused.HoldsRecords = true;

        // The budget's request is handled after the next command.
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, Limit / 4);
        paused.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { MaxInFlight = new(true, 2) }, false));
        Assert.False(paused.Unloading.IsUnloaded);

        paused.Confirm();
        Assert.True(paused.Unloading.IsUnloaded);
    }

    [Fact]
    public void Unloaded_large_backlogs_leave_the_last_quarter_of_the_budget_to_other_recoveries()
    {
        var memory = new MemoryBudget(100 * Mebibyte);
        var (busy, large, unknown) = (new MemoryBudget.Share(memory), new MemoryBudget.Share(memory), new MemoryBudget.Share(memory));
        busy.Hold(EventQueue.None, 80 * Mebibyte);
        var isAdmitted = false;
        large.WaitForTurn(10 * Mebibyte, TestSubscription.Epoch, () => isAdmitted = true);
        Assert.True(unknown.TryReserve(() => { }));
        unknown.Release();
        Assert.False(isAdmitted);

        busy.Hold(EventQueue.None, 70 * Mebibyte);
        Assert.True(isAdmitted);
    }

    [Fact]
    public void A_waiting_subscription_is_unloaded_until_its_retry_only_if_memory_is_scarce()
    {
        var waiting = Active();
        waiting.Endpoint = _ => End.Broken;
        waiting.Accept("a", Payload);
        waiting.Minutes(1);
        Assert.Equal((Phase.Waiting, false), (waiting.Phase, waiting.Unloading.IsUnloaded));

        Fill(Active(), upTo: 0.5);
        waiting.Confirm();
        Assert.Equal((true, TimeSpan.FromMinutes(4)), waiting.Unloading);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_subscription_with_nothing_scheduled_can_be_unloaded(bool isPaused)
    {
        var quiet = Active();
        if (isPaused)
        {
            quiet.Pause();
        }

        quiet.Endpoint = _ => End.Broken;
        quiet.Accept("large", Payload);
        quiet.Minutes(15);
        Assert.Equal(isPaused ? Phase.Paused : Phase.Suspended, quiet.Phase);
        Assert.False(quiet.Unloading.IsUnloaded);
        Fill(Active(), upTo: 0.5);
        quiet.Confirm();
        Assert.Equal((true, null), quiet.Unloading);
    }

    [Fact]
    public void Recoveries_wait_for_memory_in_order_and_urgent_recoveries_go_first()
    {
        // Each recovery reserves 16 MiB.
        var memory = new MemoryBudget(20 * Mebibyte);
        var entered = new List<string>();
        var shares = new[] { "a", "b", "c", "d", "e" }.ToDictionary(name => name, _ => new MemoryBudget.Share(memory));
        bool Enter(string name, RecoveryPriority priority = RecoveryPriority.Background) =>
            shares[name].TryReserve(() => entered.Add(name), priority);

        Assert.True(Enter("a"));
        Assert.True(Enter("b", RecoveryPriority.Urgent));
        Assert.False(Enter("c"));
        Assert.False(Enter("d"));
        Assert.False(Enter("e"));
        Assert.False(Enter("d", RecoveryPriority.Urgent));
        shares["b"].Hold(EventQueue.None, 0);
        Assert.Equal(["d"], entered);
        shares["a"].Hold(EventQueue.None, 10 * Mebibyte);
        Assert.Equal(["d", "c"], entered);

        shares["d"].Release();
        Assert.Equal(["d", "c"], entered);
        shares["c"].Release();
        Assert.Equal(["d", "c", "e"], entered);
        shares["e"].Release();
        shares["a"].Release();
        Assert.Equal(0, memory.Used);
    }

    [Fact]
    public void Fewer_large_backlogs_than_other_subscriptions_recover_at_the_same_time()
    {
        static int CountAdmitted(long backlogBytes)
        {
            var memory = new MemoryBudget(96 * Mebibyte);
            return Enumerable.Range(0, 10).Count(_ =>
                new MemoryBudget.Share(memory).TryReserve(() => { }, RecoveryPriority.Background, backlogBytes));
        }

        Assert.Equal((6, 4), (CountAdmitted(0), CountAdmitted(10 * Mebibyte)));
    }

    [Theory]
    [InlineData(Limit, 0)]
    [InlineData(0, 2 * Limit)]
    public void A_retained_state_does_not_block_the_resend_of_its_own_events(int heldBytes, int windowBytes)
    {
        var former = Active();
        former.Accept("lost");
        var resend = RepairRules.CreateResend(TestSubscription.Id, former.Durable, former.Durable.Held.Find("lost")!);
        var memory = new MemoryBudget(Limit, Limit);
        var current = TestSubscription.Active(memory: memory);
        new MemoryBudget.Share(memory, isRetained: true).Hold(EventQueue.None, heldBytes, windowBytes);

        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(current.Accept("new")).Reason);
        Assert.IsType<Accepted>(current.Do(resend));
    }

    [Theory]
    [InlineData(1536, 384)]
    [InlineData(600, 150)]
    [InlineData(384, 64)]
    [InlineData(128, 32)]
    public void Each_budget_is_a_quarter_of_the_heap_unless_the_node_would_lack_room_to_work(int heap, int budget)
    {
        var memory = MemoryBudget.ForProcess(heap * Mebibyte, recoveryPermits: 16);
        new MemoryBudget.Share(memory).Hold(EventQueue.None, budget * Mebibyte, budget * Mebibyte);
        Assert.Equal((1, 1), (memory.Used, memory.WindowsUsed));
    }

    [Fact]
    public void Restarts_leave_half_of_the_recovery_permits_to_events_however_large_the_heap()
    {
        var memory = MemoryBudget.ForProcess(65_536L * Mebibyte, recoveryPermits: 16);
        var restarts = Enumerable.Range(0, 100).Select(_ => new MemoryBudget.Share(memory)).ToList();
        var admittedLater = 0;

        Assert.Equal(8, restarts.Count(share => share.TryReserve(() => admittedLater++, RecoveryPriority.Background)));
        Assert.True(restarts[^1].TryReserve(() => { }, RecoveryPriority.Urgent));

        restarts[0].Hold(EventQueue.None, 0);
        Assert.Equal(0, admittedLater);

        restarts[^1].Hold(EventQueue.None, 0);
        Assert.Equal(1, admittedLater);
    }

    [Fact]
    public void Retries_recover_one_at_a_time_while_events_use_all_permits()
    {
        var memory = MemoryBudget.ForProcess(65_536L * Mebibyte, recoveryPermits: 16);
        Assert.All(Enumerable.Range(0, 100), _ => Assert.True(new MemoryBudget.Share(memory).TryReserve(() => { })));
        var first = new MemoryBudget.Share(memory);
        var isSecondAdmitted = false;

        Assert.True(first.TryReserve(() => { }, RecoveryPriority.Background));
        Assert.False(new MemoryBudget.Share(memory).TryReserve(() => isSecondAdmitted = true, RecoveryPriority.Background));

        first.Hold(EventQueue.None, 0);
        Assert.True(isSecondAdmitted);
    }

    [Fact]
    public void Turns_and_recoveries_return_their_room()
    {
        var memory = new MemoryBudget(96 * Mebibyte, 96 * Mebibyte);
        for (var i = 0; i < 50; i++)
        {
            var first = new MemoryBudget.Share(memory);
            var second = new MemoryBudget.Share(memory);
            var isGranted = false;
            first.WaitForTurn(10 * Mebibyte, TestSubscription.Epoch, () => isGranted = true);
            Assert.True(isGranted);
            Assert.True(first.TryReserve(() => { }));
            Assert.True(second.TryReserve(() => { }));
            first.ClaimRoom(EventQueue.None, 10 * Mebibyte, 0);
            first.Release();
            second.Release();
        }

        new MemoryBudget.Share(memory).Hold(EventQueue.None, 80 * Mebibyte);
        Assert.True(new MemoryBudget.Share(memory).MustWaitForRoom(10 * Mebibyte));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Limit * 6 / 10)]
    public void The_next_backlog_gets_its_turn_as_soon_as_the_backlog_ahead_leaves_the_line(int othersBytes)
    {
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, othersBytes);
        var ahead = new MemoryBudget.Share(_memory);
        ahead.WaitForTurn(Limit * 8 / 10, TestSubscription.Epoch, () => { });
        var isGranted = false;
        new MemoryBudget.Share(_memory).WaitForTurn(Limit / 10, TestSubscription.Epoch, () => isGranted = true);
        Assert.False(isGranted);

        ahead.LeaveLine();
        Assert.True(isGranted);
    }

    [Fact]
    public void A_retained_state_does_not_keep_a_backlog_from_sending()
    {
        new MemoryBudget.Share(_memory, isRetained: true).Hold(EventQueue.None, Limit);
        Assert.False(new MemoryBudget.Share(_memory).MustWaitForRoom(Limit / 10));
    }

    [Theory]
    [InlineData(Limit, 0)]
    [InlineData(0, 2 * Limit)]
    public void The_hard_limits_still_apply_after_a_retained_state_is_released(int heldBytes, int windowBytes)
    {
        var memory = new MemoryBudget(Limit, Limit);
        var retained = new MemoryBudget.Share(memory, isRetained: true);
        retained.Hold(EventQueue.None, heldBytes, windowBytes);
        retained.Release();
        new MemoryBudget.Share(memory).Hold(EventQueue.None, heldBytes, windowBytes);
        Assert.False(new MemoryBudget.Share(memory).TryReserve(() => { }));
    }

    [Fact]
    public void A_waiting_recovery_keeps_its_place_when_another_request_arrives()
    {
        var running = new MemoryBudget.Share(_memory);
        var first = new MemoryBudget.Share(_memory);
        var admitted = new List<string>();
        running.TryReserve(() => { });
        first.TryReserve(() => admitted.Add("first"));
        new MemoryBudget.Share(_memory).TryReserve(() => admitted.Add("second"));
        first.TryReserve(() => admitted.Add("first"));
        running.Release();
        Assert.Equal(["first"], admitted);
    }

    [Fact]
    public void Each_waiting_recovery_starts_once_unless_its_actor_has_stopped()
    {
        var memory = new MemoryBudget(96 * Mebibyte);
        var others = new MemoryBudget.Share(memory);
        var stopped = new MemoryBudget.Share(memory);
        var admitted = new List<string>();
        others.Hold(EventQueue.None, 96 * Mebibyte);
        stopped.TryReserve(() => admitted.Add("stopped"));
        new MemoryBudget.Share(memory).TryReserve(() => admitted.Add("waiting"));
        stopped.Release();
        others.Release();
        Assert.Equal(["waiting"], admitted);
    }

    [Fact]
    public void An_event_counts_with_its_overhead_and_a_refused_event_also_with_its_reason()
    {
        var subscription = Active();
        subscription.Accept("a", new byte[100]);
        Assert.Equal(100 + 512, MemoryBudget.Share.SizeOf(subscription.Durable.Held));
        subscription.Finish("a", End.Refused);
        Assert.Equal(100 + 512 + 512, MemoryBudget.Share.SizeOf(subscription.Durable.Held));
    }

    [Fact]
    public void An_event_counts_while_it_is_buffered_behind_a_write()
    {
        var subscription = Active();
        subscription.HoldsRecords = true;
        subscription.Accept("a");
        subscription.Accept("b", Payload);
        Assert.InRange(_memory.Used * Limit, Payload.Length, Payload.Length + 2_000);
    }

    [Fact]
    public void Buffered_events_count_when_a_backlog_claims_room()
    {
        new MemoryBudget.Share(_memory).ClaimRoom(EventQueue.None, arriving: Limit / 4, windowBytes: 0);
        Assert.Equal(0.25, _memory.Used);
    }

    private static string Payload { get; } = new('x', 60_000);

    private TestSubscription Active() => TestSubscription.Active(memory: _memory);

    private void Fill(TestSubscription subscription, double upTo)
    {
        while (_memory.Used < upTo)
        {
            Assert.IsType<Accepted>(subscription.Accept($"event-{subscription.Durable.LastPosition}", Payload));
        }
    }
}
