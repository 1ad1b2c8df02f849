using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Cluster;

namespace Webhook.Tests.Dashboard;

public sealed class MemberActionTests
{
    private static readonly MemberView Healthy = new("akka.tcp://webhook@node-1:4053", [], "Up", true, "0.19.0", false);
    private static readonly MemberView Unreachable = Healthy with { Reachable = false };

    [Fact]
    public void A_node_that_has_recovered_since_the_page_showed_it_is_not_removed() =>
        Assert.Contains("reachable again", MemberAction.DescribeChange(Unreachable, [Healthy]), StringComparison.Ordinal);

    [Fact]
    public void A_node_that_is_gone_is_reported_as_gone() =>
        Assert.Contains("no longer a member", MemberAction.DescribeChange(Healthy, []), StringComparison.Ordinal);

    [Fact]
    public void A_node_that_is_unchanged_or_has_become_unreachable_can_be_removed()
    {
        Assert.Null(MemberAction.DescribeChange(Healthy, [Healthy]));
        Assert.Null(MemberAction.DescribeChange(Unreachable, [Unreachable]));
        Assert.Null(MemberAction.DescribeChange(Healthy, [Unreachable]));
    }
}
