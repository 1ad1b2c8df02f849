using Webhook.Domain;
using static Webhook.Domain.Lifecycle;
using static Webhook.Domain.LifecycleTrigger;

namespace Webhook.Tests.Domain;

/// <summary>Checks each promise on every sequence of up to five triggers, which is enough to leave every state.</summary>
public sealed class LifecycleRulesTests
{
    private const int MaxLength = 5;

    private static readonly List<Sequence> Sequences = [.. Continue(Unloaded, [])];

    [Theory]
    [InlineData(Recovering, Admitted)]
    [InlineData(Repairing, Admitted, StateWasKept)]
    [InlineData(Running, Admitted, StateWasKept, Ready)]
    [InlineData(Checking, Admitted, Ready, PossibleLoss)]
    [InlineData(CheckingToPassivate, Admitted, Ready, PossibleLoss, Idle)]
    [InlineData(CheckingToUnload, Admitted, Ready, Idle, LowMemory)]
    [InlineData(Passivating, Admitted, Ready, Idle, DatabaseCheckEnded, Passivate)]
    [InlineData(Running, Admitted, Ready, Passivate, RequestReturned)]
    public void The_diagrams_paths_lead_to_their_states(Lifecycle expected, params LifecycleTrigger[] triggers) =>
        Assert.Equal(expected, triggers.Aggregate(Unloaded, LifecycleRules.After));

    [Fact]
    public void Every_state_is_reached() =>
        Assert.Equal(Enum.GetValues<Lifecycle>(), Sequences.Select(s => s.Before).Distinct().Order());

    [Fact]
    public void No_state_is_loaded_before_its_recovery_was_admitted_and_has_ended() =>
        AssertNever(s => s.After.IsLoaded() && !s.Triggers.SkipWhile(trigger => trigger != Admitted).Contains(Ready));

    [Fact]
    public void A_loaded_state_is_given_up_only_by_a_stop() =>
        AssertNever(s => s.Before.IsLoaded() && !s.After.IsLoaded() && s.Last != Stop);

    [Fact]
    public void A_stop_is_final() => AssertNever(s => s.Triggers.Contains(Stop) != (s.After == Stopped));

    [Fact]
    public void A_check_lasts_exactly_until_its_result_or_a_stop() =>
        AssertNever(s => s.Before.IsChecking() && s.After.IsChecking() == (s.Last is DatabaseCheckEnded or Stop));

    [Fact]
    public void A_loaded_actor_never_ignores_a_hand_off() =>
        AssertNever(s => s.Before.IsLoaded() && s.Last == HandOff && s.After != CheckingToStop);

    [Fact]
    public void No_other_check_replaces_that_of_a_hand_off() =>
        AssertNever(s => s.Before == CheckingToStop && s.After != CheckingToStop && s.After.IsChecking());

    [Fact]
    public void A_passivation_is_abandoned_only_for_a_returned_request_or_a_hand_off() =>
        AssertNever(s => s.Before == Passivating && s.After != Passivating && s.Last is not (RequestReturned or HandOff or Stop));

    private static void AssertNever(Predicate<Sequence> isWrong) => Assert.Null(Sequences.Find(isWrong)?.Triggers);

    private static IEnumerable<Sequence> Continue(Lifecycle state, LifecycleTrigger[] earlier)
    {
        if (earlier.Length == MaxLength)
        {
            return [];
        }

        return Enum.GetValues<LifecycleTrigger>()
            .Select(trigger => new Sequence([.. earlier, trigger], state, state.After(trigger)))
            .SelectMany(sequence => Continue(sequence.After, sequence.Triggers).Prepend(sequence));
    }

    /// <summary>Triggers from the start, with the states before and after the last one.</summary>
    private sealed record Sequence(LifecycleTrigger[] Triggers, Lifecycle Before, Lifecycle After)
    {
        public LifecycleTrigger Last => Triggers[^1];
    }
}
