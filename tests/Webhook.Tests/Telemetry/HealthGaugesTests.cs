using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Telemetry;

public sealed class HealthGaugesTests
{
    [Fact]
    public async Task Checks_that_fail_before_the_node_has_joined_are_reported_as_starting()
    {
        await using var services = new ServiceCollection().AddMetrics().AddLogging().AddSingleton<HealthGauges>().BuildServiceProvider();
        var gauges = services.GetRequiredService<HealthGauges>();

        Assert.Equal([HealthGauges.Starting], await FaultsAfterAsync("member", "journal"));
        Assert.Equal(["journal: failed"], await FaultsAfterAsync("journal"));
        Assert.Empty(await FaultsAfterAsync());
        Assert.Equal(["member: failed"], await FaultsAfterAsync("member"));

        async Task<IReadOnlyList<string>> FaultsAfterAsync(params string[] failing)
        {
            var entry = new HealthReportEntry(HealthStatus.Unhealthy, "failed", TimeSpan.Zero, null, null);
            await gauges.PublishAsync(new HealthReport(failing.ToDictionary(name => name, _ => entry), TimeSpan.Zero), default);
            return gauges.Faults;
        }
    }

    [Fact]
    public async Task A_failing_check_is_logged_again_only_when_its_cause_changes()
    {
        await using var services = new ServiceCollection().AddMetrics().AddFakeLogging().AddSingleton<HealthGauges>()
            .BuildServiceProvider();

        foreach (var cause in new[] { "unreachable", "unreachable", "wrong password" })
        {
            var entries = new Dictionary<string, HealthReportEntry>
            {
                ["journal"] = new(HealthStatus.Degraded, cause, TimeSpan.Zero, null, null),
            };
            await services.GetRequiredService<HealthGauges>().PublishAsync(new HealthReport(entries, TimeSpan.Zero), default);
        }

        Assert.Equal(2, services.GetFakeLogCollector().Count);
        Assert.Contains("wrong password", services.GetFakeLogCollector().LatestRecord.Message, StringComparison.Ordinal);
    }
}
