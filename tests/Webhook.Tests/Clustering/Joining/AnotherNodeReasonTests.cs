using Akka.Actor;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class AnotherNodeReasonTests
{
    private const string Self = "akka.tcp://webhook@172.17.0.2:4053";

    [Theory]
    [InlineData(Self, null, false, "HostName to 0.0.0.0")]
    [InlineData(Self, "172.17.0.2", false, "Remoting:PublicHostName")]
    [InlineData(Self, "172.17.0.2", true, "Remoting:PublicNetwork")]
    [InlineData("akka.ssl.tcp://webhook@172.17.0.3:4053", "172.17.0.2", true, "Remoting:Tls")]
    public void Node_with_discovery_is_told_the_setting_that_keeps_it_out(string other, string? publicHostName, bool isDetected, string advice)
    {
        var message = new AnotherNodeReason(
            Address.Parse(Self), [other], new ClusterOptions { Discovery = Discovery.Database },
            new RemotingOptions { PublicHostName = publicHostName, IsAddressDetected = isDetected }).ToString();
        Assert.Contains(advice, message, StringComparison.Ordinal);
        Assert.DoesNotContain("Discovery", message, StringComparison.Ordinal);
    }
}
