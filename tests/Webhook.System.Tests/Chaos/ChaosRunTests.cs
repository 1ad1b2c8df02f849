using Webhook.Chaos.Report;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Chaos;

public sealed class ChaosRunTests
{
    /// <summary>
    /// As root, the run adds and removes network interfaces. If the browser tests' Chromium saw that, it would abort its requests
    /// with ERR_NETWORK_CHANGED.
    /// </summary>
    private static string[] Launcher => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess ? Linux.OwnNetwork : [];

    /// <summary>
    /// At ten events a second for each subscription, deliveries share records. Other tests stop, kill and freeze single nodes, and
    /// the remaining faults are left to longer runs.
    /// </summary>
    [Fact]
    public Task No_event_is_lost_in_a_partition_on_a_read_only_database_or_in_a_lossy_failover() => ToolRun.OfAsync(
        [.. Launcher, "dotnet", typeof(Findings).Assembly.Location, "--minutes", "0.1", "--seed", "1", "--subscriptions", "1", "--every-ms", "100",
            "--at-least", "1", "--lengths", "8", "--faults", "Isolate", "AsyncFailover", "ReadOnly", "AsyncFailoverAndKillAll"]);
}
