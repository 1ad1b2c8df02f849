using Webhook.Chaos.Report;

namespace Webhook.Tests.Chaos;

public sealed class LossReportTests
{
    private const string Gauge = "webhook_database_records_lost_since_seconds";

    private static readonly DateTimeOffset LostFrom = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    [Theory]
    [InlineData($"{Gauge} 1799999998.5")]
    [InlineData($"# TYPE {Gauge} gauge\n{Gauge}{{otel_scope_name=\"a b\"}} 1799999999 1800000030000\n")]
    public void Metric_with_a_time_before_the_loss_passes(string metrics) => Assert.Null(LossReport.CheckMetric(metrics, LostFrom));

    [Theory]
    [InlineData($"# TYPE {Gauge} gauge\n", "no metric")]
    [InlineData($"{Gauge} 0", "no metric")]
    [InlineData($"{Gauge} 1800000004", "after")]
    public void Metric_that_is_missing_or_too_late_fails(string metrics, string keyword) =>
        Assert.Contains(keyword, LossReport.CheckMetric(metrics, LostFrom), StringComparison.Ordinal);
}
