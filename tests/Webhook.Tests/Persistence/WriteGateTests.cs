using System.Data.Common;
using Microsoft.Extensions.Time.Testing;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

public sealed class WriteGateTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly FakeTimeProvider _clock = new();
    private readonly WriteGate _gate;

    public WriteGateTests() => _gate = new WriteGate(_clock, Timeout) { HasPeers = () => true };

    [Fact]
    public void Node_without_peers_needs_no_heartbeat() => Assert.True(new WriteGate(_clock, Timeout).PassAsync().IsCompletedSuccessfully);

    [Fact]
    public async Task Lease_counts_from_the_start_of_a_heartbeat_and_a_write_waits_for_the_next()
    {
        var beganAt = _gate.GetTimestamp();
        _clock.Advance(WriteGate.Lease - TimeSpan.FromSeconds(1));
        _gate.Renew(beganAt);
        Assert.True(_gate.IsOpen);

        _clock.Advance(TimeSpan.FromSeconds(1));
        var write = _gate.PassAsync();
        Assert.False(write.IsCompleted);
        _gate.Renew(_gate.GetTimestamp());
        await write;
    }

    [Fact]
    public async Task Write_fails_if_no_heartbeat_is_confirmed_in_time()
    {
        var write = _gate.PassAsync();
        _clock.Advance(Timeout);
        Assert.Contains("heartbeat", DatabaseFault.Describe(await Assert.ThrowsAnyAsync<DbException>(() => write)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Closed_gate_fails_waiting_writes_and_never_reopens()
    {
        var write = _gate.PassAsync();
        _gate.Close();
        await Assert.ThrowsAnyAsync<DbException>(() => write);
        _gate.Renew(_gate.GetTimestamp());
        _gate.HasPeers = () => false;
        Assert.False(_gate.IsOpen);
    }
}
