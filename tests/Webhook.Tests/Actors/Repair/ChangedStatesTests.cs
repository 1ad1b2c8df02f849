using Webhook.Cluster.Actors;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

public sealed class ChangedStatesTests
{
    private const long Budget = 400_000;

    private static readonly DateTimeOffset Noon = TestSubscription.Epoch;

    private readonly MemoryBudget _memory = new(long.MaxValue, Budget);
    private readonly RepairRounds _rounds = new();
    private readonly ChangedStates _states;

    public ChangedStatesTests() => _states = new ChangedStates(_memory);

    [Fact]
    public void A_state_is_kept_for_an_hour_after_its_change_and_then_counts_as_unrepairable()
    {
        Add("a", Noon);
        _states.Trim(Noon.AddMinutes(59));
        Assert.NotNull(_states.Find("a"));

        _states.Trim(Noon.AddMinutes(60));

        Assert.Equal((null, 0), (_states.Find("a"), _memory.WindowsUsed));
        Assert.Equal(default, _rounds.Status.Unrepairable);
        _rounds.Begin();
        Assert.Equal(Noon, _rounds.Status.Unrepairable.LastChange);
    }

    [Fact]
    public void A_state_does_not_expire_before_its_check()
    {
        Add("a", Noon);
        _rounds.Begin();
        _states.Trim(Noon.AddHours(2));
        Assert.Single(_states.Unchecked);
    }

    [Fact]
    public void An_import_takes_a_quarter_of_the_budget_and_displaces_no_established_customer()
    {
        Add("established", Noon, hasEvents: true);
        for (var i = 1; i <= 1_000; i++)
        {
            Add($"imported-{i}", Noon.AddSeconds(i));
        }

        Assert.InRange(_memory.WindowsUsed, 0.24, 0.25);
        Assert.NotNull(_states.Find("established"));
        Assert.NotNull(_states.Find("imported-1000"));
        _rounds.Begin();
        Assert.InRange(_rounds.Status.Unrepairable.LastChange, Noon.AddSeconds(900), Noon.AddSeconds(999));
    }

    [Fact]
    public void A_changed_state_goes_only_after_the_other_idle_subscriptions()
    {
        Add("a", Noon);
        var idle = new MemoryBudget.Share(_memory);
        var isUnloadRequested = false;
        idle.SetUnloadable(() => isUnloadRequested = true);
        idle.Hold(EventQueue.None, 0, Budget);
        _states.Trim(Noon);
        Assert.True(isUnloadRequested);
        Assert.NotNull(_states.Find("a"));

        _rounds.Begin();
        new MemoryBudget.Share(_memory).Hold(EventQueue.None, 0, Budget / 4);
        _states.Trim(Noon);

        Assert.Null(_states.Find("a"));
        Assert.Equal(Noon, _rounds.Status.Unrepairable.LastChange);
    }

    private void Add(string id, DateTimeOffset changedAt, bool hasEvents = false)
    {
        var state = TestSubscription.Active().Durable with { LastNumber = hasEvents ? 1 : 0 };
        _states.Add(new KeptState(id, new SubscriptionSnapshot(state, []), Lineage.None, changedAt)
        {
            WasVerified = true,
            Copy = _rounds.TrackState(_rounds.Current),
            Written = new WriteTimes(changedAt, changedAt),
        });
    }
}
