using Webhook.Chaos.Faults;

namespace Webhook.Tests.Chaos;

public sealed class UntouchedSubscriptionTests
{
    private const string Waiting = "waiting-0";

    [Fact]
    public void Untouched_subscription_that_delivers_after_the_fault_passes()
    {
        var run = Kill().Arrives(35, Waiting, 0);
        Assert.Empty(run.Failures());
        Assert.Equal((1, TimeSpan.FromSeconds(25)), (run.Findings.Faults[0].Untouched, run.Findings.Faults[0].UntouchedDelivered));
    }

    [Fact]
    public void Untouched_subscription_that_never_delivers_is_forgotten() =>
        Assert.Contains(Waiting, Assert.Single(Kill().Failures()), StringComparison.Ordinal);

    [Fact]
    public void Untouched_subscription_that_only_a_later_fault_wakes_is_forgotten() =>
        Assert.Equal([Waiting], Kill().Arrives(41 + FaultRecord.UntouchedTimeout.TotalSeconds, Waiting, 0).Findings.Forgotten);

    [Fact]
    public void Delivery_before_the_fault_does_not_count_as_surviving_it() =>
        Assert.Equal(0, Kill().Arrives(9.5, Waiting, 0).Findings.Faults[0].Untouched);

    private static EvidenceBuilder Kill() => new EvidenceBuilder().Receipt("healthy-0", 0).Arrives(0, "healthy-0", 0)
        .Arrives(9, Waiting, 0, status: 503).Fault(FaultKind.Kill, 10, 11, healed: 40, [Waiting]);
}
