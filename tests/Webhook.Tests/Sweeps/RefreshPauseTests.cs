using Webhook.Cluster.Sweeps;

namespace Webhook.Tests.Sweeps;

public sealed class RefreshPauseTests
{
    [Fact]
    public void Only_repeatedly_slow_queries_delay_the_next_refresh()
    {
        var pause = new RefreshPause();
        int[] seconds = [5, 0, 5, 5, 0];
        Assert.Equal([0, 0, 0, 45, 0], seconds.Select(s => pause.After(TimeSpan.FromSeconds(s)).TotalSeconds).ToList());
    }
}
