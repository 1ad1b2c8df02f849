using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class LiveHeartbeatsTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly LiveHeartbeats _heartbeats;

    public LiveHeartbeatsTests() => _heartbeats = new LiveHeartbeats(_clock);

    [Fact]
    public void A_row_proves_nothing_until_it_advances_and_the_proof_expires()
    {
        Assert.Empty(_heartbeats.Observe([]));
        Assert.Empty(_heartbeats.Observe([Row(1)]));
        Assert.Empty(_heartbeats.Observe([Row(1)]));
        Assert.Equal([Row(2)], _heartbeats.Observe([Row(2)]));
        Assert.Equal([Row(2)], _heartbeats.Observe([Row(2)]));
        _clock.Advance(LiveHeartbeats.Validity);
        Assert.Empty(_heartbeats.Observe([Row(2)]));
    }

    [Fact]
    public void An_advance_while_the_database_was_not_writable_proves_nothing()
    {
        _heartbeats.Observe([Row(1)]);
        _heartbeats.Observe([Row(2)]);
        Assert.Empty(_heartbeats.Observe(rows: null));
        Assert.Empty(_heartbeats.Observe([Row(3)]));
    }

    [Fact]
    public void Restoring_a_newer_dump_is_not_an_advance()
    {
        _heartbeats.Observe([Row(1) with { Recent = false }]);
        Assert.Empty(_heartbeats.Observe([Row(2)]));
        Assert.Empty(_heartbeats.Observe([Row(3) with { Process = "restarted" }]));
    }

    private static MemberHeartbeat Row(long seenAt) => new("akka.tcp://webhook@node-b:4053", "process", seenAt, Recent: true);
}
