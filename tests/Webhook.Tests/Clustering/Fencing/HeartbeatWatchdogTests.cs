using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Repair;

namespace Webhook.Tests.Clustering;

public sealed class HeartbeatWatchdogTests
{
    [Theory]
    [InlineData(true, HealthStatus.Healthy)]
    [InlineData(false, HealthStatus.Unhealthy)]
    public async Task A_member_is_healthy_while_its_heartbeats_commit(bool hasHeartbeat, HealthStatus expected)
    {
        using var folder = new TempFolder();
        var database = folder.OpenDatabase();
        database.WriteGate.HasPeers = () => true;
        if (hasHeartbeat)
        {
            database.WriteGate.Renew(database.WriteGate.GetTimestamp());
        }

        var watchdog = new HeartbeatWatchdog(
            () => throw new InvalidOperationException("A health check asks no peer."), new RepairRounds(),
            new ClusterOptions { SeedNodes = ["akka.tcp://webhook@node-a:4053"] }, database, new PeerTracker(TimeProvider.System),
            new HeartbeatEvidence(), TimeProvider.System, NullLogger<HeartbeatWatchdog>.Instance);

        Assert.Equal(expected, (await watchdog.CheckHealthAsync(new HealthCheckContext(), default)).Status);
    }
}
