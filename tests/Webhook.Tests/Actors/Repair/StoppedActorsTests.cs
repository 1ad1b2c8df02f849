using Webhook.Cluster.Actors;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

public sealed class StoppedActorsTests
{
    private readonly MemoryBudget _memory = new(500);
    private readonly RepairRounds _rounds = new();
    private readonly StoppedActors _stopped;

    public StoppedActorsTests() => _stopped = new StoppedActors(_rounds, _memory);

    [Fact]
    public void A_state_keeps_the_round_open_until_it_is_resolved_even_if_another_replaces_it()
    {
        var known = new SubscriptionSnapshot(SubscriptionState.Initial with { LastRecord = 7 }, []);
        _stopped.AddState("a", known, Lineage.None, TestSubscription.Epoch);
        _rounds.Begin();
        _stopped.AddState("a", known, Lineage.None, TestSubscription.Epoch, checkedRound: 0);
        Assert.Equal((7, true), (_stopped.FindState("a")?.Snapshot.State.LastRecord, _rounds.Status.IsRepairing));

        _stopped.Remove(_stopped.FindState("a")!);

        Assert.Equal((0, false), (_stopped.States.Count, _rounds.Status.IsRepairing));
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
        Assert.Equal(
            ["first", "second"], _stopped.States.Select(kept => kept.Snapshot.State.Held.Queued.Values.Single().EventId));

        _stopped.Remove(_stopped.States[0]);
        Assert.Same(_stopped.FindState("a"), Assert.Single(_stopped.States));
        _stopped.Remove(_stopped.States[0]);
        Assert.Equal(0, _memory.Used);
    }

    private static SubscriptionState Holding(string eventId)
    {
        var subscription = TestSubscription.Active();
        subscription.Accept(eventId);
        return subscription.Durable;
    }
}
