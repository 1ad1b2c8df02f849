using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class SilentMembersTests
{
    private static readonly string[] Members = ["a", "b"];
    private static readonly MemberHeartbeat[] OnlyA = [new("a", "process", 1, Recent: true)];
    private static readonly TimeSpan TooLong = SeedNodePolicy.MemberWindow + TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void A_member_without_heartbeats_is_reported_once()
    {
        var silent = new SilentMembers(_clock);
        Assert.Empty(silent.Observe(Members, OnlyA));
        _clock.Advance(TooLong);
        Assert.Equal(["b"], silent.Observe(Members, OnlyA));
        Assert.Empty(silent.Observe(Members, OnlyA));
    }

    [Fact]
    public void A_database_outage_is_not_blamed_on_a_member()
    {
        var silent = new SilentMembers(_clock);
        silent.Observe(Members, OnlyA);
        _clock.Advance(TooLong);
        Assert.Empty(silent.Observe(Members, rows: null));
        Assert.Empty(silent.Observe(Members, OnlyA));
    }
}
