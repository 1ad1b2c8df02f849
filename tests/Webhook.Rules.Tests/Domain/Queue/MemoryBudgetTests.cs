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
    public void When_memory_is_scarce_a_small_backlog_is_neither_rejected_nor_evicted(int status)
    {
        var small = Active();
        small.Endpoint = _ => status == 422 ? End.Refused : End.Broken;
        small.Accept("a");
        Fill(Active(), upTo: 0.5);
        Assert.IsType<Accepted>(small.Accept("b"));
        small.Minutes(1);
        Assert.False(small.Eviction.IsEvicted);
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
    public void At_the_hard_limit_every_new_event_gets_Overloaded()
    {
        var empty = Active();
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, Limit);
        Assert.Equal(RejectReason.Overloaded, Assert.IsType<Rejected>(empty.Accept("a")).Reason);
    }

    [Fact]
    public void The_largest_backlog_is_evicted_first_and_eviction_stops_when_memory_is_no_longer_scarce()
    {
        var requested = new Queue<MemoryBudget.Share>();
        foreach (var bytes in new[] { 100_000, 250_000, 50_000, 150_000 })
        {
            var share = new MemoryBudget.Share(_memory);
            share.Hold(EventQueue.None, bytes);
            share.SetEvictable(() => requested.Enqueue(share));
        }

        new MemoryBudget.Share(_memory).Hold(EventQueue.None, 400_000);
        var evicted = new List<long>();
        while (requested.TryDequeue(out var share))
        {
            evicted.Add(share.Bytes);
            share.Release();
        }

        Assert.Equal([250_000, 150_000], evicted);
    }

    [Fact]
    public void A_subscription_with_a_request_in_flight_is_not_evicted()
    {
        var slow = Active();
        Fill(slow, upTo: 0.5);
        slow.Confirm();
        Assert.False(slow.Eviction.IsEvicted);
    }

    [Fact]
    public void Evicted_large_backlogs_leave_the_last_quarter_of_the_budget_to_other_recoveries()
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
    public void A_waiting_subscription_is_evicted_until_its_retry_only_if_memory_is_scarce()
    {
        var waiting = Active();
        waiting.Endpoint = _ => End.Broken;
        waiting.Accept("a", Payload);
        waiting.Minutes(1);
        Assert.Equal((Phase.Waiting, false), (waiting.Phase, waiting.Eviction.IsEvicted));

        Fill(Active(), upTo: 0.5);
        waiting.Confirm();
        Assert.Equal((true, TimeSpan.FromMinutes(4)), waiting.Eviction);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_subscription_with_nothing_scheduled_can_be_evicted(bool isPaused)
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
        Assert.False(quiet.Eviction.IsEvicted);
        Fill(Active(), upTo: 0.5);
        quiet.Confirm();
        Assert.Equal((true, null), quiet.Eviction);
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
        var memory = MemoryBudget.ForProcess(heap * Mebibyte);
        new MemoryBudget.Share(memory).Hold(EventQueue.None, budget * Mebibyte, budget * Mebibyte);
        Assert.Equal((1, 1), (memory.Used, memory.WindowsUsed));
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
