using Webhook.Cluster.Repair;
using Webhook.Domain;

namespace Webhook.Tests.Repair;

public sealed class RepairRoundsTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly RepairRounds _rounds = new();

    [Fact]
    public void A_round_ends_only_when_every_state_and_change_has_passed_a_check_that_began_in_it()
    {
        var state = _rounds.TrackState(0);
        var change = _rounds.TrackChange(0);
        _rounds.Begin();
        _rounds.Begin();

        state.SetChecked(1);
        Assert.Equal(new RepairStatus(true, true, default), _rounds.Status);
        state.SetChecked(2);
        Assert.Equal(new RepairStatus(false, true, default), _rounds.Status);
        change.SetChecked(2);
        Assert.False(_rounds.Status.IsRepairing);
    }

    [Fact]
    public void A_forgotten_copy_is_unrepairable_at_once_if_it_was_unchecked_and_otherwise_from_the_next_round()
    {
        var (earlier, later) = (new WriteTimes(Noon, default), new WriteTimes(Noon.AddHours(1), Noon));
        var missed = _rounds.TrackState(0);
        _rounds.Begin();

        missed.Forget(earlier);
        _rounds.TrackState(1).Forget(later);

        Assert.Equal(new RepairStatus(false, false, earlier), _rounds.Status);
        _rounds.Begin();
        Assert.Equal(new RepairStatus(false, false, later), _rounds.Status);
    }

    [Fact]
    public void A_late_call_for_a_released_copy_neither_ends_nor_prolongs_the_round()
    {
        var released = _rounds.TrackState(0);
        var kept = _rounds.TrackState(0);
        _rounds.Begin();
        released.Release();

        released.Release();
        Assert.True(_rounds.Status.IsRepairing);
        kept.SetChecked(1);
        released.SetChecked(RepairRounds.Lost);
        Assert.False(_rounds.Status.IsRepairing);
    }
}
