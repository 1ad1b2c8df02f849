using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class OwnHeartbeatsTests
{
    private const long Start = 100_000_000;
    private const long Last = Start + 10_000;
    private const long Hour = 3_600_000;

    private static readonly HashSet<string> Peers = ["peer"];

    private readonly OwnHeartbeats _heartbeats = new("own");

    public OwnHeartbeatsTests()
    {
        _heartbeats.Confirmed(Start);
        _heartbeats.Confirmed(Last);
    }

    [Fact]
    public void An_earlier_heartbeat_is_a_loss_from_its_time_on_and_is_reported_once()
    {
        Assert.Equal(Loss(Start + 4_000, isExact: true), Write(Last + 9_000, Own(Start + 4_000)));
        Assert.Null(Write(Last + 11_000, Own(Start + 4_000)));
    }

    [Fact]
    public void A_heartbeat_that_was_never_confirmed_may_be_present_or_missing()
    {
        Assert.Null(Write(Last + 2_000, Own(Last)));
        Assert.Null(Write(Last + 4_000, Own(Last + 2_000)));
        Assert.Null(Write(Last + 6_000, Own(Last)));
    }

    [Theory]
    [InlineData(-2 * Hour)]
    [InlineData(-5_000)]
    [InlineData(2 * Hour)]
    public void A_clock_step_is_no_loss_and_hides_none(long step)
    {
        Assert.Null(Write(Last + step, Own(Last)));
        _heartbeats.Confirmed(Last + step);
        Assert.Null(Write(Last + step + 2_000, Own(Last + step)));
        Assert.Equal(Loss(Last, isExact: true, lastConfirmed: Last + step), Write(Last + step + 4_000, Own(Last)));
    }

    [Fact]
    public void A_row_that_another_node_deleted_because_it_had_expired_is_no_loss() =>
        Assert.Null(Write(Last + (2 * Hour), Other("peer", Last + (2 * Hour))));

    [Theory]
    [InlineData("self")]
    [InlineData("stranger")]
    public void A_row_that_a_bootstrap_deleted_is_no_loss(string address) => Assert.Null(Write(Last + 90_000, Other(address, Last + 30_000)));

    [Fact]
    public void A_database_from_before_this_process_is_a_loss_from_the_newest_earlier_heartbeat_on()
    {
        var predecessor = Other("self", Start - 3_000);
        Assert.False(_heartbeats.IsFromSuccessor(predecessor, Peers));
        Assert.Equal(Loss(Start - 3_000, isExact: true), Write(Last + 9_000, predecessor, Other("peer", Last + 8_000)));
    }

    [Theory]
    [InlineData(9_000)]
    [InlineData(2 * Hour)]
    public void An_empty_table_is_a_loss_of_unknown_extent(long outage) => Assert.Equal(Loss(Start, isExact: false), Write(Last + outage));

    private static DatabaseLoss Loss(long since, bool isExact, long lastConfirmed = Last) =>
        new(DateTimeOffset.FromUnixTimeMilliseconds(since), DateTimeOffset.FromUnixTimeMilliseconds(lastConfirmed), isExact);

    private static MemberHeartbeat Own(long seenAt) => new("self", "own", seenAt, Recent: true);

    private static MemberHeartbeat Other(string address, long seenAt) => new(address, "other", seenAt, Recent: true);

    private DatabaseLoss? Write(long now, params MemberHeartbeat[] rows) => _heartbeats.Writing(now, rows, Peers);
}
