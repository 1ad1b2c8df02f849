using Webhook.Cluster.Dashboard;
using Webhook.Cluster.Dashboard.Layout;

namespace Webhook.Tests.Dashboard;

public sealed class LiveListTests
{
    [Fact]
    public void Only_repeatedly_slow_queries_delay_the_next_refresh()
    {
        var pause = new RefreshPause();
        int[] seconds = [5, 0, 5, 5, 0];
        Assert.Equal([0, 0, 0, 45, 0], seconds.Select(s => pause.After(TimeSpan.FromSeconds(s)).TotalSeconds).ToList());
    }

    [Fact]
    public void Row_keys_are_unique_and_survive_a_new_first_row()
    {
        Assert.Distinct(KeysOf("a", "b", "a"));
        Assert.Equal(KeysOf("a", "b", "a"), KeysOf("new", "a", "b", "a").Skip(1));

        static List<object> KeysOf(params string[] rows) => [.. rows.Keyed(row => row).Select(keyed => keyed.Key)];
    }
}
