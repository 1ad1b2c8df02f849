using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

/// <summary>The backoff and the state that a stopped actor leaves for its next incarnation.</summary>
public class StoppedActorsTests
{
    private static readonly Backoff TwoSeconds = new(TestSubscription.Epoch, TestSubscription.Epoch.AddSeconds(2));

    private readonly MemoryBudget _memory = new(500);
    private readonly StoppedActors _stopped;

    public StoppedActorsTests() => _stopped = new StoppedActors(TimeSpan.FromMinutes(5), _memory);

    [Fact]
    public void No_attempt_starts_until_the_backoff_ends()
    {
        var state = Holding("a");
        var flight = InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds };
        var plan = DeliveryPlanner.Next(state, state, flight, TestSubscription.Epoch.AddSeconds(1.9));
        Assert.Equal((0, TwoSeconds), (plan.Start.Count, plan.NextRetry));
        Assert.Equal("a", Assert.Single(DeliveryPlanner.Next(state, state, flight, TestSubscription.Epoch.AddSeconds(2)).Start).EventId);
    }

    [Fact]
    public void The_timer_ends_the_backoff_even_if_the_clock_was_set_back()
    {
        var state = Holding("a");
        var flight = (InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds }).MarkDue(state, TwoSeconds.Until, TwoSeconds.Until);
        Assert.Single(DeliveryPlanner.Next(state, state, flight, TestSubscription.Epoch.AddDays(-1)).Start);
    }

    [Fact]
    public void A_retry_keeps_its_own_time_though_a_backoff_ends_before_it()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        var plan = DeliveryPlanner.Next(
            subscription.Durable,
            subscription.Durable,
            InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds },
            TestSubscription.Epoch.AddSeconds(3));
        Assert.Equal(subscription.Durable.Retry!.Wait, plan.NextRetry);
        Assert.Empty(plan.Start);
    }

    [Fact]
    public void A_subscription_that_holds_nothing_does_not_wait_for_anything()
    {
        var state = TestSubscription.Active().Durable;
        Assert.Same(
            DeliveryPlan.Nothing,
            DeliveryPlanner.Next(
                state, state, InFlightAttempts.None with { WriteFailureBackoff = TwoSeconds }, TestSubscription.Epoch));
    }

    [Fact]
    public void Each_failure_doubles_the_backoff_up_to_the_interval_and_a_successful_write_resets_it()
    {
        var seconds = new List<double>();
        for (var failure = 0; failure < 9; failure++)
        {
            Fail(TestSubscription.Epoch);
            seconds.Add(WaitOf("a")!.Remaining(TestSubscription.Epoch).TotalSeconds);
        }

        Assert.Equal([2, 4, 8, 16, 32, 64, 128, 256, 300], seconds);
        Assert.Null(WaitOf("b"));
        _stopped.RemoveBackoff("a");
        Assert.Null(WaitOf("a"));
        Fail(TestSubscription.Epoch);
        Assert.Equal(TwoSeconds, WaitOf("a"));
        // A failure long after the previous one starts the backoff again.
        var later = TestSubscription.Epoch.AddDays(1);
        Fail(later);
        Assert.Equal(new Backoff(later, later.AddSeconds(2)), WaitOf("a"));
    }

    [Fact]
    public void A_state_is_kept_until_it_is_resolved_but_a_backoff_expires()
    {
        var known = new SubscriptionSnapshot(SubscriptionState.Initial with { LastRecord = 7 }, []);
        _stopped.AddState("a", known, Lineage.None, TestSubscription.Epoch);
        Fail(TestSubscription.Epoch);
        _stopped.RemoveExpiredBackoffs(TestSubscription.Epoch.AddMinutes(1));
        Assert.NotNull(WaitOf("a"));
        _stopped.RemoveExpiredBackoffs(TestSubscription.Epoch.AddDays(2));
        Assert.Null(WaitOf("a"));
        Assert.Equal(7, _stopped.FindState("a")?.Snapshot.State.LastRecord);
        _stopped.Remove(_stopped.FindState("a")!);
        Assert.Empty(_stopped.States);
    }

    [Fact]
    public void Kept_states_count_against_the_memory_budget_but_let_one_recovery_at_a_time_start()
    {
        var state = Holding("a");
        _stopped.AddState("a", new SubscriptionSnapshot(state, []), Lineage.None, TestSubscription.Epoch);
        var used = _memory.Used;
        _stopped.AddState("a", new SubscriptionSnapshot(state, []), Lineage.None, TestSubscription.Epoch);
        Assert.Equal((true, used), (_memory.IsUsedUp, _memory.Used));
        Assert.True(new MemoryBudget.Share(_memory).TryReserve(() => { }));
        Assert.False(new MemoryBudget.Share(_memory).TryReserve(() => { }));
        _stopped.Remove(_stopped.FindState("a")!);
        Assert.Equal(0, _memory.Used);
    }

    [Fact]
    public void Events_that_remain_to_be_resent_outlive_the_next_incarnation()
    {
        var first = Holding("first");
        _stopped.AddState("a", new SubscriptionSnapshot(first, []), Lineage.None, TestSubscription.Epoch);
        _stopped.Supersede(_stopped.FindState("a")!, first);
        Assert.Null(_stopped.FindState("a"));
        _stopped.AddState("a", new SubscriptionSnapshot(Holding("second"), []), Lineage.None, TestSubscription.Epoch);
        Assert.Equal(["first", "second"], _stopped.States.Select(kept => kept.Snapshot.State.Held.Queued.Values.Single().EventId));

        _stopped.Remove(_stopped.States[0]);
        Assert.Same(_stopped.FindState("a"), Assert.Single(_stopped.States));
        _stopped.Remove(_stopped.States[0]);
        Assert.Equal(0, _memory.Used);
    }

    private void Fail(DateTimeOffset now) => _stopped.AddBackoff("a", now);

    private Backoff? WaitOf(string id) => _stopped.FindBackoff(id);

    private static SubscriptionState Holding(string eventId)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept(eventId);
        return subscription.Durable;
    }
}
