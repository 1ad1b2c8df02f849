using Akka.Actor;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class BootstrapClaimTests
{
    private static readonly Address A = Address.Parse("akka.tcp://webhook@node-a:4053");
    private static readonly Address B = Address.Parse("akka.tcp://webhook@node-b:4053");
    private static readonly TimeSpan Moment = TimeSpan.FromTicks(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly ProcessIdentity _process = ProcessIdentity.ListeningOn("node-a", 4053);

    [Fact]
    public void First_seed_node_bootstraps_immediately_if_there_are_no_other_members() =>
        Assert.True(ClaimOf(A, [A, B]).Observe([]));

    [Fact]
    public void No_claim_is_made_while_the_database_is_unavailable() => Assert.False(ClaimOf(A, [A, B]).Observe(rows: null));

    [Fact]
    public void Other_seed_nodes_give_the_first_a_head_start()
    {
        var claim = ClaimOf(B, [A, B]);
        Assert.False(claim.Observe([]));
        _clock.Advance(SeedNodePolicy.HeadStart);
        Assert.True(claim.Observe([]));
    }

    [Fact]
    public void A_member_whose_row_no_longer_changes_is_dead_after_its_window()
    {
        var claim = ClaimOf(A, [A, B]);
        Assert.False(claim.Observe([Seen(1)]));
        _clock.Advance(SeedNodePolicy.MemberWindow);
        Assert.False(claim.Observe([Seen(2)]));
        _clock.Advance(SeedNodePolicy.MemberWindow);
        Assert.False(claim.Observe([Seen(2)]));
        Assert.Equal([Seen(2)], claim.Alive);
        _clock.Advance(Moment);
        Assert.True(claim.Observe([Seen(2)]));
        Assert.Equal([Seen(2)], claim.Dead);
    }

    [Fact]
    public void Own_address_may_be_shared_until_its_heartbeat_has_stopped()
    {
        var claim = ClaimOf(A, [A, B]);
        var other = new MemberHeartbeat($"{A}", "another process", SeenAt: 1, Recent: true);
        claim.Observe([other, Seen(1)]);
        Assert.True(claim.MayShareAddress);
        _clock.Advance(LiveHeartbeats.Validity);
        claim.Observe([other with { SeenAt = 2 }, Seen(2)]);
        Assert.True(claim.MayShareAddress);
        _clock.Advance(LiveHeartbeats.Validity);
        claim.Observe([other with { SeenAt = 2 }, Seen(3)]);
        Assert.False(claim.MayShareAddress);
    }

    [Fact]
    public void Database_outage_restarts_every_heartbeat_timeout()
    {
        var claim = ClaimOf(A, [A, B]);
        claim.Observe([Seen(1)]);
        _clock.Advance(SeedNodePolicy.MemberWindow);
        claim.Observe(rows: null);
        _clock.Advance(Moment);
        Assert.False(claim.Observe([Seen(1)]));
    }

    [Fact]
    public void Single_node_uses_a_shorter_heartbeat_timeout()
    {
        var claim = ClaimOf(A, []);
        Assert.False(claim.Observe([Seen(1, "0123 elsewhere")]));
        _clock.Advance(SeedNodePolicy.LoneMemberWindow + Moment);
        Assert.True(claim.Observe([Seen(1, "0123 elsewhere")]));
    }

    [Fact]
    public void Own_row_and_the_row_of_the_previous_process_on_the_same_port_are_ignored()
    {
        Linux.Require("/proc");
        var earlier = ProcessIdentity.ListeningOn("node-a", 4053).Text;
        Assert.True(ClaimOf(A, []).Observe([Seen(1, _process.Text), Seen(1, earlier)]));
    }

    private BootstrapClaim ClaimOf(Address self, IReadOnlyList<Address> seeds) => new(self, seeds, _process, _clock);

    private static MemberHeartbeat Seen(long at, string? process = null) => new(process is null ? $"{B}" : $"{A}", process, at, Recent: true);
}
