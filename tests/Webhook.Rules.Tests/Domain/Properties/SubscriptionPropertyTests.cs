using CsCheck;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>
/// Checks the rules against random sequences of commands, outcomes, late confirmations, crashes and clock jumps.
/// </summary>
[HasSystemTests]
public class SubscriptionPropertyTests
{
    private static readonly Gen<Step[]> Steps =
        Gen.Select(Gen.Int[0, 99], Gen.Int[0, 9_999], static (kind, number) => new Step(kind, number)).Array[0, 80];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_rules_hold_in_a_small_sample(bool jumps) => Sample(Gen.Int[1, 3], jumps, times: 30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_rules_hold_with_late_retries_in_a_small_sample(bool jumps) =>
        Sample(Gen.Int[1, 3], jumps, times: 30, hasLateRetries: true);

    [Theory]
    [SystemTest]
    [InlineData(false)]
    [InlineData(true)]
    public void All_rules_hold_with_late_retries(bool jumps) => Sample(Gen.Int[1, 4], jumps, times: 500, hasLateRetries: true);

    [Fact]
    public void All_rules_hold_with_event_types_in_a_small_sample() =>
        Sample(Gen.Int[1, 3], jumps: false, times: 30, hasTypes: true);

    [Fact]
    [SystemTest]
    public void All_rules_hold_with_event_types() => Sample(Gen.Int[1, 4], jumps: false, times: 500, hasTypes: true);

    [Fact]
    public void All_rules_hold_during_a_replay_in_a_small_sample() => SampleReplays(times: 30);

    [Fact]
    [SystemTest]
    public void All_rules_hold_during_a_replay() => SampleReplays(times: 500);

    [Fact]
    public void All_rules_hold_around_a_reactivation_after_the_retention_period()
    {
        var late = Enumerable.Range(0, 30).Count(seed =>
        {
            var random = Generators.CreateRandom(seed);
            var life = new RandomLife(
                random.Next(1, 4), random.Next(4), jumps: seed % 5 == 0, waits: seed % 3 == 0, hasLateRetries: seed % 2 == 0);
            life.Through(RandomSteps(random, 25));
            life.Subscription.Cancel();
            life.Subscription.Minutes(60);
            life.Through([.. RandomSteps(random, 4), RandomLife.Reactivation, .. RandomSteps(random, 25)]);
            life.ToItsEnd();
            return life.Subscription.Recorded<SubscriptionRecreated>().Any(record => record.HasExpired == true);
        });

        Assert.NotEqual(0, late);
    }

    [Fact]
    [SystemTest]
    public void All_rules_hold_without_concurrency() => Sample(Gen.Const(1), jumps: false, times: 500);

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public void All_rules_hold_with_concurrency() => Sample(Gen.Int[2, 5], jumps: false, times: 500);

    [Fact]
    [SystemTest]
    public void Clock_jumps_lose_block_and_reorder_no_events() => Sample(Gen.Int[1, 3], jumps: true, times: 300);

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public void Sending_ends_if_the_endpoint_never_recovers()
    {
        End[] errors =
        [
            End.Refused, End.Refused, End.Refused, End.Broken, End.Timeout, End.Unreached, End.Busy(null),
            End.Busy(RandomLife.BusyFor, RandomLife.Busy),
        ];
        Assert.All(Enumerable.Range(0, 200), seed =>
        {
            var random = Generators.CreateRandom(seed);
            var life = new RandomLife(
                random.Next(1, 4), random.Next(4), jumps: seed % 4 == 0, waits: seed % 3 == 0, hasLateRetries: seed % 5 < 2);
            life.Through(RandomSteps(random, 40));
            life.WithoutRecovery(random.GetItems(errors, random.Next(1, 4)));
        });
    }

    private static IEnumerable<Step> RandomSteps(Random random, int fewerThan) =>
        Enumerable.Range(0, random.Next(fewerThan)).Select(_ => new Step(random.Next(100), random.Next(10_000)));

    /// <summary>Every third subscription's endpoint then never recovers.</summary>
    private static void SampleReplays(int times) => Assert.All(Enumerable.Range(0, times), seed =>
    {
        var random = Generators.CreateRandom(seed);
        var life = new RandomLife(seed % 2 == 0 ? 1 : random.Next(2, 5), random.Next(4), jumps: false, waits: seed % 5 < 2);
        life.BeginReplay();
        life.Through(RandomSteps(random, 80).Select(step =>
            random.Next(3) == 0 ? step : step with { Kind = random.GetItems(RandomLife.ReplayTraffic, 1)[0] }));
        if (seed % 3 == 0)
        {
            life.WithoutRecovery(random.GetItems([End.Refused, End.Broken, End.Timeout, End.Busy(null)], 2));
        }
        else
        {
            life.ToItsEnd();
        }
    });

    private static void Sample(Gen<int> width, bool jumps, int times, bool hasLateRetries = false, bool hasTypes = false) =>
        Gen.Select(width, Gen.Int[0, 3], Gen.Bool, Steps).Seeded().Sample(
            (inFlight, retries, waits, steps) =>
            {
                var life = new RandomLife(inFlight, retries, jumps, waits, hasLateRetries, hasTypes);
                if (hasLateRetries)
                {
                    life.Suspend();
                }

                life.Through(steps);
                life.ToItsEnd();
            },
            iter: times,
            print: life => $"width {life.Item1}, retries {life.Item2}, waits {life.Item3}: {string.Join(' ', life.Item4.Select(s => $"{s.Kind}/{s.Number}"))}");
}
