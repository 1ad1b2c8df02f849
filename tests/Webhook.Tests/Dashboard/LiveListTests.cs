using Webhook.Cluster.Dashboard.Layout;

namespace Webhook.Tests.Dashboard;

public sealed class LiveListTests
{
    [Fact]
    public void Row_keys_are_unique_and_survive_a_new_first_row()
    {
        Assert.Distinct(KeysOf("a", "b", "a"));
        Assert.Equal(KeysOf("a", "b", "a"), KeysOf("new", "a", "b", "a").Skip(1));

        static List<object> KeysOf(params string[] rows) => [.. rows.Keyed(row => row).Select(keyed => keyed.Key)];
    }
}
