using Webhook.Chaos.Report;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Chaos;

public sealed class ChaosRunTests
{
    /// <summary>
    /// Ten events a second for each subscription: fast enough that successes share records. Other tests stop, kill and freeze nodes, and
    /// the rest is left to longer runs.
    /// </summary>
    [Fact]
    public Task Nodes_that_are_cut_off_and_lose_their_database_lose_no_event() => ToolRun.OfAsync(
        ["dotnet", typeof(Findings).Assembly.Location, "--minutes", "0.5", "--seed", "1", "--subscriptions", "1", "--every-ms", "100",
            "--at-least", "1", "--faults", "Isolate", "Database", "ReadOnly"]);
}
