using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Overview;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Dashboard;

public sealed class ThroughputHistoryTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 25, TimeSpan.Zero);

    [Fact]
    public void Counts_are_summed_across_nodes_in_minutes_that_end_now()
    {
        var throughput = new ThroughputHistory([Report([100, 0, 0, 0, 1, 2, 3]), Report([10, 20]), null], default, Now);
        var minutes = throughput.ByMinute(r => r.Accepted);
        Assert.Equal((60, 100.0, 36.0), (minutes.Length, minutes[58], minutes[59]));
        Assert.Equal(136, minutes.Sum());
        Assert.Equal(136, throughput.LastMinute(r => r.Accepted));
    }

    [Fact]
    public void LastMinute_ignores_older_counts()
    {
        var throughput = new ThroughputHistory([Report([100, 1, 1, 1, 1, 1, 1, 1])], default, Now);
        Assert.Equal((7, 107), (throughput.LastMinute(r => r.Accepted), throughput.LastHour(r => r.Accepted)));
    }

    [Fact]
    public void Reports_from_nodes_with_skewed_clocks_are_ignored()
    {
        var throughput = new ThroughputHistory(
            [Report([1, 1]) with { LastSlot = long.MaxValue / 2 }, Report([1, 1]) with { LastSlot = 0 }], default, Now);
        Assert.Equal(0, throughput.ByMinute(r => r.Accepted).Sum());
    }

    [Fact]
    public void Figures_are_incomplete_while_a_node_is_silent_and_for_an_hour_after_its_removal()
    {
        var removedAt = Now.AddMinutes(-59);

        Assert.Equal(1, new ThroughputHistory([Report([1]), null], default, Now).MissingNodes);
        Assert.Equal(removedAt, new ThroughputHistory([Report([1])], removedAt, Now).CompleteOnlySince);
        Assert.Null(new ThroughputHistory([Report([1])], removedAt, Now.AddMinutes(1)).CompleteOnlySince);
    }

    private static NodeReport Report(long[] accepted) =>
        new(Now.ToUnixTimeSeconds() / ActivityHistory.SlotSeconds, accepted, [], [], [], [], 0, 0, 0, []);
}
