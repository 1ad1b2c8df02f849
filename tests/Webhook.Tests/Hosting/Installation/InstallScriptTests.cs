using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Hosting;

/// <summary>The script decides by the words of the node's readiness response.</summary>
public sealed class InstallScriptTests
{
    [Fact]
    public void First_installation_of_an_unready_node_succeeds_only_if_the_node_awaits_the_first_member()
    {
        var words = Regex.Match(Repository.Read("packaging", "install"), @"awaits_first_member\(\) \{\s+.*""(.+)""").Groups[1];
        var status = new JoinStatus(TimeProvider.System, NullLogger<JoinStatus>.Instance);

        var accepted = Enum.GetValues<JoinObstacle>().Where(obstacle =>
        {
            status.Report(obstacle, nodes: [], self: "", seeds: [], members: []);
            return status.Reason.Contains(words.Value, StringComparison.Ordinal);
        });

        Assert.Equal([JoinObstacle.NotASeedNode, JoinObstacle.AwaitingFirstSeedNode], accepted);
    }
}
