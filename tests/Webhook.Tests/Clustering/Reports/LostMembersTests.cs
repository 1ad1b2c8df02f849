using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class LostMembersTests
{
    [Fact]
    public void A_downed_member_is_reported_for_an_hour_unless_it_has_left_gracefully_since()
    {
        var clock = new FakeTimeProvider();
        var lost = new LostMembers(clock);
        lost.OnRemoved("dead", wasDowned: true);
        lost.OnRemoved("returned", wasDowned: true);
        lost.OnRemoved("returned", wasDowned: false);
        lost.OnRemoved("left", wasDowned: false);

        clock.Advance(TimeSpan.FromMinutes(59));
        Assert.Equal("dead", Assert.Single(lost.Report()!).Key);
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(lost.Report());
    }
}
