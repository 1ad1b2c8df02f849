using Webhook.Chaos.Waiting;

namespace Webhook.Tests.Chaos;

public sealed class WaitingFindingsTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Timely_retries_pass_and_lateness_is_counted_from_the_due_time()
    {
        var findings = Measure((0, 299.8), (1, 302.5), (2, 422));
        Assert.Empty(findings.Failures());
        Assert.Equal(
            [TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(120), TimeSpan.FromSeconds(120)],
            [findings.Quantile(0.5), findings.Quantile(0.99), findings.Worst]);
    }

    [Fact]
    public void Missing_early_late_and_duplicate_retries_are_each_reported()
    {
        Assert.Contains("never", Assert.Single(Measure((0, null)).Failures()), StringComparison.Ordinal);
        Assert.Contains("before they were due", Assert.Single(Measure((0, 298.9)).Failures()), StringComparison.Ordinal);
        Assert.Contains("120.5 s", Assert.Single(Measure((0, 420.5)).Failures()), StringComparison.Ordinal);
        Assert.Contains("delivered", Assert.Single(WaitingFindings.Create([], TimeSpan.FromMinutes(5), duplicates: 1).Failures()), StringComparison.Ordinal);
    }

    private static WaitingFindings Measure(params (double Failed, double? Retried)[] attempts) => WaitingFindings.Create(
        attempts.Select(a => ((DateTimeOffset?)Start.AddSeconds(a.Failed), a.Retried is { } r ? Start.AddSeconds(r) : (DateTimeOffset?)null)),
        TimeSpan.FromMinutes(5),
        duplicates: 0);
}
